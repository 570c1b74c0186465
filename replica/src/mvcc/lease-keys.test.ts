import { expect, test } from "vitest";
import { bytesFromText, textFromBytes } from "./bytes.ts";
import { Store } from "./store.ts";
import { MemoryBackend } from "./testing/memory-backend.ts";

test("a lease lists all its keys until a long delete has ended", () => {
  const store = new Store(new MemoryBackend());
  for (const name of "abcdefg") {
    const key = bytesFromText(name);
    const lease = name === "c" ? 6n : 5n;
    store.put({ key, value: key, lease, previous: false, expectedModRevision: undefined });
  }
  const keysOf = (lease: bigint, limit = 9, after = "") =>
    store.leaseKeys.first(lease, limit, bytesFromText(after)).map(textFromBytes).join("");
  for (let step = 0; step < 3; step++) {
    store.openRevision();
    store.deleteFirst({ start: bytesFromText("b"), end: bytesFromText("g") }, 2);
    store.hideOpenRevision();
    expect([keysOf(5n), keysOf(6n)]).toEqual(["abdefg", "c"]);
    expect([..."abcdefg"].map((after) => keysOf(5n, 2, after)).join()).toBe("bd,de,de,ef,fg,g,");
  }
  store.openRevision();
  store.closeRevision();
  expect([keysOf(5n), keysOf(6n)]).toEqual(["ag", ""]);
});
