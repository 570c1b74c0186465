import { quotaError } from "@rstore/proto/testing/quota-error";
import { expect, test } from "vitest";
import { writingInto } from "./folder-error.ts";

test("the error for an exceeded quota names the folder", async () => {
  await expect(writingInto("/data", () => Promise.reject(quotaError()))).rejects.toThrow(
    "/data has no room left in its disk quota",
  );
});
