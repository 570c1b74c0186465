import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Compare_CompareResult, RequestOpSchema } from "@rstore/proto/etcd/rpc";
import type { Call } from "./calls.ts";

/**
 * A difference that is intended. No generated call meets one, since the stores would differ from then on. The examples show
 * that each still exists.
 */
export interface KnownDifference {
  readonly call: string;
  readonly etcd: string;
  readonly rstore: string;
  readonly reason: string;
  /** The last call is answered differently. None: that depends on the time that calls take, on JSON, on users, on locks, or on several members. */
  readonly example?: readonly Call[];
}

const a = Buffer.from("a");
const putA: MessageInitShape<typeof RequestOpSchema> = {
  request: { case: "requestPut", value: { key: a } },
};

const deleteA: MessageInitShape<typeof RequestOpSchema> = {
  request: { case: "requestDeleteRange", value: { key: a } },
};

export const knownDifferences: readonly KnownDifference[] = [
  {
    call: "Watch, LeaseKeepAlive as JSON: several requests in one body",
    etcd: "answers all of them",
    rstore: "`InvalidArgument`",
    reason:
      "No program is known that sends them. Each watch and renewal may have a call of its own. Instead of a `progress_request`, set `progress_notify`.",
  },
  {
    call: 'JSON: text after the request, a body of only spaces, or an integer as `"1.0"`',
    etcd: "accepts them",
    rstore: "`InvalidArgument`",
    reason: "After a misplaced brace, the ignored text could be a part of the request, such as its lease.",
  },
  {
    call: "JSON over a WebSocket, such as `ws://…/v3/watch`",
    etcd: "serves it",
    rstore: "status 405",
    reason: "rstore has no WebSockets. `POST /v3/watch` streams the same responses.",
  },
  {
    call: "JSON: a request with more than about 1.1 MiB of keys and values",
    etcd: "accepts up to 1.5 MiB",
    rstore: "`request is too large`",
    reason: "`--request-max-bytes` limits the body, and base64 is a third longer than its bytes.",
  },
  {
    call: "JSON: the header `Grpc-Timeout`",
    etcd: "ends the call after this time",
    rstore: "ignores it",
    reason:
      "A caller can disconnect instead, as `curl --max-time` does. A waiting Lock then leaves its queue.",
  },
  {
    call: "JSON: a call from a web page of another origin",
    etcd: "permits all origins by default",
    rstore: "permits only those of `--allowed-origins`",
    reason: "Otherwise any page in a user's browser could read and write the store.",
  },
  {
    call: "Range with a sort, where more than 12 keys are read and several have the same version, revision or value",
    etcd: "these keys are in any order",
    rstore: "they are in the order of their keys",
    reason: "Go's sort does not keep the order of equal items.",
  },
  {
    call: "Watch from an earlier revision on: the response that it is created",
    etcd: "its header has the newest revision",
    rstore: "it has the revision before the start",
    reason:
      "Clients such as jetcd resume from there when the connection breaks, and would miss the events between.",
  },
  {
    call: "Watch without `fragment`: the events of one revision, plus 200 bytes for each, exceed 16 MiB. If four streams of a member have not read their large revisions for 10 s, the limit of the others is at most 256 MiB divided by the number of open streams, or 1 MiB if that is more",
    etcd: "sends them in one response",
    rstore:
      "sends several responses. All but the last have `fragment`, and the previous revision in their header. Go's client joins them, and gets the revision itself in each header",
    reason:
      "A response is one message in memory, and one revision may delete any number of keys. A client that resumes after the last header misses no event.",
  },
  {
    call: "Watch by gRPC: the caller has ended its requests, and the stream has no watch left",
    etcd: "keeps the stream open",
    rstore:
      "ends it with `watch canceled`. The code is `Canceled`, or `Unavailable` after `invalid auth token`, so that jetcd watches again. A caller that repeats the token for several seconds gets `Canceled`",
    reason: "jetcd leaves such a stream behind for each watch that ends, and streams have a limit.",
  },
  {
    call: "Range, Txn: a list whose keys and values, plus 200 bytes for each key, exceed 256 MiB, or that needs more than half of the replica's memory",
    etcd: "returns it",
    rstore: "`ResourceExhausted`",
    reason:
      "A response is one message in memory. Read in pages, or raise `--inflight-max-bytes` or the memory limit.",
  },
  {
    call: "Range, Txn: a list that takes more than 60 s to read. A call by JSON or without a deadline waits only 5 s behind five other waiting lists, or for the memory of other reads",
    etcd: "returns it",
    rstore: "`request timed out`. Go's client tries a Range up to 100 times before it returns this error",
    reason:
      "Four long lists are read at a time. Read in pages, give a call by gRPC a deadline, or raise `--request-max-timeout-ms` and `--request-timeout-ms`.",
  },
  {
    call: "More than 4,096 open calls on one connection, such as watches of jetcd, which has a call for each",
    etcd: "serves them",
    rstore: "the client holds back all further calls, also writes, until one ends",
    reason: "Calls take memory, which has a limit. Watch a prefix, or use several clients.",
  },
  {
    call: "Watch with `prev_kv` from the compacted revision on",
    etcd: "the events of that revision have no `prev_kv`",
    rstore: "they may have it",
    reason:
      "The value before is sent as long as it is there. Compacted history is removed in the background.",
  },
  {
    call: "Watch: a request for progress on a stream with a watch that ended because its start is compacted",
    etcd: "no answer until the caller cancels that watch too",
    rstore: "answers for the other watches",
    reason: "The watch that ended has nothing more to receive.",
  },
  {
    call: "Watch: more than 10,000 watches on one stream, on which Go's client puts all of a program",
    etcd: "creates them",
    rstore: "cancels those above `--watches-per-stream-max`, with the reason",
    reason: "Watches take memory, which has a limit. One watch of a prefix does the work of many.",
  },
  {
    call: "Watch: a request for progress while a watch of the stream is behind, or waits for its start",
    etcd: "no answer",
    rstore: "answers as soon as all watches have caught up",
    reason: "The caller learns the same, and need not ask again.",
  },
  {
    call: "Compact at revision 0 of a store that was never compacted",
    etcd: "succeeds once",
    rstore: "`required revision has been compacted`",
    reason: "There is nothing to compact. This is etcd's answer from the second time on.",
  },
  {
    call: "A request of more than 2 MiB",
    etcd: "`ResourceExhausted` in the words of its gRPC library",
    rstore: "`request is too large`",
    reason: "This is etcd's answer to requests between 1.5 and 2 MiB.",
    example: [{ method: "Put", request: { key: a, value: Buffer.alloc(2_200_000) } }],
  },
  {
    call: "Put, Txn: a key of more than 1,024 bytes",
    etcd: "stores it",
    rstore: "`InvalidArgument`",
    reason: "The store has a limit for keys. Reads and deletes take longer keys, and find nothing.",
    example: [{ method: "Put", request: { key: Buffer.alloc(1_025, "k") } }],
  },
  {
    call: "Txn: a comparison with an unknown `result` or `target`",
    etcd: "takes it for true, or compares 0 with 0",
    rstore: "`InvalidArgument`",
    reason: "A later version may know it, and mean something else by it.",
    example: [
      {
        method: "Txn",
        request: { compare: [{ key: a, result: 9 as Compare_CompareResult }], success: [putA] },
      },
    ],
  },
  {
    call: "Txn: puts a key, and deletes from a key to the end of the store (`range_end` is a zero byte)",
    etcd: "applies both, in their order",
    rstore: "`duplicate key given in txn request`",
    reason: "This is etcd's answer if the range has any other end. Its check takes the zero byte for a key.",
    example: [
      {
        method: "Txn",
        request: {
          success: [
            putA,
            { request: { case: "requestDeleteRange", value: { key: a, rangeEnd: Buffer.of(0) } } },
          ],
        },
      },
    ],
  },
  {
    call: "Txn: a nested transaction puts a key that a later nested one deletes",
    etcd: "applies both, in their order",
    rstore: "`duplicate key given in txn request`",
    reason: "This is etcd's answer if the two are in the other order, or in one list.",
    example: [
      {
        method: "Txn",
        request: {
          success: [
            { request: { case: "requestTxn", value: { success: [putA] } } },
            { request: { case: "requestTxn", value: { success: [deleteA] } } },
          ],
        },
      },
    ],
  },
  {
    call: "A write at a member that catches up, or whose disk hangs",
    etcd: "answers when the member has applied it, or times out",
    rstore:
      "waits about a second to apply it, and then answers. A change of keys has its revision in the header. Other headers, such as that of LeaseGrant, serializable reads and watches without a start revision can be older. Compact with `physical` fails, although the history is compacted",
    reason:
      "The leader has applied the write, and the member may need minutes. Watch from the revision after that of the write.",
  },
  {
    call: "Put, DeleteRange, Txn, Compact at a replica that was removed, is blank or fetches its data anew",
    etcd: "a removed member ends",
    rstore: "`there is no connection available`; Range says why",
    reason: "Only after this text does Go's client repeat a write on another member.",
  },
  {
    call: "A call of Patroni at such a replica, except MemberList",
    etcd: "a removed member ends",
    rstore: "the response ends one byte early, and Patroni logs `IncompleteRead`",
    reason: "Patroni 3.0 goes to another member only if a connection breaks.",
  },
  {
    call: "A Put of a standby of Patroni at a member that catches up, or whose disk hangs",
    etcd: "times out",
    rstore:
      "is applied, but the response ends one byte early unless the member has applied it within about a second. Patroni logs `IncompleteRead`",
    reason:
      "Patroni then goes to another member. Its watch at the lagging member is late, so the standby would not take over.",
  },
  {
    call: "Authenticate at such a replica, or at a member without a leader",
    etcd: "a member without a leader: `request timed out`",
    rstore:
      "`there is no connection available`, but a member without a leader accepts the passwords that it knows",
    reason: "Go's client then logs in at another member.",
  },
  {
    call: "A call with a token that is in use for more than a day",
    etcd: "succeeds with the default `--auth-token simple`: a token ends 5 minutes after its last use",
    rstore: "`invalid auth token`: a token ends a day after the login",
    reason: "A token is signed with its end, so every member accepts it without a record of its use.",
  },
  {
    call: "Watch at a member that has no leader, is not ready or does not catch up within 3 s, by a caller whose user or right it does not know",
    etcd: "cancels the watch",
    rstore: "fails the stream with `Unavailable`",
    reason: "Other members may know both. Clients retry a stream, but not a cancelled watch.",
  },
  {
    call: "An open watch whose caller loses the right to its keys, also because access control is switched on",
    etcd: "still gets events",
    rstore:
      "its stream fails with `Unavailable` instead of sending the next response. When the client watches again, this watch is cancelled",
    reason: "A caller must not read keys after its right was revoked.",
  },
  {
    call: "Lock, Campaign: the lease ends while the caller waits",
    etcd: "Lock: `mutex: session is expired`; Campaign succeeds",
    rstore: "`requested lease not found`",
    reason: "The key of the caller is gone, so it would lead beside another one.",
  },
  {
    call: "Lock, Campaign: a call is repeated with the same lease, and the first one is cancelled later",
    etcd: "deletes the key, also if the second call has the lock",
    rstore: "keeps the key, which each call puts again",
    reason: "A member that hung notices late that its caller has gone to another member.",
  },
  {
    call: "Lock, Unlock, Campaign, Proclaim, Resign: errors of keys, leases and rights",
    etcd: "have the code `Unknown`",
    rstore: "have the codes that they have in other calls",
    reason: "The texts are the same.",
  },
  {
    call: "LeaseLeases at a member without a leader",
    etcd: "lists the leases that the member knows",
    rstore:
      "waits until the deadline of the call, or fails with `request timed out` if it has none. With only this endpoint, `etcdctl lease list` retries for 8 minutes",
    reason: "The list could have leases that have ended, and lack new ones.",
  },
  {
    call: "LeaseKeepAlive, Lock, Campaign, Observe with `WithRequireLeader`, at a member without a leader",
    etcd: "refuses a new call at once",
    rstore:
      "the call fails after `--request-timeout-ms`. A stream of renewals ends, or is refused, when the member has had no leader for three election timeouts",
    reason: "An election usually ends sooner, and the caller then keeps its session.",
  },
  {
    call: "Authenticate with `WithRequireLeader`, at a member without a leader",
    etcd: "`no leader`",
    rstore: "`no leader` only when the member has had none for three election timeouts",
    reason: "Go's client logs in whenever a watch connects again, and ends the watch if the login fails.",
  },
  {
    call: "A read or write with `WithRequireLeader`, at a member that has just started and knows no leader",
    etcd: "answers no call until it has a leader",
    rstore:
      "a read gets `no leader`, and Go's client retries it. A write of keys or leases, or a transaction with more than serializable reads, is handled as without that option. Three election timeouts after the start, these get `no leader`, too",
    reason: "A replica answers at once, so that it can report why it has no leader.",
  },
  {
    call: "Proclaim without the lease of the leader",
    etcd: "attaches the key to a new lease of 60 s",
    rstore: "the key keeps its lease",
    reason: "Nobody would renew the new lease.",
  },
  {
    call: "LeaseKeepAlive, LeaseLeases: a user without rights to the keys of a lease",
    etcd: "`permission denied`",
    rstore: "renews and lists the lease. A renewal needs no user at all",
    reason: "Neither call shows a key. Revoking the lease and listing its keys need the rights.",
  },
  {
    call: "RoleGrantPermission for a range that the role has already, beside another range with the same first key",
    etcd: "may keep the old right beside the new one",
    rstore: "replaces the old right",
    reason:
      "This is what etcd does for other ranges. Otherwise a grant of `read` would leave the right to write.",
  },
  {
    call: "RoleGrantPermission with an unknown `permType`",
    etcd: "succeeds, and permits nothing",
    rstore: "`invalid auth management`",
    reason: "The caller learns that the role has not got a right.",
  },
  {
    call: "AuthStatus: `authRevision` after AuthEnable, or after UserGrantRole for a role that the user has",
    etcd: "stays the same",
    rstore: "rises by one",
    reason: "Programs need the number only to sign etcd's tokens themselves, which rstore does not accept.",
  },
  {
    call: "Status, MemberList, Alarm, LeaseGrant by gRPC with access control: a client certificate without a common name, and no login",
    etcd: "answers them. Calls for keys get `permission denied`, which `etcdctl endpoint health` takes for healthy",
    rstore: "`user name is empty`, also for keys",
    reason: "Such a certificate identifies nobody. By JSON, etcd refuses MemberList, too.",
  },
  {
    call: "UserChangePassword for a user without a password",
    etcd: "succeeds, but the user still can't log in",
    rstore: "the user logs in with the new password",
    reason: "A user has a password exactly if one was set.",
  },
  {
    call: "UserAdd, UserChangePassword: an empty `password`",
    etcd: "the user logs in with the empty password. UserChangePassword takes a `hashedPassword` instead",
    rstore: "the user has no password, and can't log in with one",
    reason: "An empty password protects nothing, and rstore hashes passwords in another way.",
  },
  {
    call: "Txn: a range at a negative revision",
    etcd: "`required revision has been compacted`",
    rstore: "reads the newest revision",
    reason: "This is etcd's answer outside of transactions.",
    example: [
      {
        method: "Txn",
        request: { success: [{ request: { case: "requestRange", value: { key: a, revision: -2n } } }] },
      },
    ],
  },
];
