import type { KeyValue, Txn, TxnOperation, TxnOperationResult, TxnRun } from "../../types.ts";
import type { CommandContext } from "../context.ts";
import { type Encoding, jsonFromKeyValue, printable } from "../encoding.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { execInputAdvice } from "../standard-input.ts";
import { lineError, textLines } from "../text-lines.ts";
import { parseJsonTxn } from "./parse-json-txn.ts";
import { type Section, TxnLines } from "./parse-txn.ts";
import { SyntaxProblem } from "./words.ts";

/** Reads a transaction from standard input, runs it, and prints the results. */
export async function txn(
  context: CommandContext,
  options: { readonly interactive: boolean },
): Promise<void> {
  const read = await readTxn(context, options.interactive || context.io.stdin.isTTY === true);
  const result = await context.withClient((client) => client.txn(read));
  const { encoding } = context.options;
  const { revision, succeeded } = result;
  await context.print({ succeeded, revision, results: resultsJson(result, encoding) }, () =>
    runText(result, read, encoding).join("\n"),
  );
  if (!isCutShort(result, read)) return;
  const message =
    "some keys are missing, because the response reached its size limit; `rstore range` reads any number of keys at one revision";
  throw new CliError(exitCodes.error, message);
}

/** Whether a range without a limit was returned incompletely. */
export function isCutShort({ succeeded, results }: TxnRun, { success, failure }: Txn): boolean {
  const operations = (succeeded ? success : failure) ?? [];
  return (results as readonly TxnOperationResult<TxnOperation>[]).some((result, at) => {
    const operation = operations[at];
    if (result.type === "txn") return operation?.type === "txn" && isCutShort(result, operation);
    return result.type === "range" && result.more && operation?.type === "range" && !operation.limit;
  });
}

const inputName = "standard input";

const prompts: Readonly<Record<Section, string>> = {
  compares: 'comparisons, such as mod("key") = "0"; an empty line ends each list:',
  success: "requests to run if all of them hold (put, get, del):",
  failure: "requests to run otherwise (put, get, del):",
};

async function readTxn(context: CommandContext, isInteractive: boolean): Promise<Txn> {
  const lines = new TxnLines();
  const prompt = (): void => {
    if (isInteractive && lines.section !== undefined) context.progress(prompts[lines.section]);
  };
  prompt();
  let json: string[] | undefined;
  let isEmpty = true;
  for await (const { number, text } of textLines(context.io.stdin, inputName)) {
    if (json === undefined && isEmpty && text.trimStart().startsWith("{")) json = [];
    isEmpty = false;
    if (json !== undefined) {
      json.push(text);
      continue;
    }
    const { section } = lines;
    try {
      lines.add(text);
    } catch (error) {
      if (!(error instanceof SyntaxProblem)) throw error;
      // Also on a terminal: if the line were skipped, the rest of a pasted transaction would run without it.
      throw lineError(inputName, number, `${text.trim()}\n  ${error.message}`);
    }
    if (lines.section !== section) prompt();
    if (isInteractive && lines.section === undefined) break;
  }
  if (isEmpty) {
    const example = `printf '%s\\n' 'mod("a") = "0"' '' 'put a 1' '' | rstore txn`;
    throw new CliError(
      exitCodes.usage,
      `standard input has no transaction. ${execInputAdvice}. Example: ${example}`,
    );
  }
  return json === undefined ? lines.txn : parseJsonTxn(json.join("\n"));
}

function resultsJson({ results }: TxnRun, encoding: Encoding): unknown[] {
  return (results as readonly TxnOperationResult<TxnOperation>[]).map((result) =>
    resultJson(result, encoding),
  );
}

function resultJson(result: TxnOperationResult<TxnOperation>, encoding: Encoding): unknown {
  const json = (keyValue: KeyValue | undefined) =>
    keyValue === undefined ? null : jsonFromKeyValue(keyValue, encoding);
  switch (result.type) {
    case "put":
      return { type: "put", previous: json(result.previous) };
    case "get":
      return { type: "get", keyValue: json(result.keyValue) };
    case "range":
      return { type: "range", keyValues: result.keyValues.map(json), more: result.more, count: result.count };
    case "delete":
      return { type: "delete", deleted: result.deleted, previous: result.previous.map(json) };
    case "txn":
      return { type: "txn", succeeded: result.succeeded, results: resultsJson(result, encoding) };
  }
}

/** The output format of etcdctl: SUCCESS or FAILURE, then each result after an empty line. */
function runText({ succeeded, results }: TxnRun, { success, failure }: Txn, encoding: Encoding): string[] {
  const operations = (succeeded ? success : failure) ?? [];
  const lines = [succeeded ? "SUCCESS" : "FAILURE"];
  const add = (keyValue: KeyValue | undefined): void => {
    if (keyValue === undefined) return;
    lines.push(printable(keyValue.key, encoding), printable(keyValue.value, encoding));
  };
  for (const [at, result] of (results as readonly TxnOperationResult<TxnOperation>[]).entries()) {
    const operation = operations[at];
    lines.push("");
    switch (result.type) {
      case "put":
        lines.push("OK");
        add(result.previous);
        break;
      case "get":
        add(result.keyValue);
        break;
      case "range":
        if (operation?.type === "range" && operation.countOnly === true) lines.push(result.count.toString());
        for (const keyValue of result.keyValues) add(keyValue);
        break;
      case "delete":
        lines.push(result.deleted.toString());
        for (const keyValue of result.previous) add(keyValue);
        break;
      case "txn":
        if (operation?.type === "txn") lines.push(...runText(result, operation, encoding));
    }
  }
  return lines;
}
