import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  BackupService,
  type ReadBackupRequestSchema,
  type ReadBackupResponse,
} from "@rstore/proto/rstore/v1/backup";
import type { ResponseHeader } from "@rstore/proto/rstore/v1/kv";
import { DAMAGED_STORE } from "@rstore/proto/words/damaged-store";
import { type AttemptError, attemptErrorFrom } from "./attempt-error.ts";
import type { Calls } from "./calls.ts";
import type { Endpoint, Endpoints } from "./endpoints.ts";
import { streamMessages } from "./message-stream.ts";
import { canceled, pause } from "./pause.ts";
import { finalError, lagging } from "./resume.ts";
import { backoffMs, passes } from "./retry.ts";

const FIRST_BREAK_PAUSE_MS = 10;

export type BackupPart = ReadBackupResponse["part"];

interface ReadBackupOptions {
  /** How long the first answer may take. Each endpoint is asked at least once, even if that takes longer. */
  readonly timeoutMs: number;
  /** How long no replica may answer after that. */
  readonly patienceMs: number;
  readonly signal: AbortSignal;
  /** Called when a backup breaks off halfway, before it is retried. It may throw to end the retries. */
  readonly onBreak?: (url: string, error: AttemptError, waitMs: number) => void;
}

interface Failure {
  readonly error: AttemptError;
  readonly weight: number;
}

/**
 * Reads the data of a backup from a follower if there is one. If the replica fails, another one answers from the start:
 * a second `begin` replaces all parts before it. It does not rest, since replicas may go on failing.
 */
export async function* readBackup(
  calls: Calls,
  request: MessageInitShape<typeof ReadBackupRequestSchema>,
  { timeoutMs, patienceMs, signal, onBreak }: ReadBackupOptions,
): AsyncGenerator<BackupPart, void, undefined> {
  const { endpoints, closed } = calls;
  const ending = AbortSignal.any([signal, closed]);
  let untilMs = performance.now() + timeoutMs;
  /** Before the first answer nobody knows who leads. Reading from the leader would cost the writers most. */
  let maySwitch = endpoints.leaderUrl === undefined && endpoints.urls.length > 1;
  let withoutRests = false;
  let breaks = 0;
  /** The error since the last part that explains most. */
  let failure: Failure | undefined;
  const damagedUrls = new Set<string>();
  /** The endpoints that have failed since the last part. */
  const failedUrls = new Set<string>();
  /** Whether to ask every replica, including the leader. Set after the timeout, or when another replica may not refuse. */
  let isAskingAll = false;
  for (let attempts = 1; ; attempts++) {
    if (ending.aborted) throw canceled(ending);
    const nowMs = performance.now();
    let endpoint = failure === undefined ? givenEndpoint(endpoints, nowMs) : endpoints.follower(nowMs);
    if (isAskingAll && failedUrls.has(endpoint.url)) endpoint = unasked(endpoints, failedUrls) ?? endpoint;
    const left = new AbortController();
    let isSwitching = false;
    try {
      const { readBackup: method } = BackupService.method;
      const asked = { ...request, withoutRests };
      const ended = AbortSignal.any([ending, left.signal]);
      const messages = streamMessages(endpoint, method, asked, ended, endpoints.areSeveral);
      for await (const { part } of messages) {
        endpoints.succeeded(endpoint);
        calls.heard();
        if (part.case === "begin") {
          endpoints.observe(part.value.header);
          isSwitching = maySwitch && isLeader(part.value.header);
          maySwitch = false;
          if (isSwitching) break;
        }
        attempts = 0;
        failure = undefined;
        failedUrls.clear();
        // If this replica fails.
        withoutRests = true;
        yield part;
      }
      if (!isSwitching) return;
    } catch (thrown) {
      if (ending.aborted) throw canceled(ending);
      const error = attemptErrorFrom(thrown);
      // Another replica may be newer, or may have kept more history.
      const isOthers = error.reason === "unimplemented" || error.reason === "compacted";
      isAskingAll ||= isOthers;
      failedUrls.add(endpoint.url);
      const isLast = attempts > 0 && unasked(endpoints, failedUrls) === undefined;
      if (isOthers ? isLast : !passes(error)) throw finalError(error);
      const isDamaged = error.facts.subject === DAMAGED_STORE;
      if (isDamaged) {
        damagedUrls.add(endpoint.url);
        await calls.discoverIfAlone(ending);
        if (endpoints.urls.every((url) => damagedUrls.has(url))) throw finalError(error);
      }
      let afterMs = backoffMs(attempts, Math.random());
      if (attempts === 0) {
        // The remaining URLs may name the damaged member, too, which is about to end.
        const waitMs = isDamaged ? timeoutMs : patienceMs;
        untilMs = performance.now() + waitMs;
        // A full member ends each backup after its first parts, until it has removed its compacted history.
        afterMs = Math.min(FIRST_BREAK_PAUSE_MS * 2 ** breaks++, waitMs / 10);
        onBreak?.(endpoint.url, error, waitMs);
      }
      endpoints.failed(endpoint, performance.now());
      const weight = weightOf(error, endpoint);
      if (failure === undefined || weight >= failure.weight) failure = { error, weight };
      if (performance.now() + afterMs > untilMs) {
        // A member with a stalled disk can take the whole timeout to refuse. So ask the other members before giving up.
        if (lagging.has(error.reason)) await calls.discoverIfAlone(ending);
        if (unasked(endpoints, failedUrls) === undefined) throw finalError(failure.error);
        isAskingAll = true;
      }
      await pause(afterMs, ending);
    } finally {
      left.abort();
    }
  }
}

/**
 * The endpoints of the user in turn, followers first. The URLs that members advertise may be out of reach, such as behind a
 * tunnel, and a serializable backup is to come from the member that the user chose.
 */
function givenEndpoint(endpoints: Endpoints, nowMs: number): Endpoint {
  let leader: Endpoint | undefined;
  for (let left = endpoints.urls.length; left > 0; left--) {
    const endpoint = endpoints.any(nowMs);
    if (!endpoint.configured) continue;
    if (endpoint.url !== endpoints.leaderUrl) return endpoint;
    leader = endpoint;
  }
  return leader ?? endpoints.follower(nowMs);
}

function unasked(endpoints: Endpoints, failedUrls: ReadonlySet<string>): Endpoint | undefined {
  const url = endpoints.urls.find((url) => !failedUrls.has(url));
  return url === undefined ? undefined : endpoints.at(url);
}

/** A missing majority or damage explains more than an endpoint that is down, and a given endpoint more than a learned one. */
function weightOf({ reason, facts }: AttemptError, { configured }: Endpoint): number {
  if (reason === "no-leader" || reason === "deadline-exceeded") return 3;
  return facts.subject === DAMAGED_STORE ? 2 : Number(configured);
}

function isLeader(header: ResponseHeader | undefined): boolean {
  return header !== undefined && header.leaderId !== 0n && header.leaderId === header.memberId;
}
