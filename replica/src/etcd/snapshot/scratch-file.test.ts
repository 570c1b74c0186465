import { mkdir, open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { quotaError } from "@rstore/proto/testing/quota-error";
import { expect, it, onTestFinished, vi } from "vitest";
import { cutTransfers } from "../../storage/testing/cut-transfers.ts";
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

it("loses no bytes if each read and write of the operating system handles only a few", async () => {
  const real = await vi.importActual<typeof import("node:fs/promises")>("node:fs/promises");
  vi.mocked(open).mockImplementationOnce(async (...args) => cutTransfers(await real.open(...args)));
  const file = await ScratchFile.create({ directory: tmpdir(), reserveBytes: 0 });
  onTestFinished(() => file.close());
  await file.append(Buffer.from("first"));
  const position = await file.append(Buffer.from("the second"));
  expect(String(await file.read(position, 10))).toBe("the second");
});
