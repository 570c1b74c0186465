import { Code, ConnectError, createClient, createRouterTransport } from "@connectrpc/connect";
import { MemberKind } from "@rstore/proto/rstore/v1/cluster";
import { ErrorDetailSchema, Reason } from "@rstore/proto/rstore/v1/kv";
import { MembershipService } from "@rstore/proto/rstore/v1/membership";
import { beforeEach, describe, expect, it } from "vitest";
import { ReplicaError } from "../runtime/replica-api.ts";
import { FakeReplica, testLimits } from "./fake-replica.ts";
import { membershipRoutes } from "./membership-service.ts";

let api: FakeReplica;
beforeEach(() => {
  api = new FakeReplica();
});
const client = () =>
  createClient(
    MembershipService,
    createRouterTransport(membershipRoutes(api, { limits: testLimits, joinAccess: "everybody" })),
  );
const voter = { id: 1n, peerUrl: "http://a:1", clientUrl: "http://a:2", kind: MemberKind.VOTER };

async function failure(promise: Promise<unknown>): Promise<ConnectError> {
  return ConnectError.from(await promise.catch((thrown: unknown) => thrown));
}

describe("MembershipService", () => {
  it("returns the identity of the replica", async () => {
    expect(await client().getIdentity({})).toMatchObject({
      memberId: 0xa1n,
      clusterId: 0xc1n,
      name: "fake",
      incarnation: 1n,
      removed: false,
      version: "0.0.0-test",
    });
    const identity = { ...api.identity(), removedIndex: 0n };
    api.identity = () => identity;
    expect(await client().getIdentity({})).toMatchObject({ removed: true, removedIndex: 0n });
  });

  it("passes the target configuration and its expected index to the replica", async () => {
    const learner = { id: 2n, name: "b", kind: MemberKind.LEARNER };
    const request = { expectedConfigurationIndex: 5n, members: [voter, learner] };
    expect((await client().changeMembership(request)).configurationIndex).toBe(6n);
    expect(api.calls[0]?.options).toMatchObject({
      expectedIndex: 5n,
      target: [
        { id: 1n, name: "", peerUrl: "http://a:1", clientUrl: "http://a:2", kind: "voter" },
        { id: 2n, name: "b", peerUrl: "", clientUrl: "", kind: "learner" },
      ],
    });
  });

  it("uses the longest deadline for a membership change if the caller sets none", async () => {
    const beforeMs = performance.now();
    await client().changeMembership({ members: [voter] });
    const { deadlineMs } = api.calls[0]!.options as { deadlineMs: number };
    expect(deadlineMs).toBeGreaterThanOrEqual(beforeMs + testLimits.maxTimeoutMs);
  });

  it.each([
    ["no voter", [{ ...voter, kind: MemberKind.LEARNER }], "members"],
    ["nobody", [], "members"],
    ["a member twice", [voter, voter], "members"],
    ["id 0", [{ ...voter, id: 0n }], "members.id"],
    ["a leaving member", [{ ...voter, kind: MemberKind.OUTGOING }], "members.kind"],
    ["no kind", [{ ...voter, kind: MemberKind.UNSPECIFIED }], "members.kind"],
    ["a URL that is none", [{ ...voter, peerUrl: "a:1" }], "members.peer_url"],
    ["a long name", [{ ...voter, name: "x".repeat(129) }], "members.name"],
    ["too many", Array.from({ length: 65 }, (_, i) => ({ ...voter, id: BigInt(i + 1) })), "members"],
  ])("refuses a target with %s", async (_name, members, subject) => {
    const error = await failure(client().changeMembership({ members }));
    expect(error.code).toBe(Code.InvalidArgument);
    expect(error.findDetails(ErrorDetailSchema)).toMatchObject([{ subject }]);
    expect(api.calls).toEqual([]);
  });

  it("names the kinds of members as JSON accepts them", async () => {
    const members = [{ ...voter, kind: MemberKind.UNSPECIFIED }];
    const error = await failure(client().changeMembership({ members }));
    expect(error.rawMessage).toContain("must be MEMBER_KIND_VOTER or MEMBER_KIND_LEARNER");
  });

  it("says that the last voter can't be removed", async () => {
    const error = await failure(client().changeMembership({ members: [] }));
    expect(error.rawMessage).toContain("can't remove its last voter");
  });

  it("refuses ids of 0 in bootstrap and reset", async () => {
    expect((await failure(client().bootstrap({ memberId: 1n }))).code).toBe(Code.InvalidArgument);
    expect((await failure(client().bootstrap({ clusterId: 1n }))).code).toBe(Code.InvalidArgument);
    expect((await failure(client().reset({ clusterId: 1n }))).code).toBe(Code.InvalidArgument);
    expect((await failure(client().reset({ memberId: 1n }))).code).toBe(Code.InvalidArgument);
    expect(api.calls).toEqual([]);
  });

  it("adds an invitation to the configuration, and refuses a digest or a time that can't be right", async () => {
    const tokenDigest = new Uint8Array(32).fill(7);
    expect(await client().invite({ tokenDigest, ttlMs: 1_000n })).toMatchObject({ needed: false });
    const { options } = api.calls.at(-1)!;
    expect(options).toMatchObject({ expectedIndex: 2n, invitations: [{ digest: tokenDigest }] });
    expect((options as { target: unknown[] }).target).toHaveLength(1);
    const wrong = [
      { tokenDigest: Buffer.from("the token itself"), ttlMs: 1_000n, subject: "token_digest" },
      { tokenDigest, ttlMs: 0n, subject: "ttl_ms" },
      { tokenDigest, ttlMs: 86_400_001n, subject: "ttl_ms" },
    ];
    for (const { subject, ...request } of wrong) {
      const error = await failure(client().invite(request));
      expect(error.findDetails(ErrorDetailSchema)).toMatchObject([{ subject }]);
    }
  });

  it("sets bootstrapping while it checks the other replicas, and clears it afterwards (B3)", async () => {
    const isBootstrapping = async (): Promise<boolean> => (await own.getIdentity({})).bootstrapping;
    const refuseSecondCluster = async (): Promise<void> => {
      seen.push(await isBootstrapping());
      throw new Error("refused");
    };
    const routes = membershipRoutes(api, {
      limits: testLimits,
      joinAccess: "everybody",
      refuseSecondCluster,
    });
    const own = createClient(MembershipService, createRouterTransport(routes));
    const seen = [await isBootstrapping()];
    await failure(own.bootstrap({ clusterId: 3n, memberId: 4n }));
    expect([...seen, await isBootstrapping()]).toEqual([false, true, false]);
  });

  it("bootstraps, transfers leadership and resets", async () => {
    expect((await client().bootstrap({ clusterId: 3n, memberId: 4n })).configurationIndex).toBe(1n);
    expect(await client().transferLeadership({ targetId: 9n })).toMatchObject({ leaderId: 9n, term: 8n });
    expect((await client().reset({ clusterId: 3n, memberId: 4n, removedIndex: 7n })).memberId).toBe(0xb2n);
    expect(api.calls.map(({ name }) => name)).toEqual(["bootstrap", "transferLeadership", "reset"]);
    expect(api.calls[2]?.options).toEqual({ clusterId: 3n, memberId: 4n, removedIndex: 7n });
  });

  it("returns the present configuration index if another one was expected", async () => {
    api.before = () => {
      throw new ReplicaError("configuration-mismatch", "plan again", { detail: { index: 12n } });
    };
    const error = await failure(client().changeMembership({ members: [voter] }));
    expect(error.code).toBe(Code.Aborted);
    const detail = { reason: Reason.CONFIGURATION_MISMATCH, index: 12n };
    expect(error.findDetails(ErrorDetailSchema)).toMatchObject([detail]);
  });
});
