import { describe, expect, it } from "vitest";
import { AttemptError } from "./attempt-error.ts";
import { type Contender, raceConnections } from "./connection-race.ts";
import type { ReplicaConnection } from "./transport.ts";

function contender(open: () => Promise<never>): Contender {
  const connection = { open } as unknown as ReplicaConnection;
  return { url: "http://a.example:4001", connection, failures: 1, failure: undefined };
}

describe.each([
  ["refuses connections", () => Promise.reject(new AttemptError("unavailable", "down", { applied: "no" }))],
  ["is silent", () => new Promise<never>(() => {})],
])("although another endpoint %s", (_how, open) => {
  it.each([
    ["a refused login", new AttemptError("unauthenticated", "the password is wrong", { applied: "no" })],
    ["a failed certificate", Object.assign(new Error("expired"), { code: "CERT_HAS_EXPIRED" })],
  ])("%s is reported", async (_what, refusal) => {
    const contenders = [contender(open), contender(() => Promise.reject(refusal))];
    const ignore = (): void => {};
    await expect(raceConnections(contenders, 100, ignore, ignore)).rejects.toBe(refusal);
  });
});
