import { RstoreError } from "./errors.ts";

/** What replicas of all versions say about the outcome of one attempt. */
const outcomeTexts: readonly (readonly [RegExp, string])[] = [
  [/: the write may or may not have been applied; read before you repeat it/, ""],
  [/: an earlier attempt of this write may have been applied; read the key before you repeat it/, ""],
  [/; it was not applied|: the write was not applied; try again/, ""],
  [/this write was not applied, because/, "an attempt failed because"],
];

/** The message of an attempt, for a call whose outcome may differ from that of the attempt. */
export function withoutOutcome(message: string): string {
  return outcomeTexts.reduce((text, [pattern, rest]) => text.replace(pattern, rest), message);
}

/** The time of an attempt is a remainder that the user has not chosen, so its message names no time. */
export function noAnswerText(url: string, hasPart: boolean): string {
  return `no ${hasPart ? "complete answer" : "answer"} from ${url} in time`;
}

export function timeoutText(timeoutMs: number): string {
  return `before the timeout of ${Math.round(timeoutMs)} ms ended`;
}

/** Names the timeout of the call in the message of an attempt that timed out. */
export function withTimeoutText(message: string, timeoutMs: number): string {
  return message.replace(
    /(?<=^no ((complete )?answer from|connection to) .*) in time$/,
    ` ${timeoutText(timeoutMs)}`,
  );
}

/** For a call that got only a part of the user's time: `text` replaces the timeout that the error names. */
export function withWholeTime(error: RstoreError, text: string): RstoreError {
  const message = error.message.replace(/before the timeout of \d+ ms ended/, text);
  if (message === error.message) return error;
  const { reason, outcome, facts, cause } = error;
  return new RstoreError(reason, message, { outcome, facts, cause });
}
