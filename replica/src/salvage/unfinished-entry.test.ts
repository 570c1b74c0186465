import { expect, onTestFinished, test } from "vitest";
import { Applier } from "../apply/applier.ts";
import { decodeConfiguration } from "../raft/confchange/codec.ts";
import { Survivor } from "../restore/survivor.ts";
import { clusterId, hardState, removeFolder, temporaryFolder } from "../storage/testing/fixtures.ts";
import { entryOf, put, salvaged, WrittenDisk } from "./salvage-harness.ts";

const begun = entryOf(3n, 2n, [put("a", "1"), put("b", "1")]);

test.each([
  { log: "the same entry", entry: begun, keys: 3 },
  { log: "a superseded entry", entry: entryOf(3n, 1n, [put("x", "1"), put("y", "1")]), keys: 2 },
])(
  "if half of an entry is stored and the log has $log, recover and salvage find $keys keys",
  async ({ entry, keys }) => {
    const path = temporaryFolder();
    onTestFinished(() => removeFolder(path));
    const disk = await WrittenDisk.create(path);
    await disk.write(put("first", "1"));
    await disk.flush();
    const { store, log } = disk.directory;
    const stepTime = { clock: { nowMs: () => 0 }, maxMs: 0 };
    const applier = new Applier({ backend: store, clusterId, decodeConfiguration, stepTime });
    applier.applyStep(begun);
    await store.commit(applier.freeze()!.writes);
    await log.append({ hardState: hardState(2, 0n, 2), entries: [entry] });
    await disk.directory.close();

    const report = await salvaged(path);
    expect.soft(report.revision).toBe(keys + 1);
    expect.soft(report.laterWrites === undefined).toBe(entry === begun);
    const survivor = await Survivor.open(path, (error) => expect.fail(error.message));
    expect.soft(survivor.report().keys).toBe(keys);
    await survivor.close();
  },
);
