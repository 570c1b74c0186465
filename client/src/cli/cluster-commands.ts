import type { Command } from "commander";
import { idText } from "../bytes.ts";
import type { Client } from "../client.ts";
import { isSilence, RstoreError } from "../errors.ts";
import type { HashResult, ReplicaStatus } from "../types.ts";
import { version } from "../version.ts";
import { example } from "./arguments.ts";
import {
  allEndpoints,
  askOne,
  type EndpointResult,
  eachStatus,
  isRefusedCaller,
  splitText,
  throwIfCallerRefused,
} from "./ask-replicas.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";
import { addHealth } from "./health-command.ts";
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

function addStatus(program: Command, io: CliIo): void {
  program
    .command("status")
    .description("show the state of every member of the cluster")
    .option("--only", "ask only the given endpoints, not the other members")
    .addHelpText("after", example("rstore status"))
    .action(async (flags: { readonly only?: boolean }, command: Command) => {
      const context = new CommandContext(io, command);
      const { endpoints, incomplete } = await allEndpoints(context, flags.only === true);
      const all = await eachStatus(context, endpoints);
      throwIfCallerRefused(all);
      await context.print(all.map(statusJson), async () =>
        [await statusTable(all), ...clusterVersionText(all)].join("\n"),
      );
      for (const { endpoint, result, error } of all) {
        if (error !== undefined) context.progress(`${endpoint}: ${error.message}`);
        for (const problem of result?.problems ?? []) context.progress(`${endpoint}: ${problem}`);
      }
      const statuses = all.map(({ result }) => result);
      const split = splitText(statuses);
      if (split !== undefined) context.progress(split);
      if (statuses.every((one) => one === undefined)) throw noneReached(context, all);
      if (incomplete !== undefined && statuses.some(canListMembers)) context.progress(incomplete);
      if (statuses.every(isBlank)) {
        const bootstrap = typedCommand("rstore bootstrap --peer-url http://HOST:4101", io.env);
        context.progress(
          'on Kubernetes the operator creates or restores the cluster: see "kubectl describe rstore"',
        );
        context.progress(
          `to create a new cluster without the operator, run "${bootstrap}" once, for one of its replicas`,
        );
        context.progress(
          "if the cluster exists already, don't: the new one would have no data. Give --endpoints of its other members, and see docs/guide/standalone.md#a-lost-or-damaged-disk",
        );
      } else if (isMajorityMissing(statuses)) {
        context.progress(missingMajorityText(statuses));
      }
    });
}

/** The role alone does not tell: a member is also "uninitialized" while it fetches its lost store from a peer. */
function isBlank(status: ReplicaStatus | undefined): boolean {
  return status?.role === "uninitialized" && status.header.clusterId === 0n;
}

function canListMembers(status: ReplicaStatus | undefined): boolean {
  return status !== undefined && status.role !== "uninitialized" && status.role !== "removed";
}

/** Also if the others answer with empty disks, or as learners on new ones. */
function isMajorityMissing(all: readonly (ReplicaStatus | undefined)[]): boolean {
  // Replicas without a role know nothing about the other members.
  if (all.every((one) => one?.role === "uninitialized")) return false;
  const members = all.filter((one) => one !== undefined && one.role !== "uninitialized");
  const voters = members.filter((one) => one?.role !== "learner");
  return voters.length * 2 <= all.length && members.every((one) => one?.header.leaderId === 0n);
}

/** A member does not vote while it fetches its lost store. If such members would make a majority, waiting is enough. */
function missingMajorityText(all: readonly (ReplicaStatus | undefined)[]): string {
  const votersOrFetching = all.filter((one) => one !== undefined && !isBlank(one) && one.role !== "learner");
  return votersOrFetching.length * 2 > all.length
    ? "no leader can be elected until members have fetched their lost stores: start all other members, and wait. If no fetch begins, see docs/runbooks/replicas.md#rstorestorefetchedagain"
    : "fewer than a majority of the members answer, and they know no leader: bring the others back. If their disks are lost for good, see docs/guide/backup.md#when-the-majority-is-lost-for-good";
}

/** Members advertise addresses of their own network. Through a port-forward, only the given endpoint is reachable. */
function noneReached(context: CommandContext, all: readonly EndpointResult<unknown>[]): CliError {
  const learned = all.some(({ endpoint }) => !context.endpoints.includes(endpoint));
  if (all.some(({ error }) => isSilence(error))) {
    context.progress("if the members or this machine are very busy, or far apart, raise --timeout");
  }
  const advice =
    "no member is reachable at the address that it advertises: check DNS and firewalls on this machine. From outside their network, such as through a port-forward, use --only to ask only the given endpoints. If all members have moved away from these addresses, see docs/guide/standalone.md#new-addresses";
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

/**
 * Only the leader knows all members that hold the cluster version back, so its reply is used. If no current leader has
 * answered, the reply of the member that has applied the most entries is used.
 */
function clusterVersionText(all: readonly EndpointResult<ReplicaStatus>[]): string[] {
  const members = all.flatMap(({ result }) =>
    result === undefined || result.clusterVersion === 0 ? [] : [result],
  );
  members.sort((a, b) => (a.appliedIndex < b.appliedIndex ? 1 : -1));
  const [newest] = members;
  if (newest === undefined) return [];
  const leader = members.find(({ role, header }) => role === "leader" && header.term >= newest.header.term);
  const { clusterVersion, clusterVersionHeldBackBy } = leader ?? newest;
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

/** A replica reads all its data to compute the hash. By default it ends every request after a minute. */
const hashTimeoutMs = 60_000;

const SLOW_HASH_ADVICE =
  "A hash reads the whole store, so a healthy member may need more time: raise --timeout, and above 60s also the replicas' --request-max-timeout-ms (on Kubernetes, see docs/reference/settings.md)";

function addHash(program: Command, io: CliIo): void {
  program
    .command("hash")
    .description("print a checksum of each member's data at one revision; they must be equal")
    .option("--only", "ask only the given endpoints, not the other members")
    .addHelpText("after", example("rstore hash"))
    .action(async (flags: { readonly only?: boolean }, command: Command) => {
      const context = new CommandContext(io, command);
      const { endpoints, incomplete } = await allEndpoints(context, flags.only === true);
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
      await context.print(
        { equal: equal && incomplete === undefined, revision, replicas: all.map(hashJson) },
        () => hashTable(all),
      );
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
        const isSlow = all.some(
          ({ error }, at) => error?.reason === "deadline-exceeded" && statuses[at]!.result !== undefined,
        );
        throw new CliError(
          exitCodes.unavailable,
          `not every member answered${isSlow ? `. ${SLOW_HASH_ADVICE}` : ""}`,
        );
      }
      if (!equal) {
        const message =
          "the hashes differ. If the compacted revisions differ, run this again; otherwise a replica's data is damaged";
        throw new CliError(exitCodes.error, message);
      }
      if (incomplete !== undefined) throw new CliError(exitCodes.unavailable, incomplete);
    });
}

/** A replica that was removed or has no role has no revision, and would refuse the hash until the deadline. */
async function memberStatus(client: Client, endpoint: string): Promise<ReplicaStatus> {
  const status = await client.status({ endpoint });
  if (status.role === "removed")
    throw new RstoreError("member-removed", "the member was removed, and has no data to compare");
  if (status.role !== "uninitialized") return status;
  if (isBlank(status))
    throw new RstoreError("not-initialized", "the replica is blank, and has no data to compare");
  throw new RstoreError("not-ready", `the member has no data to compare yet: ${status.problems.join("; ")}`);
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
