import { describe, expect, it } from "vitest";
import { resultFor } from "./write-calls.ts";

function refuseDelete(previous: boolean): unknown {
  const range = { start: Uint8Array.of(1), end: Uint8Array.of(2) };
  return resultFor(
    { type: "delete", ...range, previous, expectedModRevision: undefined },
    { type: "refused", refusal: { reason: "too-many-keys", limit: 2 } },
  );
}

describe("the refusal of a large delete", () => {
  const detail = { subject: "delete_max_keys", limit: 2 };

  it("does not name the cluster version if the delete asks for previous values", () => {
    expect(refuseDelete(true)).toMatchObject({ detail, message: expect.not.stringContaining("version") });
  });

  it("names only the cluster version if the delete asks for no previous values", () => {
    const error = refuseDelete(false);
    expect(error).toMatchObject({ detail, message: expect.stringContaining("before cluster version 3") });
    expect(error).toMatchObject({ message: expect.not.stringContaining("previous") });
  });
});
