import { crc32 } from "node:zlib";
import { toBinary } from "@bufbuild/protobuf";
import {
  type FetchSnapshotResponse,
  type Hello,
  HelloSchema,
  type Refusal,
  RefusalSchema,
  type StreamResponse,
  type Welcome,
} from "@rstore/proto/rstore/peer/v1/peer";
import { PeerError } from "./peer-error.ts";
import type { PeerHello, PeerRefusal, PeerWelcome, VersionSupport } from "./types.ts";

/** The hello has a checksum of its own: a wrong incarnation or index would exclude the member (B2, C2). */
export function encodeHello(hello: PeerHello): Hello {
  const bare: Hello = { $typeName: "rstore.peer.v1.Hello", ...hello, checksum: 0 };
  return { ...bare, checksum: helloChecksum(bare) };
}

/** Includes unknown fields of later versions, which are encoded as they arrived. */
function helloChecksum(hello: Hello): number {
  return crc32(toBinary(HelloSchema, { ...hello, checksum: 0 }));
}

/** Throws PeerError "checksum" or "malformed". */
export function decodeHello(hello: Hello | undefined): PeerHello {
  if (hello === undefined) throw new PeerError("malformed", "no hello");
  if (hello.checksum !== helloChecksum(hello)) {
    throw new PeerError("checksum", "the checksum of the hello does not match");
  }
  const { clusterId, from, to, incarnation, durableTerm, durableLastIndex, protocolVersion } = hello;
  const { peerUrl, startedMs, clientUrl, name } = hello;
  if (from === 0n || to === 0n) throw new PeerError("malformed", "the hello lacks a member id");
  return {
    clusterId,
    from,
    to,
    incarnation,
    durableTerm,
    durableLastIndex,
    protocolVersion,
    peerUrl,
    startedMs,
    clientUrl,
    name,
    ...decodeSupport(hello),
  };
}

/** Version 0.1.0 does not send these fields. It supports only the first cluster version. */
function decodeSupport({ clusterVersionSupported, clusterVersionMax }: VersionSupport): VersionSupport {
  return { clusterVersionSupported: clusterVersionSupported || 1, clusterVersionMax };
}

/** `own` is the hello that this member would send to the peer. */
export function welcomeOf(own: PeerHello): PeerWelcome {
  const {
    clusterId,
    from: memberId,
    incarnation,
    startedMs,
    clusterVersionSupported,
    clusterVersionMax,
  } = own;
  return { clusterId, memberId, incarnation, startedMs, clusterVersionSupported, clusterVersionMax };
}

export function encodeWelcome(welcome: PeerWelcome): StreamResponse {
  const value: Welcome = { $typeName: "rstore.peer.v1.Welcome", ...welcome };
  return { $typeName: "rstore.peer.v1.StreamResponse", result: { case: "welcome", value } };
}

export function decodeWelcome(welcome: Welcome): PeerWelcome {
  const { clusterId, memberId, incarnation, startedMs } = welcome;
  return { clusterId, memberId, incarnation, startedMs, ...decodeSupport(welcome) };
}

export function encodeStreamRefusal(refusal: PeerRefusal): StreamResponse {
  const value = encodeRefusal(refusal);
  return { $typeName: "rstore.peer.v1.StreamResponse", result: { case: "refusal", value } };
}

export function encodeFetchRefusal(refusal: PeerRefusal): FetchSnapshotResponse {
  return {
    $typeName: "rstore.peer.v1.FetchSnapshotResponse",
    offset: 0n,
    checksum: 0,
    data: new Uint8Array(0),
    refusal: encodeRefusal(refusal),
  };
}

/** The refusal has a checksum of its own: a member that wrongly reads that it was removed would stop for good (C2). */
export function encodeRefusal(refusal: PeerRefusal): Refusal {
  const bare: Refusal = {
    $typeName: "rstore.peer.v1.Refusal",
    reason: encodeReason(refusal),
    checksum: 0,
  };
  return { ...bare, checksum: refusalChecksum(bare) };
}

function refusalChecksum(refusal: Refusal): number {
  return crc32(toBinary(RefusalSchema, { ...refusal, checksum: 0 }));
}

function encodeReason(refusal: PeerRefusal): Refusal["reason"] {
  switch (refusal.reason) {
    case "wrong-cluster": {
      const { clusterId } = refusal;
      return { case: "wrongCluster", value: { $typeName: "rstore.peer.v1.WrongCluster", clusterId } };
    }
    case "wrong-member": {
      const { memberId } = refusal;
      return { case: "wrongMember", value: { $typeName: "rstore.peer.v1.WrongMember", memberId } };
    }
    case "removed": {
      const { index } = refusal;
      return { case: "removed", value: { $typeName: "rstore.peer.v1.Removed", index } };
    }
    case "stale-disk": {
      const { message } = refusal;
      return { case: "staleDisk", value: { $typeName: "rstore.peer.v1.StaleDisk", message } };
    }
    case "unsupported-version": {
      const { message } = refusal;
      const value = { $typeName: "rstore.peer.v1.UnsupportedVersion", message } as const;
      return { case: "unsupportedVersion", value };
    }
    case "not-ready": {
      const { message } = refusal;
      const value = { $typeName: "rstore.peer.v1.NotReady", message, alreadyRunning: false } as const;
      return { case: "notReady", value };
    }
    // A peer that does not know the field `alreadyRunning` handles this as "not-ready", with the same message.
    case "already-running": {
      const { message } = refusal;
      const value = { $typeName: "rstore.peer.v1.NotReady", message, alreadyRunning: true } as const;
      return { case: "notReady", value };
    }
    default:
      return refusal satisfies never;
  }
}

/** Throws PeerError "checksum". */
export function decodeRefusal(refusal: Refusal): PeerRefusal {
  if (refusal.checksum !== refusalChecksum(refusal)) {
    throw new PeerError("checksum", "the checksum of the refusal does not match");
  }
  const { reason } = refusal;
  switch (reason.case) {
    case "wrongCluster":
      return { reason: "wrong-cluster", clusterId: reason.value.clusterId };
    case "wrongMember":
      return { reason: "wrong-member", memberId: reason.value.memberId };
    case "removed":
      return { reason: "removed", index: reason.value.index };
    case "staleDisk":
      return { reason: "stale-disk", message: reason.value.message };
    case "unsupportedVersion":
      return { reason: "unsupported-version", message: reason.value.message };
    case "notReady":
      return {
        reason: reason.value.alreadyRunning ? "already-running" : "not-ready",
        message: reason.value.message,
      };
    case undefined:
      // An unknown reason of a later version must still count as a refusal.
      return {
        reason: "not-ready",
        message: "the peer refused for a reason that this version does not know",
      };
    default:
      return reason satisfies never;
  }
}
