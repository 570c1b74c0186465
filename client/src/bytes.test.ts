import { expect, test } from "vitest";
import { bytesFrom, prefixEnd } from "./bytes.ts";

test.each([
  ["61", "62"],
  ["61ff", "62"],
  ["61ffff", "62"],
  ["ff61", "ff62"],
  ["ffff", ""],
  ["", ""],
])("the range of the prefix '%s' ends at '%s', in hexadecimal", (prefix, end) => {
  expect(Buffer.from(prefixEnd(Buffer.from(prefix, "hex"))).toString("hex")).toBe(end);
});

test.each<[string, (buffer: ArrayBuffer) => ArrayBuffer | Uint8Array | DataView]>([
  ["ArrayBuffer", (buffer) => buffer],
  ["Uint8Array", (buffer) => new Uint8Array(buffer)],
  ["Buffer", (buffer) => Buffer.from(buffer)],
  ["DataView", (buffer) => new DataView(buffer)],
])("an empty %s is accepted, and one that was transferred is refused", (_type, wrap) => {
  expect(bytesFrom(wrap(new ArrayBuffer(0)))).toHaveLength(0);
  const buffer = new ArrayBuffer(3);
  const key = wrap(buffer);
  structuredClone(buffer, { transfer: [buffer] });
  const facts = expect.objectContaining({ subject: "key" });
  expect(() => bytesFrom(key, "key")).toThrow(expect.objectContaining({ reason: "invalid-argument", facts }));
});
