import { createHash } from "node:crypto";
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { ConnectRouter } from "@connectrpc/connect";
import { MemberKind as WireMemberKind } from "@rstore/proto/rstore/v1/cluster";
import {
  type BootstrapRequest,
  type ChangeMembershipRequest,
  type GetIdentityResponseSchema,
  type InviteRequest,
  type JoinRequest,
  MembershipService,
  type ResetRequest,
  type TargetMember as TargetMemberMessage,
} from "@rstore/proto/rstore/v1/membership";
import { formatId } from "@rstore/proto/words/ids";
import { Admissions, type Newcomer } from "../runtime/admission.ts";
import type { JoinAccess } from "../runtime/config.ts";
import type { JoinToken } from "../runtime/invitations.ts";
import type { Invitation, ReplicaApi, TargetMember } from "../runtime/replica-api.ts";
import { answerCall, type ServiceOptions } from "./call-context.ts";
import { headerFromState } from "./convert.ts";
import { assertAdministrator, assertOwner, isAdministrator, isOwnRemoval } from "./peer-rights.ts";
import { invalidField } from "./validate-request.ts";

const membersMax = 64;
const nameMaxBytes = 128;
const urlMaxBytes = 2048;
const DIGEST_BYTES = 32;
const INVITATION_MAX_MS = 86_400_000;

interface MembershipServiceOptions extends ServiceOptions {
  readonly joinAccess: JoinAccess;
  /** Rejects if the replica is to join another cluster than the one to be created. */
  readonly refuseSecondCluster?: (clusterId: bigint) => Promise<void>;
}

/**
 * MembershipService, for the peer port. A membership change waits for learners and for two committed configurations.
 * Therefore, it gets the longest deadline if the caller sets none.
 */
export function membershipRoutes(
  api: ReplicaApi,
  options: MembershipServiceOptions,
): (router: ConnectRouter) => void {
  const { limits, joinAccess } = options;
  const admissions = new Admissions(api);
  const patient = { ...options, limits: { ...limits, defaultTimeoutMs: limits.maxTimeoutMs } };
  let bootstrapsUnderWay = 0;
  return (router) => {
    router.service(MembershipService, {
      getIdentity: (_request, context) =>
        answerCall(context, options, () => ({
          ...identityResponse(api),
          bootstrapping: bootstrapsUnderWay > 0,
        })),
      bootstrap: (request, context) =>
        answerCall(context, options, async () => {
          assertAdministrator(context, options.log);
          checkIds(request);
          // Two replicas may bootstrap at once. Each announces its bootstrap before it asks the other, so at least one
          // of them notices and refuses (B3).
          bootstrapsUnderWay++;
          try {
            await options.refuseSecondCluster?.(request.clusterId);
            return await api.bootstrap(request.clusterId, request.memberId);
          } finally {
            bootstrapsUnderWay--;
          }
        }),
      changeMembership: (request, context) =>
        answerCall(context, patient, async (deadlineMs) => {
          const target = targetFromRequest(request);
          const expected = request.expectedConfigurationIndex;
          if (!isAdministrator(context)) {
            const members = await api.listMembers({
              deadlineMs,
              consistency: "serializable",
              minRevision: 0n,
            });
            const isPresent = members.configurationIndex === expected;
            // The owner of a member's certificate may remove that member.
            if (!isPresent || !isOwnRemoval(context, members, target))
              assertAdministrator(context, options.log);
          }
          const { configurationIndex } = await api.changeMembership(expected, target, { deadlineMs });
          return { header: headerFromState(api.answerState()), configurationIndex };
        }),
      join: (request, context) =>
        answerCall(context, patient, async (deadlineMs) => {
          const token = joinAccess === "invited" ? tokenFromText(request.token) : undefined;
          const newcomer = newcomerFromRequest(request);
          assertOwner(context, newcomer.peerUrl, options.log);
          const time = { nowMs: performance.now(), wallMs: Date.now() };
          const { kind, leaderPeerUrl } = await admissions.admit(newcomer, token, { deadlineMs }, time);
          return { kind: wireKind(kind), leaderPeerUrl };
        }),
      invite: (request, context) =>
        answerCall(context, patient, async (deadlineMs) => {
          assertAdministrator(context, options.log);
          const wallMs = Date.now();
          await admissions.invite(invitationFromRequest(request, wallMs), { deadlineMs }, wallMs);
          return { needed: joinAccess === "invited" };
        }),
      transferLeadership: (request, context) =>
        answerCall(context, options, (deadlineMs) => {
          // Each member may end its own leadership.
          assertOwner(context, api.identity().peerUrl, options.log);
          return api.transferLeadership(request.targetId, { deadlineMs });
        }),
      reset: (request, context) =>
        answerCall(context, options, () => {
          assertAdministrator(context, options.log);
          checkIds(request);
          return api.reset(request.clusterId, request.memberId, request.removedIndex);
        }),
    });
  };
}

function identityResponse(api: ReplicaApi): MessageInitShape<typeof GetIdentityResponseSchema> {
  const { removedIndex, ...identity } = api.identity();
  return {
    ...identity,
    removed: removedIndex !== undefined,
    removedIndex: removedIndex ?? 0n,
    version: api.status().version,
  };
}

function checkIds(request: BootstrapRequest | ResetRequest): void {
  if (request.clusterId === 0n) throw invalidField("cluster_id", "must not be 0");
  if (request.memberId === 0n) throw invalidField("member_id", "must not be 0");
}

function targetFromRequest(request: ChangeMembershipRequest): TargetMember[] {
  const { members } = request;
  if (members.length > membersMax) {
    throw invalidField("members", `has ${members.length} members; the limit is ${membersMax}`, membersMax);
  }
  const target = members.map(targetMember);
  if (new Set(target.map((member) => member.id)).size < target.length) {
    throw invalidField("members", "contains a member twice");
  }
  if (!target.some((member) => member.kind === "voter")) {
    throw invalidField("members", "must contain at least one voter: a cluster can't remove its last voter");
  }
  return target;
}

function targetMember(member: TargetMemberMessage): TargetMember {
  const { id, name, peerUrl, clientUrl } = member;
  if (id === 0n) throw invalidField("members.id", "must not be 0");
  const where = `of member ${formatId(id)}`;
  if (Buffer.byteLength(name) > nameMaxBytes) {
    throw invalidField("members.name", `${where} has more than ${nameMaxBytes} bytes`, nameMaxBytes);
  }
  checkUrl("members.peer_url", where, peerUrl);
  checkUrl("members.client_url", where, clientUrl);
  return { id, name, peerUrl, clientUrl, kind: targetKind(member.kind, where) };
}

function invitationFromRequest({ tokenDigest, ttlMs }: InviteRequest, wallMs: number): Invitation {
  if (tokenDigest.length !== DIGEST_BYTES) {
    throw invalidField("token_digest", `must have ${DIGEST_BYTES} bytes: the SHA-256 of a token`);
  }
  if (ttlMs === 0n || ttlMs > INVITATION_MAX_MS) {
    throw invalidField("ttl_ms", `must be 1 to ${INVITATION_MAX_MS}, which is a day`, INVITATION_MAX_MS);
  }
  return { digest: new Uint8Array(tokenDigest), endsAtMs: wallMs + Number(ttlMs) };
}

function tokenFromText(token: string): JoinToken {
  return { isEmpty: token === "", digest: createHash("sha256").update(token).digest() };
}

function newcomerFromRequest({ memberId, token: _token, ...request }: JoinRequest): Newcomer {
  if (memberId === 0n) throw invalidField("member_id", "must not be 0");
  const { kind: _kind, ...member } = targetMember({
    ...request,
    $typeName: "rstore.v1.TargetMember",
    id: memberId,
    kind: WireMemberKind.LEARNER,
  });
  return { ...member, clusterId: request.clusterId };
}

function wireKind(kind: TargetMember["kind"] | undefined): WireMemberKind {
  if (kind === undefined) return WireMemberKind.UNSPECIFIED;
  return kind === "voter" ? WireMemberKind.VOTER : WireMemberKind.LEARNER;
}

function targetKind(kind: WireMemberKind, where: string): TargetMember["kind"] {
  if (kind === WireMemberKind.VOTER) return "voter";
  if (kind === WireMemberKind.LEARNER) return "learner";
  throw invalidField("members.kind", `${where} must be MEMBER_KIND_VOTER or MEMBER_KIND_LEARNER`);
}

/** An empty URL keeps the present one. */
function checkUrl(field: string, where: string, url: string): void {
  if (url === "") return;
  if (url.length > urlMaxBytes) {
    throw invalidField(field, `${where} has more than ${urlMaxBytes} bytes`, urlMaxBytes);
  }
  if (!/^https?:$/.test(URL.parse(url)?.protocol ?? "")) {
    throw invalidField(field, `${where} must be an http:// or https:// URL`);
  }
}
