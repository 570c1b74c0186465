import { expect, onTestFinished, test } from "vitest";
import { loseWrite } from "../storage/testing/lose-write.ts";
import { useTestFolder } from "../storage/testing/use-test-folder.ts";
import { anyPut, openLoneMember, openLoneReplica, silentTransport, soon } from "./lone-member-harness.ts";

const { at } = useTestFolder();

const key = Buffer.from("the key");
/** In the table `cur`, a key follows its length. */
const inCur = `\x07\x00${key}`;

test.each([
  ["counter", "history", "it has a change of revision 3, but its counter is at 2"],
  ["key", inCur, "a key that revision 3 changed is missing or outdated"],
])("a member applies no entry to a %s that a lost write has left outdated (B7)", async (_, text, what) => {
  for (let start = 0; start < 2; start++) {
    // The put and the counters after it are then in the store's last commit.
    const { member, close } = await openLoneMember({ path: at(), config: { flushIntervalMs: 600_000 } });
    await member.writes.write([{ ...anyPut(), key }], { deadlineMs: soon(), forward: false });
    await close();
  }
  loseWrite(at("store", "data.mdb"), text);
  const { lifecycle, close } = await openLoneReplica({ path: at() });
  onTestFinished(close);
  expect(() => lifecycle.start(silentTransport)).toThrow(what);
});
