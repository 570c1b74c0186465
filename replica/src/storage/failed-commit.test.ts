import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, test, vi } from "vitest";
import type { FatalError } from "../errors.ts";
import { LmdbEngine } from "./system/lmdb-engine.ts";
import { checkDataFile, decodeMeta } from "./system/lmdb-file.ts";
import { failMetaWrites } from "./testing/fail-meta-writes.ts";
import { digest, key, put, seed } from "./testing/fixtures.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";
import type { DurableStore } from "./types.ts";

const { at, open } = useTestFolder();
const all = { start: new Uint8Array(), end: undefined };

describe.skipIf(announced(process.platform !== "linux" && "they need Linux"))(
  "between a failed write of LMDB's meta page and the end of the process",
  () => {
    test.each<[string, (store: DurableStore) => unknown]>([
      ["a range", (store) => [...store.scan("cur", all)]],
      ["a reverse range", (store) => [...store.scan("cur", { ...all, reverse: true })]],
      ["a check of the size", (store) => store.usage()],
      ["a lookup", (store) => store.get("cur", Buffer.from(key(1)))],
    ])("%s fails with code 75, and the store stays intact", async (_, read) => {
      const fatal: FatalError[] = [];
      const [failed, measured] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
      let isFailing = false;
      // After a failed commit, the free space decides which error is reported.
      const statfs = async () => {
        if (isFailing) {
          failed.resolve();
          await measured.promise;
        }
        return { freeBytes: 1e10, totalBytes: 2e10 };
      };
      const directory = await open(at(), { fatal, faults: { statfs } });
      await seed(directory, 5, 5);
      await directory.store.commit([put("before", "value")]);
      const contents = digest(directory.store);

      isFailing = true;
      using batch = vi.spyOn(LmdbEngine.prototype, "batch");
      failMetaWrites(at("store", "data.mdb"));
      const commit = directory.store.commit([put("after", "value")]).catch((error: unknown) => error);
      await failed.promise;
      // A read transaction from before the failure still works, until a timer of lmdb-js ends it.
      await expect.poll(() => (batch.mock.contexts.at(-1) as LmdbEngine).refusesReads()).toBe(true);
      try {
        expect(() => read(directory.store)).toThrow("a write to store/ failed");
      } finally {
        measured.resolve();
      }
      expect(await commit).toMatchObject({ exitCode: 75 });
      expect(fatal).toMatchObject([{ exitCode: 75 }]);
      expect(existsSync(at("store", "damaged"))).toBe(false);
      await directory.close();
      expect(digest((await open()).store)).toBe(contents);
    });
  },
);

test("a file whose first commit has failed is intact", async () => {
  await new LmdbEngine(at("data.mdb"), ["meta"]).close();
  const bytes = readFileSync(at("data.mdb"));
  const { pageBytes } = decodeMeta(bytes)!;
  // LMDB undoes a failed write of a meta page by restoring only its last page and its transaction.
  bytes.copy(bytes, pageBytes + 144, 144, 160);
  writeFileSync(at("data.mdb"), bytes);
  expect(await checkDataFile(at("data.mdb"), { walk: true })).toEqual({ kind: "good" });
});
