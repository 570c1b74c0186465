import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "commander";
import { idText } from "../bytes.ts";
import type { ReplicaStatus } from "../types.ts";
import { example } from "./arguments.ts";
import {
  allEndpoints,
  askStatus,
  type EndpointResult,
  resultOf,
  silentMs,
  splitText,
  statusForCheck,
  throwIfCallerRefused,
} from "./ask-replicas.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { CliError, exitCodes } from "./exit-codes.ts";
import { table } from "./output.ts";

export function addHealth(program: Command, io: CliIo): void {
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
      const { endpoints, incomplete } = await allEndpoints(context, flags.members !== true);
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
      if (incomplete !== undefined) throw new CliError(exitCodes.unavailable, incomplete);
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
  const timeoutMs = probed.error === undefined ? context.options.timeout : silentMs(context);
  const asked = await askStatus(context, endpoint, timeoutMs);
  const { result, error = asked.error } = probed;
  const status = asked.result;
  return { endpoint, ...(result && { result }), ...(error && { error }), ...(status && { status }) };
}

const linkPollMs = 200;

/**
 * Adds a problem to each serving voter that has no connection to another serving one. Such a cluster serves, but may elect
 * no new leader. Members take a moment to dial one that has just started, so a connection counts as missing only after the timeout.
 */
async function withMissingLinks(context: CommandContext, asked: readonly Health[]): Promise<Health[]> {
  const deadlineMs = performance.now() + context.options.timeout;
  return Promise.all(
    asked.map(async (one) => {
      if (one.status === undefined || one.error !== undefined) return one;
      let problems = linkProblems(one.status, asked);
      while (problems.length > 0 && performance.now() < deadlineMs) {
        await sleep(linkPollMs);
        problems = linkProblems((await statusForCheck(context, one.endpoint)) ?? one.status, asked);
      }
      return { ...one, status: { ...one.status, problems: [...one.status.problems, ...problems] } };
    }),
  );
}

function linkProblems({ disconnectedVoters, problems }: ReplicaStatus, asked: readonly Health[]): string[] {
  // Don't blame the network if the member reports another problem, such as a disk that its peers refuse.
  const advice = problems.length === 0 ? ": check firewalls, DNS and certificates for its peer port" : "";
  const serving = asked.filter(({ error }) => error === undefined).flatMap(({ status }) => status ?? []);
  return disconnectedVoters.flatMap((id) => {
    const voter = serving.find(({ header }) => header.memberId === id);
    if (voter !== undefined) {
      return `has no connection to member ${voter.name || idText(id)}, so an election may fail${advice}`;
    }
    // A voter that is down fails its own check, unless another member answers at its client URL.
    if (serving.length < asked.length) return [];
    return `has no connection to voter ${idText(id)}, which has not answered this command either: find it in "rstore member list", and start it or finish its replacement`;
  });
}
