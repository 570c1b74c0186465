import { mkdtempSync, rmSync } from "node:fs";
import { lchown } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { handOver } from "./hand-over.ts";

vi.mock(import("node:fs/promises"), async (original) => ({ ...(await original()), lchown: vi.fn() }));

function handOverAsRoot(code: string): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "rstore-hand-over-"));
  const getuid = vi.spyOn(process, "getuid").mockReturnValue(0);
  onTestFinished(() => {
    getuid.mockRestore();
    rmSync(directory, { recursive: true });
  });
  vi.mocked(lchown).mockRejectedValue(Object.assign(new Error(code), { code }));
  return handOver(directory, directory);
}

test.each([
  ["EPERM", /to the owner \d+:\d+ .*capability CHOWN/],
  ["EINVAL", /user namespace does not have/],
])("the error says why root may not change the owner (%s)", async (code, message) => {
  await expect(handOverAsRoot(code)).rejects.toMatchObject({
    reason: "directoryUnusable",
    message: expect.stringMatching(message),
  });
});

test("an error of the disk is not blamed on a missing right", async () => {
  await expect(handOverAsRoot("EIO")).rejects.toMatchObject({ code: "EIO" });
});
