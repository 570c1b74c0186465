import type { ClientHttp2Session } from "node:http2";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { expect, it, onTestFinished, vi } from "vitest";
import { startHarness } from "./rpc-harness.ts";

/** Makes a third of the turns of the event loop take 600 ms for the timers, as on a machine that stalls. */
function stallAtRandom(random: SeededRandom): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const turn = (): void => {
    if (random.chance(1 / 3)) vi.advanceTimersByTime(600);
    next = setImmediate(turn);
  };
  let next = setImmediate(turn);
  onTestFinished(() => {
    clearImmediate(next);
    vi.useRealTimers();
  });
}

async function skipTurns(turns: number): Promise<void> {
  for (let turn = 0; turn < turns; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Calls an unknown method, and sends the body later than the headers. Returns the status and the code of the reset. */
async function callWithLateBody(session: ClientHttp2Session, random: SeededRandom): Promise<string> {
  const stream = session.request({
    ":method": "POST",
    ":path": "/a.B/C",
    "content-type": "application/grpc",
  });
  let status: unknown;
  stream.on("response", (headers) => {
    status = headers["grpc-status"];
  });
  const closed = new Promise((resolve) => stream.on("error", () => {}).on("close", resolve));
  stream.resume();
  await skipTurns(random.below(10));
  if (!stream.writableEnded && !stream.destroyed)
    stream.end(new Uint8Array(random.chance(1 / 3) ? 200_000 : 5));
  await closed;
  return `status ${status}, reset ${stream.rstCode}`;
}

it.each([true, false])(
  "the reset of a refused request never overtakes its response (fast path: %s)",
  async (fastPath) => {
    const harness = await startHarness({ fastPath });
    onTestFinished(() => harness.close());
    const session = harness.session();
    const random = new SeededRandom(1);
    stallAtRandom(random);
    const calls: Promise<string>[] = [];
    for (let call = 0; call < 600; call++) {
      calls.push(callWithLateBody(session, random));
      await skipTurns(random.below(4));
    }
    expect(new Set(await Promise.all(calls))).toEqual(new Set(["status 12, reset 0"]));
  },
);
