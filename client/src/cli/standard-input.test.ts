import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { clientOf, replica } from "../testing/client-harness.ts";
import { exitCodes } from "./exit-codes.ts";

const rstore = fileURLToPath(new URL("../../bin/rstore.js", import.meta.url));

test.each([
  ["is not open for reading", devNull, "w"],
  ["is a folder", fileURLToPath(new URL(".", import.meta.url)), "r"],
])("put stores nothing if standard input %s", async (problem, path, flags) => {
  const fake = await replica();
  const input = openSync(path, flags);
  onTestFinished(() => closeSync(input));
  const argv = [rstore, "--endpoints", fake.url, "put", "a"];
  const child = spawn(process.execPath, argv, { stdio: [input, "ignore", "pipe"] });
  const [message, [code]] = await Promise.all([text(child.stderr!), once(child, "exit")]);
  expect(message).toContain(`this command reads standard input, which ${problem}`);
  expect(code).toBe(exitCodes.error);
  expect(await clientOf([fake]).getText("a")).toBeUndefined();
});
