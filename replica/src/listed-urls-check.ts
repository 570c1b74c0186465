import { formatId } from "@rstore/proto/words/ids";
import type { Logger } from "./log.ts";
import type { Clock } from "./runtime/clock.ts";
import type { ReplicaApi } from "./runtime/replica-api.ts";
import { isOutdated } from "./runtime/whereabouts.ts";

const CHECK_EVERY_MS = 1000;
/** The leader needs `movedPeerMs` to record a member that has moved, and longer after an election. */
const LEADER_UPDATE_MS = 30_000;

interface ListedUrlsCheckParts {
  readonly api: Pick<ReplicaApi, "identity" | "readiness" | "listMembers">;
  readonly clock: Pick<Clock, "nowMs" | "after">;
  readonly log: Logger;
}

/**
 * Warns once after the start if the list of members keeps other URLs than `--client-advertise` and `--peer-advertise`. This
 * is only a log line and no problem in the status, because the list may name a proxy on purpose.
 */
export class ListedUrlsCheck {
  readonly #parts: ListedUrlsCheckParts;
  /** How long the ready member has waited for the leader to update its record. */
  #waitedMs = 0;
  #isStopped = false;
  #cancel: () => void = () => {};

  constructor(parts: ListedUrlsCheckParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#cancel = this.#parts.clock.after(CHECK_EVERY_MS, async () => {
      // A member that stops or fails refuses the read, and reports the cause itself.
      const isDone = await this.#check().catch(() => false);
      if (!isDone && !this.#isStopped) this.start();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  /** Resolves to false if it is too early to tell. */
  async #check(): Promise<boolean> {
    const { api, clock, log } = this.#parts;
    // A member that has not caught up may have an old list.
    if (api.readiness().length > 0) return false;
    const own = api.identity();
    const deadlineMs = clock.nowMs() + CHECK_EVERY_MS;
    const { members } = await api.listMembers({ consistency: "serializable", minRevision: 0n, deadlineMs });
    const listed = members.find(({ id }) => id === own.memberId);
    if (listed === undefined) return false;
    const hasClientUrl = isSameOrigin(listed.clientUrl, own.clientUrl);
    const hasPeerUrl = isSameOrigin(listed.peerUrl, own.peerUrl);
    if (hasClientUrl && hasPeerUrl) return true;
    // The update is not certain: the leader keeps the record while the old peer URL still leads to the member.
    const mayBeUpdated = members.length === 1 || isOutdated(listed, own);
    this.#waitedMs += CHECK_EVERY_MS;
    if (mayBeUpdated && this.#waitedMs < LEADER_UPDATE_MS) return false;
    if (!hasPeerUrl) {
      const command = `rstore move-leader ${formatId(own.memberId)}`;
      log.record("replica.peer.unlisted", { url: own.peerUrl, listedUrl: listed.peerUrl, command });
    }
    if (!hasClientUrl) {
      // Without the flag, the command would give a learner a vote.
      const learnerFlag = listed.kind === "learner" ? " --learner" : "";
      const command = `rstore member add --peer-url ${own.peerUrl} --client-url ${own.clientUrl}${learnerFlag}`;
      log.record("replica.url.unlisted", { url: own.clientUrl, listedUrl: listed.clientUrl, command });
    }
    return true;
  }
}

function isSameOrigin(one: string, other: string): boolean {
  return URL.parse(one)?.origin === URL.parse(other)?.origin;
}
