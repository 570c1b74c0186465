import { anySignal } from "../any-signal.ts";
import { textFrom } from "../bytes.ts";
import { nameField, storeField, taskField } from "../call-fields.ts";
import type { Keyspace } from "../keyspace.ts";
import { checkNames } from "../known-names.ts";
import { pause } from "../pause.ts";
import { stoppable } from "../stoppable.ts";
import type { KeyValue } from "../types.ts";
import { PrefixCache } from "./cache.ts";
import { isOfLine, linePrefix, type Turn, type TurnOptions, takeTurn } from "./line.ts";

/** The delay after a failure. */
const standAgainMs = 200;

export interface ElectionOptions extends TurnOptions {
  /** The data that other clients see while this candidate is leader, such as its address. */
  readonly value: string;
}

/**
 * Takes part in an election under a name, and runs the task whenever this client is the leader. It returns when the
 * task returns. If the leader is cut off for longer than `ttlMs`, another one takes over. Then `signal` of the old
 * leader's task is aborted, and after the task has ended, the client takes part again. The `signal` of the options
 * aborts that of the task. If the client does not lead at that moment, the call fails with the reason "canceled".
 * An error of the task while the client leads ends the call. A write can time out before `ttlMs` has passed.
 *
 *     await lead(client, "leaders/billing", async (leader) => {
 *       while (!leader.signal.aborted) await leader.put("billing/last-run", await runOnce()).catch(console.error);
 *     }, { value: "host-1:8080" });
 */
export async function lead<T>(
  store: Keyspace,
  name: string,
  task: (leader: Turn) => Promise<T> | T,
  given: ElectionOptions,
): Promise<T> {
  checkNames(given, "the options of lead");
  const { value, ...options } = given;
  const { signal } = options;
  taskField(task);
  for (;;) {
    let isDeposed = false;
    const run = async (turn: Turn) => {
      try {
        return await task(turn);
      } finally {
        // This must be read here, because the signal is also aborted after the turn has ended.
        isDeposed = turn.signal.aborted && signal?.aborted !== true;
      }
    };
    try {
      const result = await takeTurn(store, { name, value, retriesFromStart: true }, run, options);
      if (!isDeposed) return result;
    } catch (error) {
      // An error that the task throws after it lost its leadership is ignored.
      if (!isDeposed) throw error;
      await pause(standAgainMs, signal);
    }
  }
}

/**
 * Yields the `value` of the present leader, and again after each change. It is undefined while there is no leader.
 *
 *     for await (const leader of leaders(client, "leaders/billing")) console.log(leader ?? "nobody");
 */
export function leaders(
  store: Keyspace,
  name: string,
  options: { readonly signal?: AbortSignal } = {},
): AsyncGenerator<string | undefined, void, undefined> {
  const stopping = new AbortController();
  return stoppable(followLeaders(store, name, options, stopping.signal), stopping);
}

async function* followLeaders(
  store: Keyspace,
  name: string,
  options: { readonly signal?: AbortSignal },
  stopped: AbortSignal,
): AsyncGenerator<string | undefined, void, undefined> {
  storeField(store);
  nameField(name);
  checkNames(options, "the options of leaders");
  const ended = new AbortController();
  const signal = options.signal === undefined ? stopped : anySignal([options.signal, stopped, ended.signal]);
  let cache: PrefixCache | undefined;
  try {
    cache = await PrefixCache.open(store.prefix(linePrefix(name)), { signal });
    let told: string | undefined;
    for (;;) {
      const updated = cache.nextUpdate();
      let first: KeyValue | undefined;
      for (const one of cache.values()) {
        if (!isOfLine(textFrom(one.key), one.lease)) continue;
        if (first === undefined || one.createRevision < first.createRevision) first = one;
      }
      const value = first === undefined ? undefined : textFrom(first.value);
      // In another cluster, the key of another leader may have the same revision. etcd's Proclaim changes only the value.
      const turn = first === undefined ? "" : `${first.lease}/${first.createRevision}/${value}`;
      if (turn !== told) yield value;
      told = turn;
      await updated;
    }
  } finally {
    cache?.close();
    ended.abort();
  }
}
