import { randomBytes } from "node:crypto";
import { type EventsV1Event, type KubernetesObject, V1MicroTime } from "@kubernetes/client-node";
import { shortened } from "@rstore/proto/words/shortened";
import type { KubeClient } from "./kube-client.ts";
import { isKubeError } from "./kube-error.ts";
import type { QueueClock } from "./work-queue.ts";

export interface EventRecorderOptions {
  readonly client: KubeClient;
  readonly clock: QueueClock;
  /** `rstore.dev/operator` */
  readonly controller: string;
  /** The pod's name. */
  readonly instance: string;
  /** An event could not be sent. */
  readonly failed: (reason: string, message: string) => void;
}

export interface EventText {
  readonly type: "Normal" | "Warning";
  /** CamelCase, documented. */
  readonly reason: string;
  /** CamelCase: what was done or tried. */
  readonly action: string;
  /** For people; cut at 1,024 bytes, which is the API's limit. */
  readonly note: string;
}

interface Sent {
  readonly name: string;
  count: number;
  atMs: number;
  /** When the count was last sent. */
  countSentMs: number;
}

/** Rate limit of one object: a burst of Events, then one per `refillMs`. */
interface Allowance {
  left: number;
  atMs: number;
}

const noteMaxBytes = 1024;
/** A repeated event within this time raises the count of the first one. */
const seriesMs = 10 * 60_000;
/** How often the count is sent. In between it is kept in memory. */
const countEveryMs = 30_000;
const burst = 25;
const refillMs = 20_000;
const rememberedMax = 500;

const kind = { apiVersion: "events.k8s.io/v1", kind: "Event" };

/**
 * Sends Events. Repeated ones are counted, and each object has a rate limit. Errors are only reported, since Events
 * are for people.
 */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  readonly #sent = new Map<string, Sent>();
  /** By UID of the object. */
  readonly #allowances = new Map<string, Allowance>();
  /** The time in the last Event's name, since the epoch. It grows with each Event. */
  #namedAtMs = 0;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  async record(object: KubernetesObject, event: EventText): Promise<void> {
    const { clock, failed } = this.#options;
    const note = fittingNote(event.note);
    const key = [object.metadata?.uid, event.type, event.reason, event.action, note].join("\n");
    const nowMs = clock.nowMs();
    const before = this.#sent.get(key);
    try {
      if (before !== undefined && nowMs - before.atMs < seriesMs) await this.#countUp(object, before, nowMs);
      else if (this.#isAllowed(object.metadata?.uid ?? "", nowMs))
        await this.#create(object, { ...event, note }, key);
    } catch (error) {
      failed(event.reason, (error as Error).message);
    }
  }

  async #create(object: KubernetesObject, event: EventText, key: string): Promise<void> {
    const { client, controller, instance, clock } = this.#options;
    const { name = "", namespace = "default", uid = "" } = object.metadata ?? {};
    const eventName = `${name.slice(0, 230)}.${this.#nextSuffix()}`;
    const nowMs = clock.nowMs();
    keep(this.#sent, key, { name: eventName, count: 1, atMs: nowMs, countSentMs: nowMs });
    await client.create<EventsV1Event>({
      ...kind,
      metadata: { name: eventName, namespace },
      ...event,
      eventTime: new V1MicroTime(),
      reportingController: controller,
      reportingInstance: instance,
      regarding: { apiVersion: object.apiVersion ?? "", kind: object.kind ?? "", name, namespace, uid },
    });
  }

  /**
   * Names must sort by time. `kubectl describe` sorts by `lastTimestamp`, which this API refuses to set, and so keeps
   * the order of the names. The random part separates the Events of two operators.
   */
  #nextSuffix(): string {
    this.#namedAtMs = Math.max(Date.now(), this.#namedAtMs + 1);
    return this.#namedAtMs.toString(16).padStart(12, "0") + randomBytes(4).toString("hex");
  }

  async #countUp(object: KubernetesObject, sent: Sent, nowMs: number): Promise<void> {
    sent.count += 1;
    sent.atMs = nowMs;
    if (nowMs - sent.countSentMs < countEveryMs) return;
    sent.countSentMs = nowMs;
    const ref = { ...kind, namespace: object.metadata?.namespace ?? "default", name: sent.name };
    const series = { count: sent.count, lastObservedTime: new Date().toISOString().replace("Z", "000Z") };
    try {
      await this.#options.client.mergePatch(ref, { series });
    } catch (error) {
      // Events are deleted by the API server after an hour.
      if (!isKubeError(error, "not-found")) throw error;
    }
  }

  #isAllowed(uid: string, nowMs: number): boolean {
    const before = this.#allowances.get(uid) ?? { left: burst, atMs: nowMs };
    const left = Math.min(burst, before.left + (nowMs - before.atMs) / refillMs);
    const isAllowed = left >= 1;
    keep(this.#allowances, uid, { left: isAllowed ? left - 1 : left, atMs: nowMs });
    return isAllowed;
  }
}

/** Sets an entry and drops the least recently used one above the limit. */
function keep<T>(map: Map<string, T>, key: string, value: T): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > rememberedMax) map.delete(map.keys().next().value!);
}

/** The API server counts bytes of UTF-8, and refuses an Event with a longer note. */
function fittingNote(note: string): string {
  if (Buffer.byteLength(note) <= noteMaxBytes) return note;
  const room = new Uint8Array(noteMaxBytes - Buffer.byteLength("…"));
  return shortened(note, new TextEncoder().encodeInto(note, room).read);
}
