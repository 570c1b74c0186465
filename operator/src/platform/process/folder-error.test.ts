import { quotaError } from "@rstore/proto/testing/quota-error";
import { expect, test } from "vitest";
import { writingInto } from "./folder-error.ts";

test("an exceeded quota is named with its folder", async () => {
  await expect(writingInto("/data", () => Promise.reject(quotaError()))).rejects.toThrow(
    "/data has no room left in its disk quota",
  );
});
