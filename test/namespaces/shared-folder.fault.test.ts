import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { announced, findProgram, missingProgram } from "@rstore/proto/testing/skips";
import { expect, it, onTestFinished } from "vitest";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";

const replica = fileURLToPath(new URL("../../replica/bin/rstore-replica.js", import.meta.url));
const sftpServer = findProgram("sftp-server", ["/usr/lib/openssh"]);

/** The mount, its server and the ports of the replica end with these namespaces. */
const namespaces = ["--mount", "--net", "--pid", "--kill-child", "--mount-proc"];
const canMount = existsSync("/dev/fuse") && spawnSync("unshare", [...namespaces, "true"]).status === 0;

const missing =
  missingProgram("sshfs") ??
  (sftpServer === undefined ? missingProgram("sftp-server") : undefined) ??
  (canMount ? undefined : "a shared folder needs root and /dev/fuse");

// With `direct_io` a FUSE file system refuses shared mappings, as the shared folders of VirtualBox do.
const script = `
ip link set lo up
sshfs -o direct_io,ssh_command="$PWD/server" "local:$PWD/exported" share
"$@" --data-dir share/data
`;

it.skipIf(announced(missing))("a replica refuses a file system without mappings, and says why", () => {
  const cwd = scratchDirectory("share");
  onTestFinished(() => removeScratch(cwd));
  for (const name of ["exported", "share"]) mkdirSync(join(cwd, name));
  writeFileSync(join(cwd, "server"), `#!/bin/sh\nexec ${sftpServer}\n`, { mode: 0o755 });
  const command = [...namespaces, "sh", "-ec", script, "sh", process.execPath, replica];
  const options = { cwd, encoding: "utf8", timeout: 120_000, killSignal: "SIGKILL" } as const;
  const { status, stderr } = spawnSync("unshare", command, options);
  expect(stderr).toMatch(/can't map files into memory \(mmap\); use a local file system/);
  expect(status).toBe(72);
});
