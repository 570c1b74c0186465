import { expect, test } from "vitest";
import { prefixEnd } from "./bytes.ts";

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
