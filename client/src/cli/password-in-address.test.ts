import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { endpointUrls } from "../client-options.ts";
import { MembershipClient } from "../membership-client.ts";
import { runCli } from "../testing/cli-run.ts";
import { closedUrl } from "../testing/client-harness.ts";
import { openS3Target } from "./backup/targets/s3-target.ts";

test.each([
  ["htp://root:secret@a.example:4001", "htp://***@a.example:4001"],
  ["http://root:se/c@ret@a.example:99999", "http://***@a.example:99999"],
  ["root:sec://ret@a.example", "***@a.example"],
  ["unix://root:secret@/run/etcd.sock", "unix://***@/run/etcd.sock"],
])("errors about the address %s leave out its password", async (address, shown) => {
  const refused = { code: 2, stderr: expect.stringContaining(`"${shown}"`) };
  expect(await runCli(["--endpoints", address, "get", "a"])).toMatchObject(refused);
  expect(await runCli(["import", "--from-etcd", address])).toMatchObject(refused);
  expect(() => endpointUrls([address])).toThrow(`"${shown}"`);
  expect(() => new MembershipClient(address)).toThrow(`${shown} is not a peer URL`);
  expect(() => openS3Target("s3://bucket", { AWS_ENDPOINT_URL_S3: address })).toThrow(`"${shown}"`);
});

test.each([
  ["http", "http://"],
  ["htp", "htp://***@"],
])("the archive of `rstore debug` lacks the password in an %s URL of a peer", async (scheme, start) => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-debug-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [file, url] = [join(folder, "debug.tar.gz"), await closedUrl()];
  const { host } = new URL(url);
  const flags = ["--endpoints", url, "--timeout", "100ms", "--peer", `${scheme}://root:hunter2@${host}`];
  const { stderr } = await runCli(["debug", "--file", file, ...flags]);
  const shown = `${stderr}${gunzipSync(readFileSync(file))}`;
  expect(shown).toContain(`"peerUrl": "${start}${host}"`);
  expect(shown).not.toContain("hunter2");
});
