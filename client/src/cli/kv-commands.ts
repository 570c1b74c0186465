import { shortened } from "@rstore/proto/words/shortened";
import { type Command, Option } from "commander";
import { textFrom } from "../bytes.ts";
import type { Client } from "../client.ts";
import { RstoreError } from "../errors.ts";
import type { KeySelection, KeyValue, PutResult } from "../types.ts";
import { countFrom, example, leaseFrom, revisionFrom } from "./arguments.ts";
import { type CliIo, CommandContext, readInput } from "./context.ts";
import { addDelete } from "./delete-command.ts";
import {
  decodeArgument,
  type Encoding,
  jsonFromKey,
  jsonFromKeyValue,
  printable,
  withEncoding,
} from "./encoding.ts";
import { CliError, exitCodes } from "./exit-codes.ts";
import { json, table } from "./output.ts";
import { plainGet } from "./plain-get.ts";
import { execInputAdvice } from "./standard-input.ts";
import { TextSink } from "./text-sink.ts";

function withReadOptions(command: Command): Command {
  return command
    .option("--revision <n>", "read the state at this revision", revisionFrom)
    .option("--serializable", "read the state of the member that answers, which may be stale")
    .option("--min-revision <n>", "wait until the member has reached this revision", revisionFrom);
}

interface ReadFlags {
  readonly revision?: bigint;
  readonly serializable?: boolean;
  readonly minRevision?: bigint;
}

function readOptions({ revision, serializable, minRevision }: ReadFlags) {
  return {
    consistency: serializable === true ? ("serializable" as const) : ("linearizable" as const),
    ...(revision !== undefined && { revision }),
    ...(minRevision !== undefined && { minRevision }),
  };
}

export function addKvCommands(program: Command, io: CliIo): void {
  addPut(program, io);
  addGet(program, io);
  addRange(program, io);
  addDelete(program, io);
  program
    .command("compact")
    .description("delete the history before a revision; the newest value of each key stays")
    .argument("<revision>", "at most the current revision", revisionFrom)
    .addHelpText("after", example("rstore compact 1200"))
    .action(async (revision: bigint, _options, command: Command) => {
      const context = new CommandContext(io, command);
      await context.withClient((client) => client.compact(revision));
      await context.print({ compactedRevision: revision }, () => `compacted up to revision ${revision}`);
    });
}

interface PutFlags {
  readonly ifRevision?: bigint;
  readonly ifAbsent?: boolean;
  readonly previous?: boolean;
  readonly lease?: bigint;
  readonly keepValue?: boolean;
  readonly keepLease?: boolean;
}

function addPut(program: Command, io: CliIo): void {
  withEncoding(program.command("put"))
    .description("set the value of a key")
    .argument("<key>")
    .argument(
      "[value]",
      "read from standard input, byte for byte, if it is `-`, or if it is missing and standard input is a pipe",
    )
    .option("--if-revision <n>", "only if the key's mod revision is this (compare-and-set)", revisionFrom)
    .addOption(new Option("--if-absent", "only if the key does not exist").conflicts("ifRevision"))
    .option("--previous", "also print the previous value")
    .addOption(new Option("--lease <id>", "delete the key when this lease ends").argParser(leaseFrom))
    .addOption(new Option("--keep-lease", "keep the key's present lease").conflicts("lease"))
    .option("--keep-value", "keep the key's value and change only its lease; needs no value")
    .addHelpText(
      "after",
      `
Without --lease or --keep-lease, the key loses its lease.
${example("rstore put greeting hello", "rstore put report - < report.pdf", "rstore put worker/7 ready --lease 4d2")}`,
    )
    .action(async (keyText: string, valueText: string | undefined, flags: PutFlags, command: Command) => {
      const context = new CommandContext(io, command);
      const { encoding } = context.options;
      const key = decodeArgument(keyText, encoding);
      if (flags.keepValue === true && valueText !== undefined) {
        throw new CliError(exitCodes.usage, "--keep-value takes no value");
      }
      const value = flags.keepValue === true ? undefined : await readValue(context, valueText);
      const { revision, previous } = await context.withClient((client) => put(client, key, value, flags));
      await context.print(
        {
          ...jsonFromKey(key, encoding),
          revision,
          ...(flags.previous === true && {
            previous: previous === undefined ? null : jsonFromKeyValue(previous, encoding),
          }),
        },
        () =>
          previous === undefined
            ? `OK, revision ${revision}`
            : `OK, revision ${revision}, was ${printable(previous.value, encoding)}`,
      );
    });
}

const keyExists = "the key exists already";

/** Keeping the value or the lease is possible only in a transaction. */
async function put(
  client: Client,
  key: Uint8Array,
  value: Uint8Array | undefined,
  { ifAbsent, ifRevision, previous = false, lease, keepLease }: PutFlags,
): Promise<Pick<PutResult, "revision" | "previous">> {
  const expected = ifAbsent === true ? 0n : ifRevision;
  const withLease = { previous, ...(lease !== undefined && { lease }) };
  if (value !== undefined && keepLease !== true) {
    const options = { ...withLease, ...(expected !== undefined && { expectedModRevision: expected }) };
    return client.put(key, value, options).catch((error: unknown) => {
      const exists = ifAbsent === true && error instanceof RstoreError && error.reason === "compare-failed";
      throw exists
        ? new CliError(exitCodes.notApplied, `${keyExists}; nothing was changed`, { cause: error })
        : error;
    });
  }
  const kept = value === undefined ? { keepValue: true } : { value };
  const { succeeded, revision, results } = await client.txn({
    compares: expected === undefined ? [] : [{ key, modRevision: expected }],
    success: [{ type: "put", key, ...kept, ...withLease, ...(keepLease === true && { keepLease }) }],
  });
  if (succeeded) return { revision, previous: results[0].previous };
  const why = ifAbsent === true ? keyExists : `the key's mod revision is not ${expected}`;
  throw new CliError(exitCodes.notApplied, `${why}; nothing was changed`);
}

async function readValue(context: CommandContext, text: string | undefined): Promise<Uint8Array> {
  const { io, options } = context;
  if (text === "-") return readInput(io);
  if (text !== undefined) return decodeArgument(text, options.encoding);
  if (io.stdin.isTTY === true) {
    const advice = 'as an argument ("" for an empty one), or on standard input: rstore put KEY < file';
    throw new CliError(exitCodes.usage, `give a value, ${advice}`);
  }
  const value = await readInput(io);
  // An empty variable in a script leads here by mistake. It is no error, because scripts for 0.1.0 pipe empty files.
  if (value.length === 0)
    context.progress(
      `the value is empty, because standard input is: give "" or - if you mean that. ${execInputAdvice}`,
    );
  return value;
}

function addGet(program: Command, io: CliIo): void {
  withReadOptions(withEncoding(program.command("get")))
    .description("print the value of a key; without changes if standard output is not a terminal")
    .argument("<key>")
    .addHelpText("after", example("rstore get greeting", "rstore get report > report.pdf"))
    .action(async (keyText: string, flags: ReadFlags, command: Command) => {
      const context = new CommandContext(io, command);
      const { encoding, output } = context.options;
      const key = decodeArgument(keyText, encoding);
      const read = readOptions(flags);
      const plain = { ...read, timeoutMs: context.options.timeout };
      const { keyValue } =
        ((await context.auth()) === undefined
          ? await plainGet(context.endpoints[0], key, plain)
          : undefined) ?? (await context.withClient((client) => client.get(key, read)));
      if (keyValue === undefined) {
        if (output === "json") await context.print(null, () => "");
        throw new CliError(exitCodes.keyNotFound, `no key ${printable(key, encoding)}`);
      }
      if (output === "json") await context.print(jsonFromKeyValue(keyValue, encoding), () => "");
      else printValue(io, keyValue, encoding);
    });
}

function printValue(io: CliIo, keyValue: KeyValue, encoding: Encoding): void {
  if (encoding !== "utf8") io.stdout.write(`${printable(keyValue.value, encoding)}\n`);
  else if (io.stdout.isTTY === true) io.stdout.write(`${printable(keyValue.value, encoding)}\n`);
  else io.stdout.write(keyValue.value);
}

interface RangeFlags extends ReadFlags {
  readonly prefix?: string;
  readonly limit?: number;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  readonly count?: boolean;
}

function addRange(program: Command, io: CliIo): void {
  withReadOptions(withEncoding(program.command("range")))
    .description("list keys in order: all keys, keys with a prefix, or keys from one key up to another")
    .argument("[first]", "the first key")
    .argument("[end]", "the key after the last one")
    .option("--prefix <prefix>", "keys that begin with this")
    .option("--limit <n>", "at most this many keys", countFrom)
    .option("--reverse", "in descending order")
    .option("--keys-only", "without values")
    .option("--count", "print only the number of keys")
    .addHelpText("after", example("rstore range --prefix users/ --limit 20", "rstore range a b --keys-only"))
    .action(
      async (first: string | undefined, end: string | undefined, flags: RangeFlags, command: Command) => {
        const context = new CommandContext(io, command);
        const { encoding } = context.options;
        if (flags.prefix !== undefined && first !== undefined) {
          throw new CliError(exitCodes.usage, "give either --prefix or a first key");
        }
        const options = {
          ...readOptions(flags),
          ...selection(first, end, flags.prefix, encoding),
          reverse: flags.reverse ?? false,
          keysOnly: flags.keysOnly ?? false,
          ...(flags.limit !== undefined && { limit: flags.limit }),
        };
        if (flags.count === true) {
          const { count, revision } = await context.withClient((client) =>
            client.range({ ...options, countOnly: true }),
          );
          await context.print({ count, revision }, () => count.toString());
          return;
        }
        const print = async (client: Client): Promise<void> => {
          const sink = new TextSink(io.stdout);
          let head = true;
          let isBeyond = false;
          for await (const page of client.rangePages(options)) {
            await sink.write(await pageText(page.keyValues, context, flags.keysOnly === true, head));
            head = false;
            isBeyond ||=
              first !== undefined && page.keyValues.some(({ key }) => !textFrom(key).startsWith(first));
          }
          await sink.end();
          if (isBeyond && end === undefined && encoding === "utf8" && io.stderr.isTTY === true) {
            context.progress(
              `rstore: these are all keys from ${first} on; --prefix lists those that begin with it`,
            );
          }
        };
        await context.withClient(print, { isOnlyGiven: flags.serializable === true });
      },
    );
}

function selection(
  first: string | undefined,
  end: string | undefined,
  prefix: string | undefined,
  encoding: Encoding,
): KeySelection {
  return {
    ...(first !== undefined && { key: decodeArgument(first, encoding) }),
    ...(end !== undefined && { rangeEnd: decodeArgument(end, encoding) }),
    ...(prefix !== undefined && { prefix: decodeArgument(prefix, encoding) }),
  };
}

/** Longer values are cut in tables. */
const shownMaxCharacters = 200;

/**
 * One page of a table, or one JSON document per line. Printing page by page keeps memory small for a range of any size.
 */
async function pageText(
  keyValues: readonly KeyValue[],
  { options: { output, encoding } }: CommandContext,
  keysOnly: boolean,
  head: boolean,
): Promise<string> {
  if (output === "json") {
    return keyValues
      .map((keyValue) => {
        const { value, encoding: used, ...meta } = jsonFromKeyValue(keyValue, encoding);
        return `${json(keysOnly ? meta : { ...meta, value, ...(used !== undefined && { encoding: used }) })}\n`;
      })
      .join("");
  }
  if (keysOnly) return keyValues.map(({ key }) => `${printable(key, encoding)}\n`).join("");
  const rows = keyValues.map(({ key, value, modRevision, version }) => [
    printable(key, encoding),
    modRevision.toString(),
    version.toString(),
    shortened(printable(value, encoding), shownMaxCharacters),
  ]);
  if (rows.length === 0) return "";
  const text = await table(["key", "revision", "version", "value"], rows);
  return `${head ? text : text.slice(text.indexOf("\n") + 1)}\n`;
}
