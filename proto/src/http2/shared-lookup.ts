import dns from "node:dns";
import type { LookupFunction } from "node:net";

type Callback = Parameters<LookupFunction>[2];

const UNANSWERED_MAX = 1000;

/** One question for each lookup that has not ended. */
const running: string[] = [];
const waiting = new Map<string, Callback[]>();
/** The questions whose last lookup got no answer from a name server, oldest first. */
const unanswered = new Set<string>();

/**
 * The option `lookup` for sockets: connections to one host share the lookup that is in progress.
 *
 * A lookup can't be canceled, takes ten seconds or more without an answer, and Node.js runs only two at a time by default.
 * With one for each attempt to connect, a single such name would delay all other names, and the end of the process.
 */
export const sharedLookup: LookupFunction = (host, options, callback) => {
  const question = JSON.stringify([host, options]);
  if (waiting.has(question)) waiting.get(question)!.push(callback);
  else waiting.set(question, [callback]);
  // After a lost packet, a second lookup is faster than the resolver's own retry.
  const mayRepeat = running.length === 1 && !unanswered.has(question);
  if (running.includes(question) && !mayRepeat) return;
  dns.lookup(host, options, (error, address, family) => {
    running.splice(running.indexOf(question), 1);
    unanswered.delete(question);
    if (error?.code === "EAI_AGAIN") unanswered.add(question);
    if (unanswered.size > UNANSWERED_MAX) unanswered.delete(unanswered.values().next().value!);
    const callbacks = waiting.get(question) ?? [];
    waiting.delete(question);
    for (const each of callbacks) each(error, address, family);
  });
  running.push(question);
};
