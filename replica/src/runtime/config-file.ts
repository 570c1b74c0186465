import { readTextFile } from "@rstore/proto/program/text-file";
import { isMap, isScalar, LineCounter, parseDocument } from "yaml";
import { FatalError } from "../errors.ts";

export interface FileSetting {
  readonly value: unknown;
  /** The text in the file, if the setting is a single value. */
  readonly text: string | undefined;
  readonly line: number;
}

/** The settings of a YAML file by their keys. Throws FatalError invalidConfiguration. */
export function readConfigFile(path: string): Map<string, FileSetting> {
  const lines = new LineCounter();
  const { document, values } = parseFile(path, lines);
  if (values === null || values === undefined) return new Map();
  if (!isMap(document.contents)) {
    throw invalid(`configuration file ${path}: expected a map of settings, such as "name: a"`);
  }
  const settings = new Map<string, FileSetting>();
  for (const { key, value } of document.contents.items) {
    const name = String(isScalar(key) ? key.value : key);
    settings.set(name, {
      value: (values as Record<string, unknown>)[name],
      text: isScalar(value) ? value.source : undefined,
      line: isScalar(key) && key.range ? lines.linePos(key.range[0]).line : 1,
    });
  }
  return settings;
}

function parseFile(path: string, lineCounter: LineCounter) {
  try {
    const document = parseDocument(readTextFile(path), { lineCounter });
    if (document.errors[0] !== undefined) throw document.errors[0];
    // Throws for an alias without an anchor, such as *.example.com without quotes.
    const values: unknown = document.toJS();
    return { document, values };
  } catch (cause) {
    throw invalid(`configuration file ${path} cannot be read: ${(cause as Error).message}`, cause);
  }
}

function invalid(message: string, cause?: unknown): FatalError {
  return new FatalError("invalidConfiguration", message, { cause });
}
