import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { expect, test } from "vitest";
import type { KvWrite } from "../storage/kv-backend.types.ts";
import { bytesFromText } from "./bytes.ts";
import { encodeRevKey } from "./records.ts";
import { Store } from "./store.ts";
import { MemoryBackend } from "./testing/memory-backend.ts";

const [a, b] = [bytesFromText("a"), bytesFromText("b")];
const plain = { previous: false, expectedModRevision: undefined };

/** Revisions 2 and 3 write `a`. Revision 4 writes `b`, and revision 5 deletes it. */
function written() {
  const backend = new MemoryBackend();
  const store = new Store(backend);
  const put = (key: Uint8Array) => store.put({ key, value: key, lease: 0n, ...plain });
  put(a);
  const firstState = store.overlay.get("cur", a)!.slice();
  put(a);
  put(b);
  store.delete({ start: b, end: undefined, ...plain });
  backend.write(store.freeze().writes);
  return { backend, firstState };
}

function passOver(backend: MemoryBackend) {
  const { crossCheck } = new Store(backend);
  for (let steps = 1; ; steps++) {
    const step = crossCheck.step(() => true);
    if (step.kind !== "continues") return { ...step, steps };
  }
}

test("an intact store passes, with one record for each step that has no time", () => {
  expect(passOver(written().backend)).toEqual({ kind: "passed", steps: 6 });
});

test("a delete that takes several turns is no damage, also after a restart", () => {
  const { backend } = written();
  const store = new Store(backend);
  store.openRevision();
  store.deleteFirst({ start: a, end: b }, 1);
  store.hideOpenRevision();
  expect(store.crossCheck.step(() => false)).toEqual({ kind: "passed" });
  backend.write(store.freeze().writes);
  expect(passOver(backend)).toMatchObject({ kind: "passed" });
});

test("a pass ends although keys are written faster than it reads", () => {
  const store = new Store(written().backend);
  let steps = 0;
  let step = store.crossCheck.step(() => true);
  for (; step.kind === "continues" && steps < 500; steps++) {
    const ascending = [0, 1].map((at) => bytesFromText(`a/${1000 + steps}/${at}`));
    for (const key of [a, ...ascending]) store.put({ key, value: key, lease: 0n, ...plain });
    step = store.crossCheck.step(() => true);
  }
  expect(step).toEqual({ kind: "passed" });
});

test("each pass counts the keys again (B7)", () => {
  const store = new Store(written().backend);
  store.compact(store.revision);
  expect(store.crossCheck.step(() => false)).toEqual({ kind: "passed" });
  store.overlay.delete("cur", a);
  expect(store.crossCheck.step(() => false)).toMatchObject({ kind: "damaged" });
});

const lostEvent = (main: number): KvWrite => ({ table: "rev", key: encodeRevKey(main, 0), value: undefined });

test.each<[string, KvWrite, string]>([
  ["a missing value", lostEvent(3), "revision 3 is missing"],
  ["a missing older value", lostEvent(2), "revision 2 is missing"],
  ["a missing tombstone", lostEvent(5), "revision 5 is missing"],
  ["a missing key", { table: "cur", key: a, value: undefined }, "revision 2 changed"],
  ["a missing deleted key", { table: "idx", key: b, value: undefined }, "revision 4 changed"],
  ["an outdated key", { table: "cur", key: a, value: written().firstState }, "revision 3 changed"],
])("%s is damage (B7)", (_, write, what) => {
  const { backend } = written();
  backend.write([write]);
  expect(passOver(backend)).toMatchObject({ kind: "damaged", what: expect.stringContaining(what) });
});

test("a missing value that a read at the compacted revision needs is damage (B7)", () => {
  const { backend } = written();
  backend.write([lostEvent(2)]);
  const store = new Store(backend);
  store.compact(2n);
  expect(store.crossCheck.step(() => false)).toMatchObject({ kind: "damaged" });
});

test("a key that was created again does not need its compacted tombstone", () => {
  const store = new Store(written().backend);
  for (const key of [a, b]) store.put({ key, value: key, lease: 0n, ...plain });
  store.compact(6n);
  while (store.compactStep({ maxRecords: 100, maxBytes: 1e6 }));
  expect(store.crossCheck.step(() => false)).toEqual({ kind: "passed" });
});

test.each([
  ["a value that a restore has left behind is no damage", false, "passed"],
  ["a missing key whose history is compacted is damage (B7)", true, "damaged"],
])("while keys come and go, %s", (_, isLost, kind) => {
  for (let seed = 1; seed <= 100; seed++) {
    const random = new SeededRandom(seed);
    const backend = new MemoryBackend();
    const store = new Store(backend);
    const change = (): void => {
      const key = bytesFromText(`k${Math.floor(random.next() * 9)}`);
      if (random.chance(0.6)) store.put({ key, value: key, lease: 0n, ...plain });
      else store.delete({ start: key, end: undefined, ...plain });
    };
    for (const main of [2, 4])
      store.adopt({ main, sub: 0, create: main, version: 1, lease: 0n, key: a, value: a });
    if (!isLost) store.delete({ start: a, end: undefined, ...plain });
    for (let i = 0; i < 20; i++) change();
    store.compact(store.revision);
    while (store.compactStep({ maxRecords: 100, maxBytes: 1e6 }));
    backend.write([...store.freeze().writes, { table: "cur", key: a, value: undefined }]);
    store.release();
    const step = () => store.crossCheck.step((records) => records === 2).kind;
    let found = step();
    for (; found === "continues"; found = step()) change();
    expect(found, `seed ${seed}`).toBe(kind);
  }
});
