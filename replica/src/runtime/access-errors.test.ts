import { describe, expect, it } from "vitest";
import { userUnknown } from "./access-errors.ts";

describe("the refusal of an unknown user", () => {
  it("names spec.access for a service account, since the operator manages these users", () => {
    const { message } = userUnknown("system:serviceaccount:shop:default");
    expect(message).toContain("spec.access.serviceAccounts");
    expect(message).toContain("serviceAccountName");
  });

  it("names only `rstore user add` for other users", () => {
    const { message } = userUnknown("alice");
    expect(message).toContain("rstore user add");
    expect(message).not.toContain("spec.access");
  });
});
