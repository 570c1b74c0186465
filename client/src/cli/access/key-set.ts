import { decodeText } from "@rstore/proto/program/text-file";
import { CliError, exitCodes } from "../exit-codes.ts";

/**
 * Decodes a JSON Web Key Set. Refuses one that would replace the keys of an issuer by useless ones, or put a secret into the
 * store and its backups. The replica checks the form.
 */
export function keySetFrom(bytes: Uint8Array): string {
  const text = decodeText(bytes);
  const keys = keysIn(text);
  if (keys?.length === 0) {
    const advice = "To accept no tokens of the issuer, use `rstore access delete-issuer ISSUER`";
    throw new CliError(exitCodes.usage, `the key set has no key. ${advice}`);
  }
  // The fields of private and symmetric keys (RFC 7518 §6).
  if (keys?.some((key) => key?.d !== undefined || key?.k !== undefined)) {
    throw new CliError(exitCodes.usage, "the key set has a secret key: give only public keys");
  }
  return text;
}

type Key = { readonly d?: unknown; readonly k?: unknown } | null;

function keysIn(text: string): readonly Key[] | undefined {
  try {
    const { keys } = JSON.parse(text) as { readonly keys?: unknown };
    return Array.isArray(keys) ? keys : undefined;
  } catch {
    return undefined;
  }
}
