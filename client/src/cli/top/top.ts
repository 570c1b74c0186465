import { pause } from "../../pause.ts";
import { takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { json } from "../output.ts";
import { Sampler } from "./sample.ts";
import { ratesBetween, topText } from "./view.ts";

export interface TopOptions {
  readonly intervalMs: number;
  readonly once: boolean;
}

const enterScreen = "\x1b[?1049h\x1b[?25l";
const leaveScreen = "\x1b[?25h\x1b[?1049l";

/** Shows the load of the members. On a terminal it updates the screen; otherwise it prints one sample after another. */
export async function top(context: CommandContext, { intervalMs, once }: TopOptions): Promise<void> {
  const { stdout } = context.io;
  const { output, timeout } = context.options;
  // A member that does not answer must not delay the others.
  const sampler = new Sampler(
    {
      endpoints: context.endpoints,
      identity: await context.identity(),
      peerTls: context.peerTls,
      memberUrl: (url) => context.memberUrl(url),
    },
    Math.min(timeout, Math.max(intervalMs, 1_000)),
  );
  const ending = new AbortController();
  const releaseSignals = takeSignals(() => ending.abort(), ["SIGINT", "SIGTERM", "SIGHUP"]);
  const isScreen = stdout.isTTY === true && output === "table" && !once;
  let isEntered = false;
  try {
    await sampler.start(timeout);
    for (let before = await sampler.sample(); ;) {
      await pause(intervalMs, ending.signal);
      const after = await sampler.sample();
      if (ending.signal.aborted) return;
      const rates = ratesBetween(before, after);
      before = after;
      const text = output === "json" ? json(rates) : await topText(rates);
      if (isScreen && !isEntered) stdout.write(enterScreen);
      isEntered = isScreen;
      stdout.write(isScreen ? `\x1b[H${text.replaceAll("\n", "\x1b[K\n")}\x1b[K\n\x1b[J` : `${text}\n`);
      if (once) return;
    }
  } catch (error) {
    if (!ending.signal.aborted) throw error;
  } finally {
    if (isEntered) stdout.write(leaveScreen);
    releaseSignals();
    sampler.close();
  }
}
