import { RstoreError } from "../../errors.ts";
import type { KeyTarget, WatchEvent } from "../../types.ts";
import { ChildCommand, takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { type Encoding, jsonFromKey, jsonFromKeyValue, printable } from "../encoding.ts";
import { CliError, exitCodeFrom } from "../exit-codes.ts";
import { outageReporter } from "../outage-reporter.ts";
import { json } from "../output.ts";
import { TextSink } from "../text-sink.ts";

export interface WatchCommandOptions {
  readonly target: KeyTarget;
  readonly from: bigint | undefined;
  readonly current: boolean;
  readonly previous: boolean;
  /** The command to run for each event. Without it, events are printed. */
  readonly command: readonly string[] | undefined;
}

/** Prints every change, or runs a command for it, until a signal arrives. */
export async function watch(context: CommandContext, options: WatchCommandOptions): Promise<void> {
  const { from, current, previous, command } = options;
  const ending = new AbortController();
  const sink = new TextSink(context.io.stdout);
  let child: ChildCommand | undefined;
  const releaseSignals = takeSignals((signal) => {
    child?.pass(signal);
    if (signal !== "SIGUSR1" && signal !== "SIGUSR2") ending.abort();
  });
  const isLong = true;
  try {
    await context.withClient(
      async (client) => {
        // A watch waits for an unreachable cluster. At the start, wrong endpoints are more likely, so this call fails
        // early.
        await client.listMembers({ consistency: "serializable", signal: ending.signal });
        client.calls.outages = outageReporter(context);
        const given = { signal: ending.signal, current, previous };
        const events = client.watch(options.target, {
          ...given,
          ...(from !== undefined && { startRevision: from }),
        });
        if (command === undefined) {
          // In groups, so that a signal does not cut off a transaction that has arrived in one group.
          for await (const group of events.changes()) {
            for (const event of group.events) await sink.write(`${eventText(event, context)}\n`);
          }
          return;
        }
        for await (const event of events) {
          child = new ChildCommand(context.io, command, {
            env: eventEnvironment(event, context),
            input: context.options.output === "json" ? `${eventText(event, context)}\n` : event.value,
          });
          const code = await child.exitCode;
          child = undefined;
          if (code !== 0)
            context.progress(`rstore: ${command[0]} ended with code ${code}: ${nameOf(event, context)}`);
        }
      },
      { isLong },
    );
  } catch (error) {
    if (!ending.signal.aborted || !(error instanceof RstoreError)) throw withFirstRevision(error);
  } finally {
    releaseSignals();
  }
}

function nameOf({ type, key, revision }: WatchEvent, { options }: CommandContext): string {
  return `${type} of ${printable(key, options.encoding)} at revision ${revision}`;
}

function withFirstRevision(error: unknown): unknown {
  if (!(error instanceof RstoreError) || error.reason !== "compacted") return error;
  if (error.facts.subject === "cluster") return error;
  const first = error.facts.revision;
  const advice =
    first === undefined ? "" : `: the oldest available revision is ${first}, so use --from ${first}`;
  const message = `some changes were compacted before they were printed${advice}, or start with the present keys with --current`;
  return new CliError(exitCodeFrom(error), message, { cause: error });
}

function eventText(event: WatchEvent, { options: { output, encoding } }: CommandContext): string {
  const { type, revision, key, value, previous } = event;
  if (output === "json") return json(eventJson(event, encoding));
  const fields = [revision.toString(), type, printable(key, encoding)];
  if (type === "put") fields.push(printable(value, encoding));
  if (previous !== undefined) fields.push(`was ${printable(previous.value, encoding)}`);
  return fields.map(inOneLine).join("\t");
}

function eventJson(event: WatchEvent, encoding: Encoding): Record<string, unknown> {
  const { type, revision, key, keyValue, previous } = event;
  return {
    type,
    revision,
    ...(keyValue === undefined ? jsonFromKey(key, encoding) : jsonFromKeyValue(keyValue, encoding)),
    ...(previous !== undefined && { previous: jsonFromKeyValue(previous, encoding) }),
  };
}

function inOneLine(text: string): string {
  return text.replaceAll("\t", "\\t").replaceAll("\n", "\\n");
}

function eventEnvironment(
  { type, revision, key }: WatchEvent,
  context: CommandContext,
): Record<string, string> {
  const { encoding, endpoints } = context.options;
  // Environment variables can't contain the byte 0.
  const { key: text, keyEncoding = "" } = jsonFromKey(
    key,
    key.includes(0) && encoding === "utf8" ? "base64" : encoding,
  );
  return {
    RSTORE_ENDPOINTS: endpoints,
    RSTORE_EVENT_TYPE: type,
    RSTORE_EVENT_REVISION: revision.toString(),
    RSTORE_EVENT_KEY: String(text),
    RSTORE_EVENT_KEY_ENCODING: String(keyEncoding),
  };
}
