import { expect, onTestFinished, test } from "vitest";
import { loseWrite } from "../storage/testing/lose-write.ts";
import { useTestFolder } from "../storage/testing/use-test-folder.ts";
import { anyPut, openLoneMember, openLoneReplica, silentTransport, soon } from "./lone-member-harness.ts";

const { at } = useTestFolder();

test("a member whose counters are outdated after a lost write does not apply its entries again (B7)", async () => {
  for (let start = 0; start < 2; start++) {
    // The put and the counters after it are then in the store's last commit.
    const { member, close } = await openLoneMember({ path: at(), config: { flushIntervalMs: 600_000 } });
    await member.writes.write([anyPut()], { deadlineMs: soon(), forward: false });
    await close();
  }
  loseWrite(at("store", "data.mdb"), "history");
  const { lifecycle, close } = await openLoneReplica({ path: at() });
  onTestFinished(close);
  expect(() => lifecycle.start(silentTransport)).toThrow(
    "it has a change of revision 3, but its counter is at 2",
  );
});
