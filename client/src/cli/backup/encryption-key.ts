import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { unreadFile } from "@rstore/proto/program/misread-path";
import type { CliIo } from "../context.ts";
import { CliError, exitCodes } from "../exit-codes.ts";

const KEY_BYTES = 32;

/** Reads a key of 32 bytes: as they are, or as 64 hexadecimal digits. Undefined without a file. */
export function readEncryptionKey(io: CliIo, path: string | undefined): Uint8Array | undefined {
  if (path === undefined) return undefined;
  let bytes: Buffer;
  try {
    bytes = readFileSync(resolve(io.cwd, path));
  } catch (cause) {
    throw new CliError(exitCodes.usage, `--encryption-key-file: ${unreadFile(path, cause, io.cwd)}`, {
      cause,
    });
  }
  if (bytes.length === KEY_BYTES) return bytes;
  // PowerShell writes byte-order marks and UTF-16.
  const text = bytes.toString("latin1").replace(/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)|[\0\s]/g, "");
  if (/^[0-9a-f]{64}$/i.test(text)) return Buffer.from(text, "hex");
  const message = `--encryption-key-file: ${path} must contain 64 hexadecimal digits: create it with \`openssl rand -hex ${KEY_BYTES}\``;
  throw new CliError(exitCodes.usage, message);
}
