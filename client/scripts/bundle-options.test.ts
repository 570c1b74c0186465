import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { build } from "esbuild";
import { expect, onTestFinished, test } from "vitest";
import { browserOptions, programOptions } from "./bundle-options.ts";

// Safari before 17.4 lacks Promise.withResolvers.
test("the browser bundle works without Promise.withResolvers", { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-browser-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const outExtension = { ".js": ".mjs" };
  await build({ ...programOptions, ...browserOptions, outdir: folder, outExtension, logLevel: "error" });
  const program = `
    globalThis.fetch = async () => ({ status: 413, headers: new Map(), body: null });
    delete Promise.withResolvers;
    const { Client } = await import("./browser.mjs");
    const client = new Client({ endpoints: ["http://127.0.0.1:1"], discover: false, timeoutMs: 30_000 });
    console.log(await client.put("a", "1").catch((error) => error.reason ?? error.message));
    client.close();`;
  const argv = ["--input-type=module", "--eval", program];
  const { stdout } = await promisify(execFile)(process.execPath, argv, { cwd: folder });
  expect(stdout).toBe("too-large\n");
});
