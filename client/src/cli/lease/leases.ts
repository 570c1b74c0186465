import { idText } from "../../bytes.ts";
import { pause } from "../../pause.ts";
import { takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { jsonFromKey, printable } from "../encoding.ts";
import { CliError, exitCodeFrom, exitCodes } from "../exit-codes.ts";
import { json } from "../output.ts";
import { plural } from "../plural.ts";
import { TextSink } from "../text-sink.ts";
import { LeaseCalls } from "./lease-calls.ts";

const renewalsPerTtl = 3;
const askAgainMs = 500;

export async function grantLease(context: CommandContext, ttlMs: number, wanted: bigint): Promise<void> {
  const granted = await LeaseCalls.with(context, (leases) => leases.grant(ttlMs, wanted));
  const id = idText(granted.id);
  await context.print({ lease: id, ttlMs: granted.ttlMs }, () => id);
  if (granted.ttlMs > ttlMs) context.progress(`the cluster raised the TTL to ${secondsText(granted.ttlMs)}`);
}

/** Renews the lease until a signal arrives or the lease has ended. */
export async function keepLeaseAlive(context: CommandContext, id: bigint, once: boolean): Promise<void> {
  const ending = new AbortController();
  const releaseSignals = takeSignals(() => ending.abort(), ["SIGINT", "SIGTERM", "SIGHUP"]);
  try {
    await LeaseCalls.with(context, async (leases) => {
      let ttlMs = await renew(leases, id, ending.signal);
      await context.print({ lease: idText(id), ttlMs }, () => `renewed for ${secondsText(ttlMs)}`);
      let waitMs = Number(ttlMs) / renewalsPerTtl;
      for (let renewedMs = performance.now(); !once;) {
        await pause(waitMs, ending.signal);
        const askedMs = performance.now();
        try {
          ttlMs = await renew(leases, id, ending.signal);
          renewedMs = askedMs;
          waitMs = Math.max(0, askedMs + Number(ttlMs) / renewalsPerTtl - performance.now());
        } catch (error) {
          // The renewal is tried again until the lease must have ended.
          const isOver = performance.now() - renewedMs > Number(ttlMs);
          const code = exitCodeFrom(error);
          if (isOver || (code !== exitCodes.unavailable && code !== exitCodes.outcomeUnknown)) throw error;
          waitMs = askAgainMs;
        }
      }
    });
  } catch (error) {
    if (!ending.signal.aborted) throw error;
  } finally {
    releaseSignals();
  }
}

async function renew(leases: LeaseCalls, id: bigint, signal: AbortSignal): Promise<bigint> {
  const ttlMs = await leases.keepAlive(id, signal);
  if (ttlMs > 0n) return ttlMs;
  throw new CliError(exitCodes.keyNotFound, `lease ${idText(id)} does not exist or has ended`);
}

export async function revokeLease(context: CommandContext, id: bigint): Promise<void> {
  const { revision, deleted } = await LeaseCalls.with(context, (leases) => leases.revoke(id));
  await context.print(
    { lease: idText(id), deleted, revision },
    () => `revoked; deleted ${deleted} ${plural(deleted, "key")}, revision ${revision}`,
  );
}

export async function showLease(context: CommandContext, id: bigint, withKeys: boolean): Promise<void> {
  const { encoding } = context.options;
  const { ttlMs, remainingMs, keys } = await LeaseCalls.with(context, (leases) => leases.get(id, withKeys));
  const document = {
    lease: idText(id),
    ttlMs,
    remainingMs,
    ...(withKeys && { keys: keys.map((key) => jsonFromKey(key, encoding)) }),
  };
  await context.print(document, () =>
    [
      `${secondsText(remainingMs)} of ${secondsText(ttlMs)} left`,
      ...keys.map((key) => printable(key, encoding)),
    ].join("\n"),
  );
}

export async function listLeases(context: CommandContext): Promise<void> {
  const sink = new TextSink(context.io.stdout);
  await LeaseCalls.with(context, async (leases) => {
    for await (const ids of leases.list()) {
      const lines = ids.map((id) =>
        context.options.output === "json" ? json({ lease: idText(id) }) : idText(id),
      );
      await sink.write(lines.map((line) => `${line}\n`).join(""));
    }
    await sink.end();
  });
}

function secondsText(ms: bigint): string {
  return `${Number(ms) / 1_000} s`;
}
