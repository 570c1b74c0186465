import type { DescMethod } from "@bufbuild/protobuf";
import { Auth, Cluster, KV, Lease, Maintenance, Watch } from "@rstore/proto/etcd/rpc";
import { Election } from "@rstore/proto/etcd/v3election";
import { Lock } from "@rstore/proto/etcd/v3lock";

export const etcdServices = [KV, Watch, Lease, Cluster, Maintenance, Auth, Lock, Election];

const { memberAdd, memberRemove, memberUpdate, memberPromote } = Cluster.method;
const membersAnswer = "`Unimplemented`: the operator or `rstore member` changes members";

/** The answers of calls that differ from those of etcd. */
const answers = new Map<DescMethod, string>([
  [KV.method.range, "as in etcd, but see below for long lists"],
  [
    Watch.method.watch,
    "as in etcd, from the state of the answering member. `progress_notify` reports every 10 s (`--watch-progress-interval-ms`), whereas etcd's default is 10 minutes",
  ],
  [
    Lease.method.leaseGrant,
    "as in etcd, but a change of the leader does not restart the TTL. It adds up to 10 s and an election timeout",
  ],
  [
    Lease.method.leaseTimeToLive,
    "as in etcd, but the member that is asked estimates the time. Just after members were paused or restarted, it can be wrong by up to 10 s",
  ],
  [
    Cluster.method.memberList,
    "the members, with their [recorded client URLs](../guide/standalone.md#a-new-address-for-clients); for a caller with TLS, these begin with `https`",
  ],
  [memberAdd, membersAnswer],
  [memberRemove, membersAnswer],
  [memberUpdate, membersAnswer],
  [memberPromote, membersAnswer],
  [
    Maintenance.method.alarm,
    "`NOSPACE` while this member has no room; never the alarms of others. It ends with its cause and can't be set",
  ],
  [Maintenance.method.status, "version 3.6.14; the quota is `quotaBytes`"],
  [
    Maintenance.method.defragment,
    "frees nothing, since the store reuses its space. A full member first waits for the space of the last compaction",
  ],
  [Maintenance.method.hash, "equal on members with the same data; not etcd's number"],
  [Maintenance.method.hashKV, "equal on members at the same revisions; not etcd's number"],
  [
    Maintenance.method.snapshot,
    "a database of etcd 3.6 with the current keys and leases, which `etcdutl snapshot restore` accepts. A member sends at most two at once",
  ],
  [Maintenance.method.moveLeader, "`Unimplemented`: use `rstore move-leader`"],
  [Maintenance.method.downgrade, "`no inflight downgrade job`, or `invalid downgrade target version`"],
  [Auth.method.authenticate, "a token that every member accepts for a day, also after restarts"],
  [Lock.method.lock, "as in etcd, but see below for repeated calls and ended leases"],
  [Election.method.campaign, "as in etcd, but see below for repeated calls and ended leases"],
]);

export function answerOf(method: DescMethod): string {
  return answers.get(method) ?? "as in etcd";
}
