import { expect, test } from "vitest";
import { nameSystemErrors, systemCodeOf } from "./system-errors.ts";

// Node.js has no name for EDQUOT. A synchronous write gives the second form, and other calls give the first.
test.each([
  ["Unknown system error -122", "Unknown system error -122: Unknown system error -122, write"],
  ["UNKNOWN", "UNKNOWN: unknown error, write"],
])("an exceeded quota with the code %j is named", (code, message) => {
  const error = { code, errno: -122 };
  expect(systemCodeOf(error)).toBe("EDQUOT");
  expect(nameSystemErrors(`a.json: ${message}`, error)).toBe("a.json: EDQUOT: disk quota exceeded, write");
});

test("other errors keep their codes and messages", () => {
  expect(systemCodeOf({ code: "EIO", errno: -5 })).toBe("EIO");
  expect(systemCodeOf(undefined)).toBeUndefined();
  const message = "Unknown system error -133: Unknown system error -133, read";
  expect(nameSystemErrors(message, { errno: -122 })).toBe(message);
});
