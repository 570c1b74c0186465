import { expect, test } from "vitest";
import { StreamMemory } from "./stream-memory.ts";

test("sent messages count up to the size of the buffers, and a running stream has more room than a new one", () => {
  const memory = new StreamMemory(400_000);
  const [first, second] = [memory.open(), memory.open()];
  first.sent(1_000_000);
  first.collect(20_000);
  expect(() => second.collect(20_000)).toThrow("range_streams_max_bytes");
  second.sent(1);
  expect(() => second.collect(20_000)).not.toThrow();
});
