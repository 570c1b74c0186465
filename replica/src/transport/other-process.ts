import { problemPhrases } from "@rstore/proto/words/problems";
import { describeTime } from "./describe-time.ts";
import type { InboundParts } from "./inbound-stream.ts";
import type { ProcessLink } from "./peer-links.ts";
import type { PeerHello, PeerRefusal } from "./types.ts";

/**
 * The wait for the other process has several steps, and a pause of this process uses up only one. After a pause, a single
 * timer would fire before Node.js reads an answer that has arrived.
 */
const WAIT_STEPS = 4;

/**
 * Refuses a process if another one of the same member is connected and answers a ping: one of the two runs on a copy of
 * the other's data directory. A restarted member is not delayed by its former half-open connection, which does not
 * answer.
 */
export async function refuseSecondProcess(
  { links, clock, limits }: InboundParts,
  hello: PeerHello,
): Promise<PeerRefusal | undefined> {
  // The caller waits for a response for helloTimeoutMs.
  const waitMs = Math.min(limits.deadPeerMs, limits.helloTimeoutMs / 2);
  let cancel = () => {};
  const silence = new Promise<undefined>((resolve) => {
    const wait = (steps: number): void => {
      cancel = clock.after(waitMs / WAIT_STEPS, () => (steps > 1 ? wait(steps - 1) : resolve(undefined)));
    };
    wait(WAIT_STEPS);
  });
  // Wait for the first attempt at the configured address, because a process there takes precedence, also if this member
  // has just started.
  await Promise.race([links.firstDial(hello), silence]);
  const alive = await Promise.race([firstToAnswer(links.otherProcesses(hello)), silence]);
  cancel();
  if (alive !== undefined) {
    links.noteRefused(hello, clock.nowMs());
    return alreadyRunning(alive);
  }
  // This process was refused before while the other one answered, so it is not a restart of that one. A pause of the
  // other process must not let it in.
  const refusedAtMs = links.refusedAtMs(hello);
  const [paused] = links.otherProcesses(hello);
  const isPaused = refusedAtMs !== undefined && clock.nowMs() - refusedAtMs < limits.stallTimeoutMs;
  return isPaused && paused !== undefined ? alreadyRunning(paused) : undefined;
}

async function firstToAnswer(links: readonly ProcessLink[]): Promise<ProcessLink | undefined> {
  const answers = links.map(async (link) => {
    if (await link.ping()) return link;
    throw new Error("no answer");
  });
  return Promise.any(answers).catch(() => undefined);
}

function alreadyRunning({ process: { incarnation, startedMs }, peerUrl }: ProcessLink): PeerRefusal {
  const where = peerUrl === "" ? "" : ` at ${peerUrl}`;
  const started = startedMs === 0n ? "" : `, running since ${describeTime(startedMs)}`;
  return {
    reason: "already-running",
    message: `${problemPhrases.otherProcess}${where} (start ${incarnation} of its disk${started}): one of the two runs on a copy of the other's data directory; stop the refused process, even if it is the original, because it may lack acknowledged writes`,
  };
}
