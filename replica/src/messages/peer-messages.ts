import { defineMessages, HALF_A_MINUTE_MS, NOTHING_TO_DO } from "@rstore/proto/program/message";

/** Connections between members. */
export const peerMessages = defineMessages({
  "peer.connected": {
    level: "debug",
    text: "stream {stream} to member {peer} is open",
    fields: { peer: "the other member", stream: "control or bulk" },
    meaning: "One of the two streams to a member was opened.",
    action: NOTHING_TO_DO,
  },
  "peer.disconnected": {
    level: "debug",
    text: "stream {stream} to member {peer} ended: {reason}",
    fields: { peer: "the other member", stream: "control or bulk", reason: "the reason" },
    meaning: "A stream to a member ended. It is dialled again.",
    action: "If it repeats, check the network and the other member.",
  },
  "peer.lost": {
    level: "warn",
    text: "the connection to member {peer} is lost: {reason}",
    fields: { peer: "the other member", reason: "the reason" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peer"] },
    meaning: "An open stream to a member ended. It is dialled again.",
    action: "None after a restart of that member; otherwise as for `peer.disconnected`.",
  },
  "peer.unreachable": {
    level: "warn",
    text: "member {peer} can't be reached at {address}: {reason}",
    fields: {
      peer: "the other member",
      address: "its configured address",
      reason: "the reason, followed by those for other addresses that the member has stated or called from",
    },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peer"] },
    meaning: "Many attempts in a row to connect to a member failed. It is dialled again.",
    action: "None if that member is stopped. Otherwise check its address, DNS, firewalls and certificates.",
  },
  "peer.stream.closed": {
    level: "debug",
    text: "the stream of member {peer} was closed: {reason}",
    fields: { peer: "the calling member", code: "the error code", reason: "the reason" },
    meaning: "This replica closed a stream that a member had opened.",
    action: NOTHING_TO_DO,
  },
  "peer.refused": {
    level: "warn",
    text: "refused member {peer}: {reason} ({detail})",
    fields: {
      peer: "the calling member",
      reason:
        "wrong-cluster, wrong-member, removed, stale-disk, already-running, unsupported-version or not-ready",
      detail: "further explanation",
    },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peer", "reason"] },
    meaning:
      "A stream of a member was refused at its start: see *Who may vote and decide* in ARCHITECTURE.md.",
    action:
      "not-ready: none, it is temporary. already-running: a copy of that member's data directory was started; stop the refused process, even if it is the original, and keep the one that the message names. stale-disk: an old copy of a volume was restored; remove that member and add an empty one. unsupported-version: run the member with the rstore version of the others. wrong-member: none while a replica on an empty disk replaces the member that had its address, and for half a minute afterwards. None either while a member is down that shares its machine or NAT address, and its port, with another one: a member is also sought at the IP address that its calls came from. Otherwise, and for the others: correct the address, which belongs to another cluster or member.",
  },
  "peer.refuses": {
    level: "warn",
    text: "refused by member {peer}: {reason} ({detail})",
    fields: { peer: "the refusing member", reason: "as for `peer.refused`", detail: "further explanation" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peer", "reason"] },
    meaning: "Another member refused a stream of this replica, and logged `peer.refused`.",
    action: "As for `peer.refused`, for this replica.",
  },
  "peer.queue.full": {
    level: "warn",
    text: "the queue to member {peer} is full: messages are dropped",
    fields: { peer: "the slow member", stream: "control or bulk" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peer", "stream"] },
    meaning:
      "The member or the network is slower than the messages to it. The consensus core sends them again.",
    action: "Check that member's processor and disk, and the network.",
  },
  "peer.moved": {
    level: "info",
    text: "member {peer} is now at {peerUrl}, for clients at {clientUrl}, with the name {peerName}",
    fields: {
      peer: "the member that moved",
      peerName: "its name from now on",
      peerUrl: "its address for members",
      clientUrl: "its address for clients",
    },
    meaning:
      "The member restarted with another address, and this leader has updated its addresses and its name in the configuration.",
    action: NOTHING_TO_DO,
  },
  "peer.plain": {
    level: "warn",
    text: "the connection to {peerUrl} is not encrypted: {why}",
    fields: { peerUrl: "the address of the other member", why: "why a connection with TLS failed" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["peerUrl", "why"] },
    meaning:
      "With `--peer-tls optional`, a member is connected without TLS if it doesn't speak TLS, or if one of the two members does not accept the certificate of the other. A member that is down is also sought at the IP address that its calls came from. If another replica answers there, as behind NAT, the line names that address and its certificate, and needs no action.",
    action:
      "None while TLS is introduced. Otherwise give that member its certificate, or correct it, before you set `--peer-tls required`.",
  },
  "peer.call.refused": {
    level: "warn",
    text: "{method} was refused: the caller has no certificate of an administrator",
    fields: { method: "the method of the peer port" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["method"] },
    meaning: "With `--peer-tls required`, only an administrator may change the members or reset one.",
    action: "Make a certificate by `rstore certificates --admin NAME`, and give it to the caller.",
  },
  "peer.access": {
    level: "info",
    text: "a caller on the port for members asks for {action}: {subject}",
    fields: {
      action: "the change of users, roles or access control",
      subject: "the user, role or issuer that it changes",
    },
    meaning:
      "Such a call needs no user, and the audit log does not have it. The operator makes these calls, too.",
    action: "If nobody expected it, check who can reach that port, and set `--peer-tls required`.",
  },
  "peer.address.invalid": {
    level: "error",
    text: "the peer URL of member {peer} cannot be used: {peerUrl}",
    fields: { peer: "the member with this address", peerUrl: "the address in the configuration" },
    meaning: "The address is not of the form http://host:port, so the member cannot be reached.",
    action:
      "Replace the member by a replica with a valid URL: `rstore member add --peer-url URL --replace MEMBER`.",
  },
  "peer.accept.failed": {
    level: "warn",
    text: "a connection to the peer port was not accepted: {reason}",
    fields: { reason: "the error of the system" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: [] },
    meaning: "The system refused the connection, usually because too many files are open.",
    action: "Check the limit of open files.",
  },
  "peer.forward.failed": {
    level: "debug",
    text: "a forwarded write failed: {reason}",
    fields: { code: "the error code", reason: "the reason" },
    meaning:
      "This replica did not carry out a write that a follower had forwarded. The follower decides whether to retry.",
    action: NOTHING_TO_DO,
  },
  "peer.snapshot.failed": {
    level: "warn",
    text: "sending a snapshot failed: {reason}",
    fields: { code: "the error code", reason: "the reason" },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["code"] },
    meaning:
      "A snapshot transfer ended early. The receiving member continues it at the same position. If the file is damaged or missing, a new snapshot is created.",
    action:
      "If it repeats, check the network between the members. If files are damaged, check the disk and memory of this host.",
  },
});
