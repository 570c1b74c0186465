import { clusterVersionOf, decodeMemberRecords } from "../apply/member-records.ts";
import { membersOf } from "../raft/confchange/configuration.ts";
import type { Configuration, IndexedConfiguration, MemberId } from "../raft/types.ts";
import type { PeerAddress } from "../transport/types.ts";
import type { RuntimeLimits } from "./limits.ts";
import type { PeerVersions } from "./peer-versions.ts";
import type { MemberRecord } from "./replica-api.ts";

/**
 * The addresses of the members of the configuration in force, and of members that have just left. The latter are kept
 * for a while, so that they learn about their removal.
 */
export class PeerDirectory {
  readonly #self: MemberId;
  readonly #setPeers: (peers: readonly PeerAddress[]) => void;
  readonly #limits: RuntimeLimits;
  /** Undefined for a member that sends no entries. */
  readonly #versions: Pick<PeerVersions, "below" | "unknown"> | undefined;
  /** Compared by identity, because another leader may replace an uncommitted configuration at the same index. */
  #followed: IndexedConfiguration | undefined;
  #records: readonly MemberRecord[] = [];
  #leavers: readonly MemberId[] = [];
  #leaversUntilMs: number | undefined;
  /** Callers that are in no known configuration. A joining member must be able to answer them. */
  readonly #callers = new Map<MemberId, string>();

  constructor(
    self: MemberId,
    setPeers: (peers: readonly PeerAddress[]) => void,
    limits: RuntimeLimits,
    versions?: Pick<PeerVersions, "below" | "unknown">,
  ) {
    this.#versions = versions;
    this.#limits = limits;
    this.#self = self;
    this.#setPeers = setPeers;
  }

  get records(): readonly MemberRecord[] {
    return this.#records;
  }

  record(id: MemberId): MemberRecord | undefined {
    return this.#records.find((record) => record.id === id);
  }

  isDialled(id: MemberId): boolean {
    return this.#callers.has(id) || this.record(id) !== undefined;
  }

  /** Called when a peer was admitted. */
  called({ memberId, peerUrl }: PeerAddress): void {
    if (peerUrl === "" || this.record(memberId) !== undefined || this.#callers.get(memberId) === peerUrl)
      return;
    if (this.#callers.size >= this.#limits.callersMax) this.#callers.clear();
    this.#callers.set(memberId, peerUrl);
    this.#connect();
  }

  /** Drops a caller that cannot become a member. */
  forget(id: MemberId): void {
    if (this.#callers.delete(id)) this.#connect();
  }

  /**
   * A peer may have restarted with an older rstore before this member knew of the new cluster version. Its streams are
   * closed, so that its version is checked again before it is sent the entry that raised the version. If this process
   * is the older one, it ends.
   */
  #reconnectOlder({ context }: Configuration): void {
    const unknown = this.#versions?.unknown(clusterVersionOf(context));
    if (unknown !== undefined) throw unknown;
    const older = this.#versions?.below(clusterVersionOf(context));
    if (older !== undefined && older.size > 0) this.#connect(older);
  }

  /**
   * Call often. Acts only if the configuration changed, in which case it returns true, or if the time of leavers has
   * passed. Throws a FatalError if the configuration has a newer cluster version than this process supports.
   */
  follow(inForce: IndexedConfiguration, nowMs: number): boolean {
    const changed = inForce !== this.#followed;
    if (changed) {
      this.#followed = inForce;
      const { configuration } = inForce;
      this.#records = decodeMemberRecords(configuration.context);
      const staying = membersOf(configuration);
      this.#leavers = this.#records.map(({ id }) => id).filter((id) => !staying.includes(id));
      this.#leaversUntilMs = this.#leavers.length > 0 ? nowMs + this.#limits.leaverMaxMs : undefined;
      this.#reconnectOlder(configuration);
      this.#connect();
    } else if (this.#leaversUntilMs !== undefined && nowMs >= this.#leaversUntilMs) {
      this.#records = this.#records.filter(({ id }) => !this.#leavers.includes(id));
      this.#leaversUntilMs = undefined;
      this.#connect();
    }
    return changed;
  }

  #connect(without: ReadonlySet<MemberId> = new Set()): void {
    for (const { id } of this.#records) this.#callers.delete(id);
    const urls = new Map(this.#callers);
    for (const { id, peerUrl } of this.#records) if (id !== this.#self) urls.set(id, peerUrl);
    for (const id of without) urls.delete(id);
    const isRemoved = (id: MemberId): boolean => this.#leavers.includes(id);
    this.#setPeers(
      [...urls].map(([memberId, peerUrl]) => ({ memberId, peerUrl, isRemoved: isRemoved(memberId) })),
    );
  }
}
