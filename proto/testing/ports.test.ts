import { createServer } from "node:net";
import { expect, test } from "vitest";
import { blockSize, freePort, freePorts } from "./ports.ts";

test("no port is returned twice, also when several are requested at once", async () => {
  const ranges = await Promise.all(
    [36, 1, 1, 36, 36, 1].map(async (count) => [await freePorts(count), count]),
  );
  const ports = ranges.flatMap(([first, count]) => Array.from({ length: count! }, (_, i) => first! + i));
  expect(new Set(ports).size).toBe(ports.length);
});

test("another process can't take the block of this one", async () => {
  const port = await freePort();
  const taken = createServer().listen(port - (port % blockSize), "127.0.0.1");
  const error = await new Promise((resolve) => taken.once("error", resolve));
  expect(error).toMatchObject({ code: "EADDRINUSE" });
});
