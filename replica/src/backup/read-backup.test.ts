import { expect, test, vi } from "vitest";
import { canFailOver, RequestContext } from "../runtime/request-context.ts";
import { type BackupApi, readBackup } from "./read-backup.ts";

test.each([
  ["linearizable", true],
  ["serializable", false],
] as const)("a %s backup leaves a member that is cut off: %s", async (consistency, leaves) => {
  const read = vi.fn<BackupApi["read"]>().mockRejectedValue(new Error("no leader"));
  const requests = [new RequestContext("id", "", undefined, undefined)];
  const options = { consistency, minRevision: 0n, deadlineMs: 0, requests };
  const api = { read } as unknown as BackupApi;
  const parts = readBackup(api, { after: 0n, options, withoutRests: false }, new AbortController().signal);
  await expect(parts.next()).rejects.toThrow("no leader");
  expect(canFailOver(read.mock.calls[0]![0].requests)).toBe(leaves);
});
