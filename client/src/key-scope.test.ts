import { describe, expect, test } from "vitest";
import { KeyScope } from "./key-scope.ts";
import { deleteOperation } from "./operations.ts";

describe.each([
  { name: "ends with the byte 0xff", prefix: [0x61, 0xff], end: [0x62], toEnd: false },
  { name: "has only bytes 0xff, so that no key follows it", prefix: [0xff, 0xff], end: [], toEnd: true },
])("an open end is the end of a scope whose prefix $name", ({ prefix, end, toEnd }) => {
  const scope = new KeyScope(Uint8Array.from(prefix));
  const rangeEnd = Uint8Array.from(end);

  test("in a read", () => {
    expect(scope.range({ key: "k" })).toMatchObject({ rangeEnd });
  });

  test("in a watch or a compare", () => {
    expect(scope.target({ key: "k", toEnd: true })).toMatchObject({ rangeEnd, toEnd });
  });

  test("in a delete", () => {
    expect(deleteOperation(scope, "k", { toEnd: true }).operation.value).toMatchObject({ rangeEnd, toEnd });
  });
});

test.each([{ rangeEnd: "m" }, { prefix: true }])("a delete in a scope refuses toEnd with %o", (other) => {
  const scope = new KeyScope(Uint8Array.of(0x61));
  expect(() => deleteOperation(scope, "k", { toEnd: true, ...other })).toThrow("toEnd is not allowed");
});
