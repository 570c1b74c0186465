import { type DescMethod, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError, createClient } from "@connectrpc/connect";
import { Auth, Lease, Watch } from "@rstore/proto/etcd/rpc";
import { Health } from "@rstore/proto/grpc/health/v1/health";
import { AccessService } from "@rstore/proto/rstore/v1/access";
import { BackupService } from "@rstore/proto/rstore/v1/backup";
import { ClusterService } from "@rstore/proto/rstore/v1/cluster";
import { LeaseService } from "@rstore/proto/rstore/v1/lease";
import { MaintenanceService } from "@rstore/proto/rstore/v1/maintenance";
import { SeededRandom } from "@rstore/proto/testing/seeded-random";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { clientMethods, pathOf } from "../cluster/client-services.ts";
import { randomMessage } from "../nonsense/random-message.ts";
import { envelope, RawCalls } from "../nonsense/raw-calls.ts";
import { openSecuredStore, type SecuredStore, secure, transportOf } from "./secured-store.ts";

/** Most random requests are invalid, and are refused before the user is checked. */
const REQUESTS_MAX = 500;

/** The table of rights in docs/guide/security.md lists these. */
const needNoUser: readonly DescMethod[] = [
  AccessService.method.login,
  Auth.method.authenticate,
  LeaseService.method.keepAlive,
  Lease.method.leaseKeepAlive,
  ...Health.methods,
  MaintenanceService.method.status,
  ClusterService.method.listMembers,
];

/** It refuses each watch in a response, and the call goes on. rights.test.ts covers it. */
const etcdWatch = Watch.method.watch;

let store: SecuredStore;
beforeAll(async () => {
  store = await openSecuredStore();
  await secure(store);
});
afterAll(() => store.close());

const guarded = clientMethods.filter((method) => method !== etcdWatch && !needNoUser.includes(method));

it.each(guarded.map((method) => [pathOf(method), method] as const))(
  "%s refuses a caller without a user",
  async (path, { input }) => {
    const random = new SeededRandom(1);
    const calls = new RawCalls(store.url);
    onTestFinished(() => calls.close());
    for (let sent = 0; sent < REQUESTS_MAX; sent++) {
      const body = envelope(toBinary(input, randomMessage(input, random)));
      const { status, message } = await calls.send(path, body, "1S");
      expect(status, "the call was served").not.toBe(0);
      const lacksUser = status === Code.Unauthenticated || message === "etcdserver: user name is empty";
      if (lacksUser || status === Code.Unimplemented) return;
    }
    expect.fail(`none of ${REQUESTS_MAX} requests was refused for its missing user`);
  },
);

it("callers without a user don't count towards the limit of backups", async () => {
  const { readBackup } = createClient(BackupService, transportOf(store.url, "grpc", undefined));
  const refusal = async (): Promise<Code> => {
    const first = readBackup({})[Symbol.asyncIterator]().next();
    return ConnectError.from(await first.catch((thrown: unknown) => thrown)).code;
  };
  const codes = await Promise.all(Array.from({ length: 30 }, refusal));
  expect(new Set(codes)).toEqual(new Set([Code.Unauthenticated]));
});
