import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { create } from "@bufbuild/protobuf";
import type { ConnectRouter, HandlerContext } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import { BackupService, ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { MaintenanceService, Role } from "@rstore/proto/rstore/v1/maintenance";
import { failoverHeader } from "@rstore/proto/words/failover";
import { expect, onTestFinished, test } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { replica } from "../testing/client-harness.ts";
import { wireError } from "../testing/fake-replica.ts";

const user = ["--user", "alice:secret"];

async function withoutLeader({ requestHeader }: HandlerContext): Promise<never> {
  if (requestHeader.get(failoverHeader) !== "true") return new Promise(() => {});
  throw wireError(Reason.DEADLINE_EXCEEDED, Outcome.NOT_APPLIED);
}

/** A member that was cut off before the user was added. */
async function cutOffUrl(): Promise<string> {
  const routes = (router: ConnectRouter): void => {
    router.service(AccessService, { login: (_, context) => withoutLeader(context) });
    router.service(BackupService, {
      async *readBackup(_, context) {
        yield await withoutLeader(context);
      },
    });
    router.service(MaintenanceService, {
      status: () => ({ header: { clusterId: 0xc1n }, role: Role.PRE_CANDIDATE }),
    });
  };
  const server = createServer(connectNodeAdapter({ routes }));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("status shows the state of a member that can't check the login", async () => {
  const run = await runCli(["--endpoints", await cutOffUrl(), ...user, "status", "--only"]);
  expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining("pre-candidate") });
});

test("status reports a wrong password although a member that can't check it has answered", async () => {
  const member = await replica();
  member.passwords.push = () => {
    throw wireError(Reason.UNAUTHENTICATED, Outcome.NOT_APPLIED, { subject: "password" });
  };
  const endpoints = [await cutOffUrl(), member.url].join();
  expect(await runCli(["--endpoints", endpoints, ...user, "status", "--only"])).toMatchObject({
    code: 4,
    stdout: "",
  });
});

test.each([[user], [[]]])("a backup with the options %j leaves a member that is cut off", async (options) => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-login-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const member = await replica({
    async *readBackup() {
      const begin = { header: { clusterId: 0xc1n }, revision: 5n };
      yield create(ReadBackupResponseSchema, { part: { case: "begin", value: begin } });
      yield create(ReadBackupResponseSchema, { part: { case: "end", value: {} } });
    },
  });
  const urls = [await cutOffUrl(), member.url];
  for (const endpoints of [urls, urls.toReversed()]) {
    const run = await runCli(["--endpoints", endpoints.join(), ...options, "backup", "create", folder]);
    expect(run).toMatchObject({ code: 0 });
  }
});
