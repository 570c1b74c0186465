import { expect, test } from "vitest";
import { Gate } from "./gate.ts";

const { signal } = new AbortController();

test("a failed task frees its place, the waiting tasks run in order, and a canceled one never runs", async () => {
  const gate = new Gate(1);
  const stopping = new AbortController();
  const first = Promise.withResolvers<void>();
  const begun: string[] = [];
  const failing = gate.run(() => first.promise, signal);
  const leaving = gate.run(async () => begun.push("canceled"), stopping.signal);
  const staying = ["a", "b"].map((name) => gate.run(async () => begun.push(name), signal));
  stopping.abort();
  await expect(leaving).rejects.toMatchObject({ reason: "canceled" });
  await expect(gate.run(async () => {}, stopping.signal)).rejects.toMatchObject({ reason: "canceled" });
  expect(begun).toEqual([]);
  first.reject(new Error("no leader"));
  await expect(failing).rejects.toThrow("no leader");
  await Promise.all(staying);
  expect(begun).toEqual(["a", "b"]);
});

test("a task that is canceled just as it gets its place gives the place back", async () => {
  const gate = new Gate(1);
  const stopping = new AbortController();
  const leaving = gate.run(async () => {}, stopping.signal);
  stopping.abort();
  await leaving.catch(() => {});
  expect(await gate.run(async () => "done", signal)).toBe("done");
});
