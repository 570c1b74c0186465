import { messageOf } from "@rstore/proto/words/is-error";
import { idText } from "../../bytes.ts";
import { Client } from "../../client.ts";
import { diagnose } from "../../diagnose.ts";
import type { Member, MemberList, TlsOptions } from "../../types.ts";
import { cannotCheckUser } from "../cannot-check-user.ts";
import type { Identity } from "../context.ts";
import { knownMembers } from "../known-members.ts";
import { json } from "../output.ts";
import { plural } from "../plural.ts";
import type { ArchivedFile } from "./make-archive.ts";
import { safeName } from "./safe-name.ts";

export interface CollectOptions {
  /** Client URLs. The list of members comes from the first one that returns it. */
  readonly endpoints: readonly string[];
  /** Peer URLs of more replicas, which need not belong to a cluster. */
  readonly peers: readonly string[];
  readonly timeoutMs: number;
  /** For client ports. */
  readonly identity: Identity;
  readonly peerTls: TlsOptions | undefined;
  /** The URL at which to call a member that advertises `url`. */
  readonly memberUrl: (url: string) => string;
  readonly progress: (line: string) => void;
}

/** Whether one replica answered. */
export interface Asked {
  readonly replica: string;
  readonly peerUrl: string;
  readonly answered: boolean;
  /** Why some of its files are missing. */
  readonly problem?: string;
}

export interface Collected {
  readonly files: readonly ArchivedFile[];
  readonly asked: readonly Asked[];
  /** Why the list of members is missing. */
  readonly membersProblem?: string;
}

interface Target {
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

/** Several replicas may have the same name, so each gets a folder of its own. */
function withFolders(targets: readonly Target[]): (Target & { readonly folder: string })[] {
  const taken = new Set<string>();
  return targets.map((target) => {
    const wanted = safeName(target.name, "unnamed");
    let name = wanted;
    for (let copy = 2; taken.has(name); copy++) name = `${wanted}-${copy}`;
    taken.add(name);
    return { ...target, folder: `replicas/${name}` };
  });
}

/** Asks every member and the given other replicas. Records the replicas that do not answer. */
export async function collect(options: CollectOptions): Promise<Collected> {
  const { list, problem } = await findMembers(options);
  const members: Target[] = (list?.members ?? []).map((member) => ({
    ...member,
    clientUrl: options.memberUrl(member.clientUrl),
    name: nameOf(member),
  }));
  const known = new Set(members.map(({ peerUrl }) => peerUrl));
  const others = options.peers
    .filter((peerUrl) => !known.has(peerUrl))
    .map((peerUrl) => ({ name: peerUrl.replace(/^https?:\/\//, ""), peerUrl, clientUrl: "" }));
  // Without the list of members, the endpoints are asked directly.
  const endpoints = members.length > 0 ? [] : options.endpoints;
  const alone = endpoints.map((clientUrl) => ({
    name: clientUrl.replace(/^https?:\/\//, ""),
    peerUrl: "",
    clientUrl,
  }));
  const targets = withFolders([...members, ...others, ...alone]);
  const parts = await Promise.all(targets.map((target) => ask(target, options)));
  const listed = list === undefined ? [] : [{ path: "members.json", content: indented(listJson(list)) }];
  return {
    files: [...listed, ...parts.flatMap(({ files }) => files)],
    asked: parts.map(({ asked }) => asked),
    ...(problem !== undefined && { membersProblem: problem }),
  };
}

async function findMembers(
  options: CollectOptions,
): Promise<{ readonly list?: MemberList; readonly problem?: string }> {
  const { endpoints, progress } = options;
  const problems: string[] = [];
  for (const endpoint of endpoints) {
    try {
      const list = await withClient(endpoint, options, knownMembers);
      if (list.members.length > 0) {
        const { length } = list.members;
        progress(`found ${length} ${plural(length, "member")} through ${endpoint}`);
        return { list };
      }
      problems.push(`${endpoint} knows no members`);
    } catch (error) {
      problems.push(`${endpoint}: ${messageOf(error)}`);
    }
    progress(problems.at(-1)!);
  }
  return { problem: problems.join("; ") };
}

async function ask(
  { name, peerUrl, clientUrl, folder }: Target & { readonly folder: string },
  options: CollectOptions,
): Promise<{ readonly files: readonly ArchivedFile[]; readonly asked: Asked }> {
  const { timeoutMs, progress } = options;
  const problems: string[] = [];
  if (peerUrl !== "") {
    try {
      const documents = await diagnose(peerUrl, timeoutMs, options.peerTls);
      progress(`${name}: ${documents.length} documents`);
      const files = documents.map((document, at) => ({
        path: `${folder}/${safeName(document.name, `document-${at}`)}`,
        content: document.content,
      }));
      return { files, asked: { replica: name, peerUrl, answered: true } };
    } catch (error) {
      problems.push(`${peerUrl}: ${messageOf(error)}`);
    }
  }
  // The peer port may be unreachable while the client port is reachable, or the replica may be an earlier version.
  const status = clientUrl === "" ? undefined : await statusOf(clientUrl, options, problems);
  progress(`${name}: ${status === undefined ? "no answer" : "only its status"} (${problems.join("; ")})`);
  return {
    files: status === undefined ? [] : [{ path: `${folder}/status.json`, content: indented(status) }],
    asked: { replica: name, peerUrl, answered: status !== undefined, problem: problems.join("; ") },
  };
}

async function statusOf(clientUrl: string, options: CollectOptions, problems: string[]): Promise<unknown> {
  try {
    return await withClient(clientUrl, options, (client) => client.status({ endpoint: clientUrl }));
  } catch (error) {
    const { auth, ...anonymous } = options.identity;
    if (auth !== undefined && cannotCheckUser(error))
      return statusOf(clientUrl, { ...options, identity: anonymous }, problems);
    problems.push(`${clientUrl}: ${messageOf(error)}`);
    return undefined;
  }
}

async function withClient<T>(
  endpoint: string,
  { timeoutMs, identity }: CollectOptions,
  call: (client: Client) => Promise<T>,
): Promise<T> {
  const client = new Client({ endpoints: [endpoint], timeoutMs, discover: false, ...identity });
  try {
    return await call(client);
  } finally {
    client.close();
  }
}

function nameOf({ name, id }: Member): string {
  return name === "" ? idText(id) : name;
}

function listJson(list: MemberList): unknown {
  return { ...list, members: list.members.map(({ id, ...member }) => ({ id: idText(id), ...member })) };
}

function indented(value: unknown): string {
  return `${JSON.stringify(JSON.parse(json(value)), undefined, 2)}\n`;
}
