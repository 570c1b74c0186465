import { InvalidArgumentError } from "commander";
import { idFromText, idText } from "../bytes.ts";

export function revisionFrom(text: string): bigint {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("Give a revision: a whole number.");
  return BigInt(text);
}

export function countFrom(text: string): number {
  const count = Number(text);
  if (!/^\d+$/.test(text) || count === 0) throw new InvalidArgumentError("Give a whole number above 0.");
  return count;
}

export function leaseFrom(text: string): bigint {
  const id = idFromText(text) ?? 0n;
  if (id !== 0n) return id;
  // Errors of the client library, and the JSON of Connect and etcdctl, have decimal ids.
  const decimal = /^\d+$/.test(text) ? BigInt(text) : 0n;
  const hint =
    decimal > 0n && decimal < 2n ** 64n ? ` In hexadecimal, this number is ${idText(decimal)}.` : "";
  throw new InvalidArgumentError(`Give the id of a lease: up to 16 hexadecimal digits.${hint}`);
}

const unitsMs: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

/** Parses `5s`, `300ms` or `2h`. A number without a unit is in seconds. */
export function durationMsFrom(text: string): number {
  const [, count, unit = "s"] = /^(\d+(?:\.\d+)?)(ms|[smhd])?$/.exec(text) ?? [];
  const durationMs = Number(count) * unitsMs[unit]!;
  if (!(durationMs > 0)) throw new InvalidArgumentError("Give a duration, such as 5s or 300ms.");
  return durationMs;
}

/** Parses `30d`, `12h` or `10m`. The unit is needed: a wrong guess would delete backups. */
export function longDurationMsFrom(text: string): number {
  if (!/^\d+[smhd]$/.test(text) || Number.parseInt(text, 10) === 0) {
    throw new InvalidArgumentError(
      "Give a whole number with d (days), h (hours), m (minutes) or s (seconds), such as 30d for a month.",
    );
  }
  return durationMsFrom(text);
}

/** The example at the end of a command's help. */
export function example(...lines: readonly string[]): string {
  return `\nExample:\n${lines.map((line) => `  $ ${line}`).join("\n")}`;
}
