import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { announced } from "@rstore/proto/testing/skips";
import { expect, it, onTestFinished } from "vitest";
import { cleanEnvironment, replicaBinary } from "../cluster/replica-process.ts";

/** As in a container, the program is the first process of its namespace. */
const asFirst = ["--user", "--map-root-user", "--pid", "--fork", "--kill-child"];
const isPossible = spawnSync("unshare", [...asFirst, "true"]).status === 0;

it.skipIf(announced(!isPossible && "`unshare --user --pid` does not work here"))(
  "SIGTERM ends a replica in a container that has not started yet (E7)",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "first-process-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const ports = ["client", "peer", "metrics"].flatMap((port) => [`--${port}-listen`, "127.0.0.1:0"]);
    const flags = [
      "--data-dir",
      join(folder, "data"),
      "--reserve-bytes",
      "1MiB",
      "--log-format",
      "json",
      ...ports,
    ];
    const child = spawn("unshare", [...asFirst, process.execPath, replicaBinary, ...flags], {
      stdio: ["ignore", "pipe", "inherit"],
      env: cleanEnvironment(),
    });
    const ended = once(child, "exit");
    onTestFinished(() => void child.kill("SIGKILL"));
    let log = "";
    const serves = new Promise((resolve) => {
      child.stdout.on("data", (text) => {
        const isFirst = log === "";
        log += text;
        const first = Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8"));
        if (isFirst) process.kill(first, "SIGTERM");
        if (log.includes("replica.started")) resolve("it serves");
      });
    });
    expect(await Promise.race([ended, serves])).toEqual([143, null]);
    expect(log).toContain("replica.starting");
  },
);

it.skipIf(announced(!isPossible && "`unshare --user --pid` does not work here"))(
  "SIGTERM ends a replica in a container whose start waits for a certificate",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "first-process-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const pipe = join(folder, "pipe");
    execFileSync("mkfifo", [pipe]);
    const ports = ["client", "peer", "metrics"].flatMap((port) => [`--${port}-listen`, "127.0.0.1:0"]);
    const tls = [
      "--metrics-tls",
      "required",
      "--metrics-tls-cert-file",
      pipe,
      "--metrics-tls-key-file",
      pipe,
    ];
    const flags = ["--data-dir", join(folder, "data"), "--reserve-bytes", "1MiB", ...ports, ...tls];
    const child = spawn("unshare", [...asFirst, process.execPath, replicaBinary, ...flags], {
      stdio: ["ignore", "ignore", "inherit"],
      env: cleanEnvironment(),
    });
    const ended = once(child, "exit");
    onTestFinished(() => void child.kill("SIGKILL"));
    // The write is larger than the pipe, so it waits for the replica. Its next read hangs, as on a dead mount.
    const writer = await open(pipe, "w");
    onTestFinished(() => writer.close());
    await writer.writeFile(Buffer.alloc(1024 * 1024));
    process.kill(Number(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8")), "SIGTERM");
    expect(await ended).toEqual([143, null]);
  },
);
