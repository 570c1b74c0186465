import { mkdir, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { quotaError } from "@rstore/proto/testing/quota-error";
import { expect, it, vi } from "vitest";
import { ScratchFile } from "./scratch-file.ts";

vi.mock("node:fs/promises", { spy: true });

it.each([
  ["folder", mkdir],
  ["file", open],
])("reports a lack of room if its %s can't be created", async (_, call) => {
  vi.mocked(call).mockRejectedValueOnce(quotaError());
  await expect(ScratchFile.create({ directory: tmpdir(), reserveBytes: 0 })).rejects.toMatchObject({
    reason: "limit-exceeded",
    message: expect.stringContaining("inodes and quota"),
  });
});
