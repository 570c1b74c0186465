import dns from "node:dns";
import type { LookupFunction } from "node:net";

type Callback = Parameters<LookupFunction>[2];

const UNANSWERED_MAX = 1000;

/** The questions of the lookups in progress. A question is a host name together with the options of its lookup. */
const running: string[] = [];
const waiting = new Map<string, Callback[]>();
/** The questions whose last lookup got no answer from a name server, oldest first. */
const unanswered = new Set<string>();

/**
 * The option `lookup` for sockets: connections to one host share the lookup that is in progress.
 *
 * A DNS lookup can't be canceled, and takes ten seconds or more if the name server does not answer. Node.js runs only two
 * at a time by default. If each attempt to connect started its own lookup, one unanswered name would fill the queue. Other
 * names would then have to wait, and so would the exit of the process.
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
