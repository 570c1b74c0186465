import { existsSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { systemFiles } from "./system/system-files.ts";
import { clusterId, seed, transfer } from "./testing/fixtures.ts";
import { useTestFolder } from "./testing/use-test-folder.ts";

const { at, open } = useTestFolder();

test.each([
  ["ENOSPC", "has no room"],
  ["EIO", "EIO"],
])("a snapshot whose last flush fails with %s is received again (B5)", async (code, message) => {
  const [sender, receiver] = [await open(at("sender")), await open(at("receiver"))];
  await seed(sender, 5, 5);
  await receiver.stampCluster(clusterId);
  const description = await sender.snapshots.create();
  const openFile = systemFiles.open;
  const failing = vi.spyOn(systemFiles, "open").mockImplementation(async (path, mode) => {
    const file = await openFile(path, mode);
    vi.spyOn(file, "sync").mockRejectedValue(Object.assign(new Error(code), { code }));
    return file;
  });
  onTestFinished(() => failing.mockRestore());
  await transfer(sender, receiver, description);
  await expect(receiver.incoming.finish()).rejects.toThrow(message);
  failing.mockRestore();
  expect(existsSync(at("receiver", "incoming", "data.mdb"))).toBe(false);
  await transfer(sender, receiver, description);
  expect((await receiver.incoming.finish()).snapshot.index).toBe(5n);
});

test("the log is kept if the folder of an installed snapshot can't be flushed (B9)", async () => {
  const [sender, receiver] = [await open(at("sender")), await open(at("receiver"), { fatal: [] })];
  await seed(sender, 5, 5);
  await seed(receiver, 2, 2);
  await transfer(sender, receiver, await sender.snapshots.create());
  const received = await receiver.incoming.finish();
  using flush = vi.spyOn(systemFiles, "syncFolder");
  flush.mockImplementation(async (folder) => {
    if (folder === at("receiver", "store")) throw Object.assign(new Error("EIO"), { code: "EIO" });
  });
  await expect(receiver.install(received)).rejects.toMatchObject({ reason: "diskFailed" });
  expect(receiver.log.lastIndex()).toBe(2n);
});
