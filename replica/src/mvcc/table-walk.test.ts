import { expect, test } from "vitest";
import { NO_BYTES } from "./bytes.ts";
import { TableWalk } from "./table-walk.ts";

test("a pass reaches a last page that has the records of an earlier one (B7)", () => {
  const walk = new TableWalk("rev", function* (_, { reverse }) {
    for (const key of reverse ? [1] : [1, 2, 3]) yield [Uint8Array.of(key), NO_BYTES];
    throw new Error("out of order");
  });
  expect(() => [...walk.rest()]).toThrow("out of order");
});
