import { afterEach, beforeEach, expect, it } from "vitest";
import type { FatalError } from "../errors.ts";
import type { Machine } from "./machine.types.ts";
import { withPatience } from "./patient-files.ts";
import { systemMachine } from "./system/system-machine.ts";
import { entriesOf, openTest, removeFolder, temporaryFolder } from "./testing/fixtures.ts";

let folder: string;
let crowded: boolean;

beforeEach(() => {
  folder = temporaryFolder();
  crowded = false;
});

afterEach(() => removeFolder(folder));

/** Opens no file while `crowded` is set. */
function crowdedMachine(): Machine {
  const { files } = systemMachine;
  const refusing =
    <Arguments extends unknown[], T>(open: (...args: Arguments) => Promise<T> | T) =>
    async (...args: Arguments): Promise<T> => {
      if (crowded) throw Object.assign(new Error("EMFILE: too many open files, open"), { code: "EMFILE" });
      return open(...args);
    };
  const { open, openLogFile, syncFolder } = files;
  const refused = {
    open: refusing(open),
    openLogFile: refusing(openLogFile),
    syncFolder: refusing(syncFolder),
  };
  return {
    ...systemMachine,
    checkDataFile: refusing(systemMachine.checkDataFile),
    files: { ...files, ...refused },
  };
}

async function fillSegments(after: (delayMs: number, callback: () => void) => () => void) {
  const notes: string[] = [];
  const fatal: FatalError[] = [];
  const machine = withPatience(crowdedMachine(), (note) => notes.push(note), after);
  const directory = await openTest(folder, { machine, fatal, segmentLog: true, logSegmentMaxBytes: 65_536 });
  crowded = true;
  const appends = [1, 2, 3].map((i) =>
    directory.log.append({ hardState: undefined, entries: entriesOf(i, i, 1, 60_000) }),
  );
  const results = await Promise.allSettled(appends);
  crowded = false;
  await directory.close();
  return { notes, fatal, written: results.filter(({ status }) => status === "fulfilled").length };
}

it("the log waits for its next segment while too many files are open", async () => {
  let waits = 0;
  const { notes, fatal, written } = await fillSegments((_, callback) => {
    waits += 1;
    crowded = waits < 5;
    setImmediate(callback);
    return () => {};
  });
  expect({ fatal, written }).toEqual({ fatal: [], written: 3 });
  expect(notes[0]).toContain("too many files are open");
});

it("the replica ends and names the cause if too many files stay open", async () => {
  const { fatal } = await fillSegments((_, callback) => {
    setImmediate(callback);
    return () => {};
  });
  expect(fatal.map(({ message }) => message)).toEqual([expect.stringContaining("too many open files")]);
});

it("isWaiting is true only while an operation waits because too many files are open", async () => {
  const waiting: boolean[] = [];
  const machine = withPatience(
    crowdedMachine(),
    () => {},
    (_, callback) => {
      waiting.push(machine.isWaiting());
      crowded = false;
      setImmediate(callback);
      return () => {};
    },
  );
  crowded = true;
  await machine.files.syncFolder(folder);
  expect([...waiting, machine.isWaiting()]).toEqual([true, false]);
});

it("checks a data file, such as a received snapshot, once a file can be opened again", async () => {
  crowded = true;
  const machine = withPatience(crowdedMachine(), () => {
    crowded = false;
  });
  expect(await machine.checkDataFile(`${folder}/data.mdb`, { walk: false })).toEqual({ kind: "missing" });
});
