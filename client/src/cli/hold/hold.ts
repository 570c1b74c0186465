import { textFrom } from "../../bytes.ts";
import type { Client } from "../../client.ts";
import { RstoreError } from "../../errors.ts";
import { isOfLine, linePrefix, type Turn, takeTurn } from "../../recipes/line.ts";
import { ChildCommand, codeOfSignal, takeSignals } from "../child-command.ts";
import type { CommandContext } from "../context.ts";
import { CliError, exitCodes, messageFrom } from "../exit-codes.ts";
import { outageReporter } from "../outage-reporter.ts";

export interface HoldOptions {
  /** "lock" or "leadership of", for messages. */
  readonly what: string;
  readonly name: string;
  /** The value that other processes see for the holder. */
  readonly value: string;
  readonly ttlMs: number;
  /** Stop waiting for the turn after this time; undefined: never. */
  readonly waitMs: number | undefined;
  /** The command to run during the turn. If it is empty, the turn is held until a signal arrives. */
  readonly command: readonly string[];
}

/** A command that does not end after SIGTERM is killed after this time. */
const endPatienceMs = 5_000;
/** The time after which the user is told that the turn is kept for processes that the command has left. */
const restNoteMs = 1_000;

/** Waits for a turn and holds it while the command runs. */
export async function hold(context: CommandContext, options: HoldOptions): Promise<void> {
  const holder = new Holder(context, options);
  const releaseSignals = takeSignals((signal) => holder.take(signal));
  try {
    const code = await context.withClient((client) => holder.run(client), { isLong: true });
    if (code !== 0) throw new CliError(code);
  } finally {
    releaseSignals();
  }
}

class Holder {
  readonly #context: CommandContext;
  readonly #options: HoldOptions;
  readonly #ending = new AbortController();
  #endedBy: NodeJS.Signals | undefined;
  #child: ChildCommand | undefined;

  constructor(context: CommandContext, options: HoldOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Handles a signal to this process. While the command runs, it receives the signal. */
  take(signal: NodeJS.Signals): void {
    if (this.#child !== undefined) this.#child.pass(signal);
    else if (signal !== "SIGUSR1" && signal !== "SIGUSR2") {
      this.#endedBy ??= signal;
      this.#ending.abort();
    }
  }

  async run(client: Client): Promise<number> {
    try {
      return await this.#takeTurn(client);
    } catch (error) {
      if (error instanceof CliError || this.#endedBy === undefined) throw error;
      throw new CliError(codeOfSignal(this.#endedBy));
    }
  }

  async #takeTurn(client: Client): Promise<number> {
    const { what, name, value, ttlMs, waitMs } = this.#options;
    const { signal } = this.#ending;
    const task = (turn: Turn) => this.#use(client, turn);
    client.calls.outages = outageReporter(this.#context);
    const options = { ttlMs, signal, ...(waitMs !== undefined && { waitMs }) };
    try {
      return await takeTurn(client, { name, value }, task, options);
    } catch (error) {
      if (!(error instanceof RstoreError && error.facts.subject === "waitMs")) throw error;
      signal.throwIfAborted();
      // With `--wait 0`, takeTurn throws this error only after it has seen another client ahead in the line.
      const hasHolder = waitMs === 0 || (await isHeld(client, name, signal));
      const why = hasHolder ? "another process holds" : "did not get";
      const message = `${why} the ${what} ${name}: stopped waiting after ${waitMs! / 1_000} s`;
      throw new CliError(exitCodes.notApplied, message, { cause: error });
    }
  }

  async #use(client: Client, turn: Turn): Promise<number> {
    const { what, name, command } = this.#options;
    const key = await this.#keyWhileHeld(client, turn);
    if (command.length > 0) return this.#runCommand(turn, key);
    const token = turn.token;
    await this.#context.print({ name, key, token }, () => `holds the ${what} ${name}, token ${token}`);
    await aborted(turn.signal);
    if (this.#ending.signal.aborted) return 0;
    throw this.#lost(turn);
  }

  async #keyWhileHeld(client: Client, turn: Turn): Promise<string> {
    try {
      const key = await keyOf(client, this.#options.name, turn);
      turn.signal.throwIfAborted();
      return key;
    } catch (error) {
      throw turn.signal.aborted && !this.#ending.signal.aborted ? this.#lost(turn) : error;
    }
  }

  async #runCommand(turn: Turn, key: string): Promise<number> {
    const { name, command } = this.#options;
    const child = new ChildCommand(this.#context.io, command, {
      env: {
        RSTORE_ENDPOINTS: this.#context.options.endpoints,
        RSTORE_LOCK_NAME: name,
        RSTORE_LOCK_KEY: key,
        RSTORE_LOCK_TOKEN: turn.token.toString(),
      },
    });
    this.#child = child;
    let timer: NodeJS.Timeout | undefined;
    const end = (): void => {
      this.#context.progress(`rstore: ${this.#lost(turn).message}; ending ${command[0]}`);
      child.kill("SIGTERM");
      timer = setTimeout(() => child.kill("SIGKILL"), endPatienceMs);
    };
    turn.signal.addEventListener("abort", end, { once: true });
    try {
      const code = await child.exitCode;
      await this.#waitForRest(child);
      if (!turn.signal.aborted) return code;
      child.kill("SIGKILL");
      return exitCodes.lost;
    } finally {
      this.#child = undefined;
      turn.signal.removeEventListener("abort", end);
      clearTimeout(timer);
    }
  }

  async #waitForRest(child: ChildCommand): Promise<void> {
    const timer = setTimeout(() => {
      const pids = child.findRest().join(", ");
      const program = this.#options.command[0];
      if (pids !== "")
        this.#context.progress(`rstore: waiting for processes that ${program} has started: ${pids}`);
    }, restNoteMs);
    await child.waitForRest();
    clearTimeout(timer);
  }

  #lost({ signal }: Turn): CliError {
    const { what, name } = this.#options;
    return new CliError(exitCodes.lost, `lost the ${what} ${name}: ${messageFrom(signal.reason)}`);
  }
}

/** Whether any client is in the line. Throws if the cluster is unreachable, which may be why a turn did not come. */
async function isHeld(client: Client, name: string, signal: AbortSignal): Promise<boolean> {
  for await (const { keyValues } of client.prefix(linePrefix(name)).rangePages({ keysOnly: true, signal })) {
    if (keyValues.some(({ key, lease }) => isOfLine(textFrom(key), lease))) return true;
  }
  return false;
}

/** The key of a turn. A transaction is safe if it compares the key's create revision with the token. */
async function keyOf(client: Client, name: string, { token, signal }: Turn): Promise<string> {
  for await (const { keyValues } of client.rangePages({ prefix: linePrefix(name), keysOnly: true, signal })) {
    const own = keyValues.find(({ createRevision }) => createRevision === token);
    if (own !== undefined) return Buffer.from(own.key).toString();
  }
  throw new CliError(exitCodes.lost, `the key of ${name} was deleted by another client`);
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    // The timers of the client library do not keep the process running.
    const timer = setInterval(() => {}, 60_000);
    const end = (): void => {
      clearInterval(timer);
      resolve();
    };
    if (signal.aborted) end();
    else signal.addEventListener("abort", end, { once: true });
  });
}
