import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "commander";
import { idText } from "../bytes.ts";
import type { Client } from "../client.ts";
import { timeoutText, withWholeTime } from "../error-texts.ts";
import { isLateLogin, RstoreError } from "../errors.ts";
import type { HashResult, ReplicaStatus } from "../types.ts";
import { version } from "../version.ts";
import { example } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { CliError, exitCodeFrom, exitCodes } from "./exit-codes.ts";
import { knownMembers } from "./known-members.ts";
import { bytesText, table } from "./output.ts";
import { plural } from "./plural.ts";
import { typedCommand } from "./typed-commands.ts";

export function addClusterCommands(program: Command, io: CliIo): void {
  addStatus(program, io);
  addHealth(program, io);
  addHash(program, io);
  program
    .command("version")
    .description("the version of this command line, and of the replicas that answer")
    .addHelpText("after", example("rstore version"))
    .action(async (_options, command: Command) => {
      const context = new CommandContext(io, command);
      const replicas = await eachStatus(context, context.endpoints);
      await context.print(
        {
          client: version,
          replicas: replicas.map(({ endpoint, result }) => ({ endpoint, version: result?.version ?? null })),
        },
        () =>
          [
            `rstore ${version}`,
            ...replicas.map(
              ({ endpoint, result, error }) =>
                `replica ${endpoint} ${result?.version ?? `(${isRefusedCaller(error) ? error?.message : "no answer"})`}`,
            ),
          ].join("\n"),
      );
    });
}

interface EndpointResult<T> {
  readonly endpoint: string;
  readonly result?: T;
  readonly error?: RstoreError;
  /** The result says nothing about the password. */
  readonly withoutUser?: boolean;
}

/**
 * Calls one replica. `call` must name the endpoint in each request. Otherwise the client sends it to the leader, and the
 * leader's state is reported as that of this replica.
 */
async function askOne<T>(
  context: CommandContext,
  endpoint: string,
  call: (client: Client) => Promise<T>,
  timeoutMs = context.options.timeout,
): Promise<EndpointResult<T>> {
  const options = { endpoints: [endpoint], timeoutMs };
  return resultOf(endpoint, () => context.withClient(call, options));
}

/** A member without a leader can't check a password that it does not know. Its status needs no user. */
async function askStatus(
  context: CommandContext,
  endpoint: string,
  timeoutMs: number,
): Promise<EndpointResult<ReplicaStatus>> {
  const call = (client: Client) => client.status({ endpoint });
  const asked = await askOne(context, endpoint, call, timeoutMs);
  if (asked.error === undefined || !isLateLogin(asked.error)) return asked;
  const options = { endpoints: [endpoint], timeoutMs, withoutUser: true };
  return { ...(await resultOf(endpoint, () => context.withClient(call, options))), withoutUser: true };
}

async function resultOf<T>(endpoint: string, call: () => Promise<T>): Promise<EndpointResult<T>> {
  try {
    return { endpoint, result: await call() };
  } catch (error) {
    if (error instanceof RstoreError) return { endpoint, error };
    throw error;
  }
}

function isRefusedCaller(error: RstoreError | undefined): boolean {
  return error?.reason === "unauthenticated" || error?.reason === "permission-denied";
}

/** A wrong password or an unusable token is no fault of the members, and must not look like an outage. */
function throwIfCallerRefused(all: readonly EndpointResult<unknown>[]): void {
  const refused = all.find(({ error }) => isRefusedCaller(error));
  const isAccepted = all.some(({ result, withoutUser }) => result !== undefined && withoutUser !== true);
  if (refused !== undefined && !isAccepted) throw refused.error;
}

/** After one replica has answered, the others get only this much time. */
const silentMemberMs = 2_000;

/** The status of several replicas. An unreachable replica does not delay the others. */
async function eachStatus(
  context: CommandContext,
  endpoints: readonly string[],
): Promise<EndpointResult<ReplicaStatus>[]> {
  const { timeout } = context.options;
  const beganMs = performance.now();
  const deadlineMs = beganMs + timeout;
  let answered = false;
  const one = async (endpoint: string): Promise<EndpointResult<ReplicaStatus>> => {
    for (;;) {
      const leftMs = Math.max(1, deadlineMs - performance.now());
      const timeoutMs = Math.min(leftMs, silentMemberMs);
      const asked = await askStatus(context, endpoint, timeoutMs);
      answered ||= asked.result !== undefined;
      const isOver = timeoutMs === leftMs || exitCodeFrom(asked.error) !== exitCodes.unavailable;
      if (!answered && !isOver) continue;
      if (!(asked.error instanceof RstoreError)) return asked;
      const waitedMs = Math.round(performance.now() - beganMs);
      const time = timeoutMs === leftMs ? timeoutText(timeout) : `within ${waitedMs} ms`;
      return { ...asked, error: withWholeTime(asked.error, time) };
    }
  };
  return Promise.all(endpoints.map(one));
}

/**
 * The client URLs of all members, and the given endpoints that belong to other clusters. Just the given endpoints if none
 * returns the members.
 */
async function allEndpoints(context: CommandContext, given: boolean): Promise<string[]> {
  // Without an endpoint, no check would fail.
  if (context.endpoints.length === 0) throw new CliError(exitCodes.usage, "--endpoints is empty");
  if (given) return context.endpoints;
  try {
    const { header, members } = await context.withClient(knownMembers);
    const urls = members.map(({ clientUrl }) => context.memberUrl(clientUrl)).filter((url) => url !== "");
    if (urls.length === 0) return context.endpoints;
    // A member and the one that replaces it on the same host share a URL until the change ends.
    return [...new Set(urls), ...(await foreignEndpoints(context, header.clusterId, urls))];
  } catch (error) {
    if (error instanceof RstoreError) return context.endpoints;
    throw error;
  }
}

/** Each of several clusters looks healthy by itself, while clients write to any of them (B3). */
async function foreignEndpoints(
  context: CommandContext,
  clusterId: bigint,
  memberUrls: readonly string[],
): Promise<string[]> {
  if (context.endpoints.length === 1) return [];
  const timeoutMs = Math.min(context.options.timeout, silentMemberMs);
  const asked = await Promise.all(
    context.endpoints
      .filter((endpoint) => !memberUrls.includes(endpoint))
      .map((endpoint) => askOne(context, endpoint, (client) => client.status({ endpoint }), timeoutMs)),
  );
  return asked
    .filter(({ result }) => ![0n, clusterId].includes(result?.header.clusterId ?? 0n))
    .map(({ endpoint }) => endpoint);
}

function addStatus(program: Command, io: CliIo): void {
  program
    .command("status")
    .description("show the state of every member of the cluster")
    .option("--only", "ask only the given endpoints, not the other members")
    .addHelpText("after", example("rstore status"))
    .action(async (flags: { readonly only?: boolean }, command: Command) => {
      const context = new CommandContext(io, command);
      const endpoints = await allEndpoints(context, flags.only === true);
      const all = await eachStatus(context, endpoints);
      throwIfCallerRefused(all);
      await context.print(all.map(statusJson), async () =>
        [await statusTable(all), ...clusterVersionText(all)].join("\n"),
      );
      for (const { endpoint, result, error } of all) {
        if (error !== undefined) context.progress(`${endpoint}: ${error.message}`);
        for (const problem of result?.problems ?? []) context.progress(`${endpoint}: ${problem}`);
      }
      const split = splitText(all.map(({ result }) => result));
      if (split !== undefined) context.progress(split);
      if (all.every(({ result }) => result === undefined)) throw noneReached(context, endpoints);
      if (all.every(({ result }) => result?.role === "uninitialized")) {
        const bootstrap = typedCommand("rstore bootstrap --peer-url http://HOST:4101", io.env);
        context.progress(`to create a new cluster, run "${bootstrap}" once, for one of its replicas`);
        context.progress(
          "if the cluster exists already, don't: the new one would have no data. Give --endpoints of its other members, and see docs/guide/standalone.md#a-lost-or-damaged-disk",
        );
      } else if (isMajorityMissing(all.map(({ result }) => result))) {
        context.progress(
          "fewer than a majority of the members answer, and they know no leader: bring the others back. If their disks are lost for good, see docs/guide/backup.md#when-the-majority-is-lost-for-good",
        );
      }
    });
}

/** Undefined unless the replicas belong to different clusters. */
function splitText(all: readonly (ReplicaStatus | undefined)[]): string | undefined {
  const ids = new Set(all.map((one) => one?.header.clusterId ?? 0n));
  const clusters = [...ids].filter((id) => id !== 0n).map(idText);
  if (clusters.length <= 1) return undefined;
  return `the replicas belong to different clusters, ${clusters.join(" and ")}, so a client may miss what it has written: see docs/runbooks/store.md#rstoreseveralleaders`;
}

/** Also if the others answer with empty disks, or as learners on new ones. */
function isMajorityMissing(all: readonly (ReplicaStatus | undefined)[]): boolean {
  const members = all.filter((one) => one !== undefined && one.role !== "uninitialized");
  const voters = members.filter((one) => one?.role !== "learner");
  return voters.length * 2 <= all.length && members.every((one) => one?.header.leaderId === 0n);
}

/** Members advertise addresses of their own network. Through a port-forward, only the given endpoint is reachable. */
function noneReached(context: CommandContext, asked: readonly string[]): CliError {
  const learned = asked.some((endpoint) => !context.endpoints.includes(endpoint));
  const advice =
    "no member is reachable at the address that it advertises: run this command in their network, such as in a pod, or use --only to ask only the given endpoints";
  return new CliError(exitCodes.unavailable, learned ? advice : "");
}

function statusJson({ endpoint, result, error }: EndpointResult<ReplicaStatus>): unknown {
  if (result === undefined) return { endpoint, reachable: false, error: error?.message };
  const { header, ...status } = result;
  return {
    endpoint,
    reachable: true,
    memberId: idText(header.memberId),
    clusterId: idText(header.clusterId),
    leaderId: idText(header.leaderId),
    term: header.term,
    revision: header.revision,
    ...status,
    disconnectedVoters: status.disconnectedVoters.map(idText),
  };
}

/** Uses the reply of the member that has applied the most entries. */
function clusterVersionText(all: readonly EndpointResult<ReplicaStatus>[]): string[] {
  const members = all.flatMap(({ result }) =>
    result === undefined || result.clusterVersion === 0 ? [] : [result],
  );
  members.sort((a, b) => (a.appliedIndex < b.appliedIndex ? 1 : -1));
  const [newest] = members;
  if (newest === undefined) return [];
  const { clusterVersion, clusterVersionHeldBackBy } = newest;
  const holders = clusterVersionHeldBackBy.map((holder) => `\n  ${holder}`);
  const waits = holders.length === 0 ? "" : ` Version ${clusterVersion + 1} waits:${holders.join("")}`;
  return [`Cluster version ${clusterVersion}.${waits}`];
}

function statusTable(all: readonly EndpointResult<ReplicaStatus>[]): Promise<string> {
  const head = [
    "endpoint",
    "name",
    "id",
    "role",
    "term",
    "applied",
    "revision",
    "keys",
    "store",
    "free",
    "state",
  ];
  return table(
    head,
    all.map(({ endpoint, result }) => {
      if (result === undefined) return [endpoint, "", "", "unreachable", "", "", "", "", "", "", ""];
      const { header } = result;
      return [
        endpoint,
        result.name,
        idText(header.memberId),
        result.role,
        header.term.toString(),
        result.appliedIndex.toString(),
        header.revision.toString(),
        result.totalKeys.toString(),
        bytesText(result.storeBytesUsed),
        bytesText(result.diskBytesAvailable),
        result.problems.length === 0
          ? "ok"
          : `${result.problems.length} ${plural(result.problems.length, "problem")}`,
      ];
    }),
  );
}

function addHealth(program: Command, io: CliIo): void {
  program
    .command("health")
    .description(
      "check that the cluster serves requests: a linearizable read through each endpoint, which needs a majority",
    )
    .option("--write", "also send a write through the log; it changes nothing")
    .option("--members", "ask every member, not only the given endpoints")
    .addHelpText("after", example("rstore health --members", "rstore health --write && echo writable"))
    .action(async (flags: { readonly write?: boolean; readonly members?: boolean }, command: Command) => {
      const context = new CommandContext(io, command);
      const endpoints = await allEndpoints(context, flags.members !== true);
      const asked = await Promise.all(
        endpoints.map((endpoint) => askHealth(context, endpoint, flags.write === true)),
      );
      throwIfCallerRefused(asked);
      const all = flags.members === true ? await withMissingLinks(context, asked) : asked;
      await context.print(
        all.map((one) => ({
          endpoint: one.endpoint,
          healthy: healthy(one),
          ...(one.result !== undefined && { tookMs: one.result.tookMs }),
          ...(one.status !== undefined && { problems: one.status.problems }),
          ...(one.error !== undefined && { reason: one.error.reason, error: one.error.message }),
        })),
        () =>
          table(
            ["endpoint", "healthy", "took", "problem"],
            all.map((one) => [
              one.endpoint,
              healthy(one) ? "yes" : "no",
              one.result === undefined ? "" : `${one.result.tookMs.toFixed(1)} ms`,
              [...(one.error === undefined ? [] : [one.error.message]), ...(one.status?.problems ?? [])].join(
                "; ",
              ),
            ]),
          ),
      );
      const split = splitText(all.map(({ status }) => status));
      if (split !== undefined) {
        // Without --members, a script may check several stores in one call.
        if (flags.members === true) throw new CliError(exitCodes.unavailable, split);
        context.progress(split);
      }
      if (!all.every(healthy)) throw new CliError(exitCodes.unavailable);
    });
}

interface Health extends EndpointResult<{ readonly tookMs: number }> {
  /** What the replica says of itself; undefined without an answer. */
  readonly status?: ReplicaStatus;
}

function healthy({ error, status }: Health): boolean {
  return error === undefined && status?.problems.length === 0;
}

/** Also asks the replica for its problems, because they often explain why the request failed. */
async function askHealth(context: CommandContext, endpoint: string, write: boolean): Promise<Health> {
  const { probe } = await import("./probe.ts");
  const probed = await resultOf(endpoint, () => probe(context, endpoint, write));
  if (probed.error?.reason === "unavailable") return probed;
  const timeoutMs = probed.error === undefined ? context.options.timeout : silentMemberMs;
  const asked = await askStatus(context, endpoint, timeoutMs);
  const { result, error = asked.error } = probed;
  const status = asked.result;
  return { endpoint, ...(result && { result }), ...(error && { error }), ...(status && { status }) };
}

const linkPollMs = 200;

/**
 * Adds a problem to each healthy voter that has no connection to another healthy one. Such a cluster serves, but may elect
 * no new leader. Members take a moment to dial one that has just started, so a connection counts as missing only after the timeout.
 */
async function withMissingLinks(context: CommandContext, asked: readonly Health[]): Promise<Health[]> {
  const deadlineMs = performance.now() + context.options.timeout;
  const others = asked.filter(healthy).flatMap(({ status }) => status ?? []);
  return Promise.all(
    asked.map(async (one) => {
      if (one.status === undefined || !healthy(one)) return one;
      const missingAt = (status: ReplicaStatus | undefined) =>
        others.filter(({ header }) => status?.disconnectedVoters.includes(header.memberId));
      let missing = missingAt(one.status);
      while (missing.length > 0 && performance.now() < deadlineMs) {
        await sleep(linkPollMs);
        missing = missingAt((await askStatus(context, one.endpoint, silentMemberMs)).result ?? one.status);
      }
      const problems = missing.map(
        ({ name, header }) =>
          `has no connection to member ${name || idText(header.memberId)}, so an election may fail: check firewalls, DNS and certificates for its peer port`,
      );
      return { ...one, status: { ...one.status, problems: [...one.status.problems, ...problems] } };
    }),
  );
}

/** A replica reads all its data to compute the hash. By default it ends every request after a minute. */
const hashTimeoutMs = 60_000;

function addHash(program: Command, io: CliIo): void {
  program
    .command("hash")
    .description("print a checksum of each member's data at one revision; they must be equal")
    .option("--only", "ask only the given endpoints, not the other members")
    .addHelpText("after", example("rstore hash"))
    .action(async (flags: { readonly only?: boolean }, command: Command) => {
      const context = new CommandContext(io, command);
      const endpoints = await allEndpoints(context, flags.only === true);
      // The result needs every member, so a slow one has the whole timeout.
      const statuses = await Promise.all(
        endpoints.map((endpoint) => askOne(context, endpoint, (client) => memberStatus(client, endpoint))),
      );
      const revision = lowestRevision(statuses);
      const isDefault = command.getOptionValueSourceWithGlobals("timeout") === "default";
      const timeoutMs = isDefault ? hashTimeoutMs : context.options.timeout;
      const all = await Promise.all(
        statuses.map(async ({ endpoint, error }): Promise<EndpointResult<HashResult>> => {
          if (error !== undefined) return { endpoint, error };
          return askOne(context, endpoint, (client) => client.hash({ revision, endpoint }), timeoutMs);
        }),
      );
      throwIfCallerRefused(all);
      const hashes = new Set(all.flatMap(({ result }) => (result === undefined ? [] : [comparable(result)])));
      const split = flags.only === true ? undefined : splitText(statuses.map(({ result }) => result));
      const equal =
        split === undefined && hashes.size === 1 && all.every(({ result }) => result !== undefined);
      await context.print({ equal, revision, replicas: all.map(hashJson) }, () => hashTable(all));
      for (const { endpoint, error } of all) {
        if (error !== undefined) context.progress(`${endpoint}: ${error.message}`);
      }
      if (split !== undefined) throw new CliError(exitCodes.error, split);
      if (statuses.some(({ result }) => result !== undefined && result.header.revision > revision)) {
        for (const { endpoint } of statuses.filter(({ result }) => result?.header.leaderId === 0n)) {
          context.progress(`${endpoint} has no leader: changes after revision ${revision} were not compared`);
        }
      }
      if (all.some(({ error }) => error !== undefined)) {
        throw new CliError(exitCodes.unavailable, "not every member answered");
      }
      if (!equal) {
        const message =
          "the hashes differ. If the compacted revisions differ, run this again; otherwise a replica's data is damaged";
        throw new CliError(exitCodes.error, message);
      }
    });
}

/** A blank replica has no revision, and would refuse the hash until the deadline. */
async function memberStatus(client: Client, endpoint: string): Promise<ReplicaStatus> {
  const status = await client.status({ endpoint });
  if (status.role !== "uninitialized") return status;
  throw new RstoreError("not-initialized", "the replica is blank, and has no data to compare");
}

/** The highest revision that every reachable member has applied. */
function lowestRevision(statuses: readonly EndpointResult<ReplicaStatus>[]): bigint {
  let lowest: bigint | undefined;
  for (const { result } of statuses) {
    if (result !== undefined && (lowest === undefined || result.header.revision < lowest)) {
      lowest = result.header.revision;
    }
  }
  return lowest ?? 0n;
}

function comparable({ hash, compactedRevision }: HashResult): string {
  return `${hash}/${compactedRevision}`;
}

function hashJson({ endpoint, result, error }: EndpointResult<HashResult>): unknown {
  if (result === undefined) return { endpoint, error: error?.message };
  const { hash, revision, compactedRevision, appliedIndex } = result;
  return { endpoint, hash: idText(hash), revision, compactedRevision, appliedIndex };
}

function hashTable(all: readonly EndpointResult<HashResult>[]): Promise<string> {
  return table(
    ["endpoint", "hash", "revision", "compacted", "applied"],
    all.map(({ endpoint, result, error }) =>
      result === undefined
        ? [endpoint, error?.reason ?? "", "", "", ""]
        : [
            endpoint,
            idText(result.hash),
            result.revision.toString(),
            result.compactedRevision.toString(),
            result.appliedIndex.toString(),
          ],
    ),
  );
}
