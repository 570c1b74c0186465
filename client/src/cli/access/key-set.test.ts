import { expect, test } from "vitest";
import { keySetFrom } from "./key-set.ts";

const publicKey = { kty: "EC", crv: "P-256", x: "x", y: "y" };

test.each(["utf8", "utf16le"] as const)("a key set is read from %s with a byte-order mark", (encoding) => {
  const text = JSON.stringify({ keys: [publicKey] });
  expect(keySetFrom(Buffer.from(`\uFEFF${text}`, encoding))).toBe(text);
});

test.each([
  ["no key", [], "has no key"],
  ["a private key", [publicKey, { ...publicKey, d: "d" }], "only public keys"],
  ["a shared secret", [{ kty: "oct", k: "k" }], "only public keys"],
])("a key set with %s is refused", (_what, keys, message) => {
  expect(() => keySetFrom(Buffer.from(JSON.stringify({ keys })))).toThrow(message);
});

test.each(["", "null", '{"keys":{}}', '{"keys":[null]}'])("%j is left for the replica to refuse", (text) => {
  expect(keySetFrom(Buffer.from(text))).toBe(text);
});
