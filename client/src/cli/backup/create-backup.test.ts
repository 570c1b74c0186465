import { create } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { type ReadBackupRequest, ReadBackupResponseSchema } from "@rstore/proto/rstore/v1/backup";
import { Outcome, Reason } from "@rstore/proto/rstore/v1/kv";
import { expect, onTestFinished, test, vi } from "vitest";
import { AttemptError } from "../../attempt-error.ts";
import * as pauses from "../../pause.ts";
import { clientOf, replica } from "../../testing/client-harness.ts";
import { wireError } from "../../testing/fake-replica.ts";
import { createNext, limitBreaks, readParts } from "./create-backup.ts";
import type { BackupEntry } from "./targets/backup-name.ts";
import type { BackupTarget } from "./targets/target.types.ts";

const clusterId = 0xc1n;

async function* readBackup({ afterRevision, clusterId: asked }: ReadBackupRequest) {
  if (asked !== 0n && asked !== clusterId) throw wireError(Reason.WRONG_CLUSTER, Outcome.NOT_APPLIED);
  const begin = { header: { clusterId }, afterRevision, revision: 50n };
  yield create(ReadBackupResponseSchema, { part: { case: "begin", value: begin } });
  yield create(ReadBackupResponseSchema, { part: { case: "end", value: {} } });
}

test("an increment continues the backups of its own cluster, although another one has newer ones there", async () => {
  const client = clientOf([await replica({ readBackup })]);
  const sink = { name: "sink", write: async () => {}, commit: async () => {}, abort: async () => {} };
  const target = { name: "target", create: async () => sink } as unknown as BackupTarget;
  const entry = (cluster: string, revision: number): BackupEntry => {
    return {
      name: "",
      bytes: 1,
      clusterId: `00000000000000${cluster}`,
      afterRevision: 0,
      revision,
      timeMs: 0,
    };
  };
  const next = (...earlier: readonly BackupEntry[]) =>
    createNext(client, target, {
      earlier,
      key: undefined,
      compression: "none",
      serializable: false,
      timeoutMs: 10_000,
      signal: new AbortController().signal,
      say: () => {},
    });
  expect(await next(entry("c2", 90), entry("c1", 40))).toMatchObject({ afterRevision: 40, revision: 50 });
  expect(await next(entry("c2", 90))).toMatchObject({ afterRevision: 0, revision: 50 });
});

const timeLimit = new ConnectError("timeout", Code.Unavailable);
const fullMember = wireError(Reason.NOT_READY, Outcome.NOT_APPLIED);

function times(count: number, error: Error): Error[] {
  return Array<Error>(count).fill(error);
}

/** Reads a backup that breaks off once with each error. Returns the lines for the user. */
async function readAfterBreaks(errors: Error[], admit?: () => Promise<void>): Promise<string[]> {
  const pause = vi.spyOn(pauses, "pause").mockResolvedValue();
  onTestFinished(() => pause.mockRestore());
  async function* breakingBackup(request: ReadBackupRequest) {
    await admit?.();
    for await (const response of readBackup(request)) {
      yield response;
      if (errors.length > 0) throw errors.shift();
    }
  }
  const lines: string[] = [];
  const parts = readParts(clientOf([await replica({ readBackup: breakingBackup })]), {
    after: undefined,
    earlier: [],
    key: undefined,
    compression: "none",
    serializable: false,
    timeoutMs: 10_000,
    signal: new AbortController().signal,
    say: (line) => lines.push(line),
  });
  let last: string | undefined;
  for await (const part of parts) last = part.case;
  expect(last).toBe("end");
  return lines;
}

test("the error itself says that replicas have no backups, because --follow prints no advice", async () => {
  const released = new ConnectError("not found; try /status", Code.Unimplemented);
  await expect(readAfterBreaks([], () => Promise.reject(released))).rejects.toMatchObject({
    reason: "unimplemented",
    message: expect.stringMatching(/0\.1\.0.*rstore export/),
  });
});

test("a backup that keeps breaking off names the time limit of a proxy once, and goes on", async () => {
  const lines = await readAfterBreaks(times(4, timeLimit));
  expect(lines.map((line) => line.includes("proxy"))).toEqual([false, false, false, true, false]);
});

test("a backup fails with the advice about proxies at its 30th break", async () => {
  await expect(readAfterBreaks(times(30, timeLimit))).rejects.toMatchObject({
    exitCode: 6,
    message: expect.stringMatching(/broke off 30 times.*timeout.*proxy's time limit/),
  });
});

test("breaks at a full member are counted separately, and are not blamed on a proxy", async () => {
  const lines = await readAfterBreaks([...times(30, fullMember), timeLimit]);
  expect(lines.join()).not.toContain("proxy");
});

test("a backup fails with the error of a member that stays full", () => {
  const onBreak = limitBreaks(() => {});
  const breakOff = () => onBreak("http://a", new AttemptError("not-ready", "full", { applied: "no" }), 1_000);
  for (let i = 1; i < 600; i++) breakOff();
  expect(breakOff).toThrow(/broke off 600 times.*full$/);
});
