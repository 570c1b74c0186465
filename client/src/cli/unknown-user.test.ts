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
import { collect } from "./debug/collect.ts";
import { Sampler } from "./top/sample.ts";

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
  return serve(routes);
}

/** A replica that has no users, and refuses every login for this reason. */
function withoutUsersUrl(reason: Reason): Promise<string> {
  return serve((router) => {
    router.service(AccessService, { login: () => Promise.reject(wireError(reason, Outcome.NOT_APPLIED)) });
    router.service(MaintenanceService, {
      status: () => ({ header: { clusterId: 0xc1n }, name: "without-users", role: Role.UNINITIALIZED }),
    });
  });
}

async function serve(routes: (router: ConnectRouter) => void): Promise<string> {
  const server = createServer(connectNodeAdapter({ routes }));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("status shows the state of a member that can't check the login", async () => {
  const run = await runCli(["--endpoints", await cutOffUrl(), ...user, "status", "--only"]);
  expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining("pre-candidate") });
});

test.each([
  ["has lost its store", Reason.NOT_READY],
  ["is blank", Reason.NOT_INITIALIZED],
  ["was removed", Reason.MEMBER_REMOVED],
])("status with a password shows a replica that %s", async (_, reason) => {
  const options = ["--endpoints", await withoutUsersUrl(reason), "--timeout", "1s", ...user];
  const run = await runCli([...options, "status", "--only"]);
  expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining("without-users") });
});

async function lostStoreOptions() {
  return {
    endpoints: [await withoutUsersUrl(Reason.NOT_READY)],
    identity: { auth: { user: "alice", password: "secret" } },
    peerTls: undefined,
    memberUrl: (url: string) => url,
  };
}

test("top with a password shows a member that has lost its store", async () => {
  const options = await lostStoreOptions();
  const endpoints = [(await replica()).url, ...options.endpoints];
  const sampler = new Sampler({ ...options, endpoints }, 1_000);
  onTestFinished(() => sampler.close());
  await sampler.start(10_000);
  expect(await sampler.sample()).toMatchObject([{}, { status: { name: "without-users" } }]);
});

test("debug with a password saves the status of a member that has lost its store", async () => {
  const options = { ...(await lostStoreOptions()), peers: [], timeoutMs: 1_000, progress: () => {} };
  expect((await collect(options)).files).toMatchObject([
    { content: expect.stringContaining("without-users") },
  ]);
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
