import type { KeyRange } from "@rstore/replica/internal/mvcc/types";
import { ReplicaError, type WatchStream } from "@rstore/replica/internal/runtime/replica-api";
import type { WatchOutput } from "@rstore/replica/internal/watch/watch-call";
import type { Life, Slot } from "../cluster/types.ts";
import { bytesOf, manyKeys, prefixRange, serviceKeys } from "./draw-operation.ts";
import { ServiceCaller, type ServiceParts } from "./service-caller.ts";
import { WatchCheck } from "./watch-check.ts";

/** If a member has not sent its changes within this time, it never will. */
const STARVED_MS = 2000;

/** A stream in the process that serves it. Each output is requested by a separate call and may be lost with it. */
interface OpenStream {
  readonly slot: Slot;
  readonly life: Life;
  readonly stream: WatchStream;
  next: Promise<WatchOutput | undefined> | undefined;
  /** The caller has given it up, so the checks describe another stream. A paused member learns this late. */
  isLeft?: true;
}

/** Watches several ranges in one call at any member, and continues at another member when the call ends. */
export class Watcher {
  readonly #parts: ServiceParts;
  readonly #caller: ServiceCaller;
  readonly #checks: readonly WatchCheck[];
  /** The mean pause between two outputs. It simulates a slow reader. */
  readonly #pauseMeanMs: number;
  isBusy = false;

  constructor(parts: ServiceParts) {
    const { random, watch, cluster } = parts;
    this.#parts = parts;
    this.#caller = new ServiceCaller(parts);
    this.#pauseMeanMs = random.pick([0, 0, 5, 300]);
    this.#checks = Array.from(
      { length: random.between(1, 3) },
      (_, id) =>
        new WatchCheck(
          { world: cluster.world, watch, target: { id, ...this.#drawTarget() } },
          random.chance(0.5) ? random.between(1, 150) : undefined,
        ),
    );
  }

  #drawTarget() {
    const { random } = this.#parts;
    return {
      range: this.#drawRange(),
      previous: random.chance(0.4),
      puts: !random.chance(0.15),
      deletes: !random.chance(0.15),
    };
  }

  #drawRange(): KeyRange {
    const { random } = this.#parts;
    const one = { start: bytesOf(`${serviceKeys}${random.between(0, 5)}`), end: undefined };
    const all = { start: new Uint8Array(0), end: new Uint8Array(0) };
    return random.pick([one, prefixRange(serviceKeys), prefixRange(manyKeys), prefixRange("k/"), all]);
  }

  async run(isOver: () => boolean): Promise<void> {
    const { random } = this.#parts;
    while (!isOver()) {
      const open = await this.#open();
      if (open !== undefined) await this.#follow(open, isOver);
      await this.#caller.sleep(1 + random.exponential(100));
    }
  }

  async #open(): Promise<OpenStream | undefined> {
    const targets = this.#checks.map((check) => check.resume());
    const progressIntervalMs = this.#parts.random.pick([100, 1000]);
    try {
      return await this.#caller.ask((replica, _, slot) => {
        const stream = replica.watch({ targets, progressIntervalMs });
        return { slot, life: slot.life!, stream, next: undefined };
      });
    } catch {
      return undefined;
    }
  }

  /** Runs until the stream breaks, every watch has ended, or the caller leaves it. */
  async #follow(open: OpenStream, isOver: () => boolean): Promise<void> {
    const { random, cluster } = this.#parts;
    while (!isOver() && !random.chance(0.01)) {
      const output = await this.#next(open);
      if (output === undefined) break;
      if (output === "nothing yet") continue;
      if (output.type === "progress") for (const check of this.#checks) check.progress(output.revision);
      else this.#checks[output.id]!.take(output);
      cluster.world.coverage.count(`watches.${output.type}`);
      if (this.#pauseMeanMs > 0) await this.#caller.sleep(random.exponential(this.#pauseMeanMs));
    }
    open.isLeft = true;
    open.life.enter(() => open.stream.close());
  }

  /** Undefined if the stream has ended for its caller. */
  async #next(open: OpenStream): Promise<WatchOutput | "nothing yet" | undefined> {
    const { slot, life } = open;
    try {
      return await this.#caller.askAt(slot, 2 * STARVED_MS, async () => {
        if (slot.life !== life) throw new Error("another process answers");
        if (open.next === undefined) {
          open.next = open.stream.next();
          // The stream may fail while nobody waits for it, such as when the member is removed.
          open.next.catch(() => {});
        }
        const { clock, replica } = slot;
        const late = new Promise<"nothing yet">((resolve) =>
          clock!.after(STARVED_MS, () => resolve("nothing yet")),
        );
        const revision = Number(replica!.answerState().revision);
        const output = await Promise.race([open.next, late]);
        if (open.isLeft) return undefined;
        if (output === "nothing yet") for (const check of this.#checks) check.starves(slot.name, revision);
        else open.next = undefined;
        return output;
      });
    } catch (error) {
      if (error instanceof TypeError)
        this.#parts.cluster.world.fail("replica-api", `a watch threw ${error.stack}`);
      if (error instanceof ReplicaError && error.reason === "internal")
        this.#parts.cluster.world.fail("replica-api", `a watch ended: ${error.message}`);
      return undefined;
    }
  }
}
