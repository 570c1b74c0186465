import { expect, test, vi } from "vitest";
import { encodeMemberRecords } from "../apply/member-records.ts";
import { createLogger } from "../log.ts";
import { AheadOfLeaderError } from "../raft/log.ts";
import type { DataDirectory } from "../storage/types.ts";
import type { PeerTransport, SnapshotOffer } from "../transport/types.ts";
import { limits } from "./limits.ts";
import { ManualClock } from "./raft-loop-harness.ts";
import { noMetrics } from "./runtime-metrics.ts";
import { StoreRecovery } from "./store-recovery.ts";

const voters = [1n, 2n, 3n];
const records = voters.map((id) => {
  const url = `http://r${id}.example`;
  return { id, name: `r${id}`, peerUrl: url, clientUrl: url, joinedIndex: 1n };
});
const context = encodeMemberRecords(records, 1);
const configuration = {
  index: 1n,
  configuration: { voters, outgoing: [], learners: [], learnersNext: [], context },
};

function offerAt(index: bigint, term = 3n): SnapshotOffer {
  return {
    from: 2n,
    to: 1n,
    term,
    snapshot: { index, term, configuration },
    landmarks: [{ index, term, timeMs: 0 }],
    snapshotId: `snapshot ${index}`,
    sizeBytes: 1,
    checksum: Buffer.of(),
    requested: true,
  };
}

/** Member 1 has committed entry 12 of term 3, and needs a snapshot at index 10 or later. */
function startRecovery({ aheadIndex }: { readonly aheadIndex?: bigint } = {}) {
  const clock = new ManualClock();
  const asked: bigint[] = [];
  const transfer = Promise.withResolvers<void>();
  const [install, failed, recovered] = [vi.fn(async () => {}), vi.fn(), vi.fn()];
  const begin = vi.fn(async (_offer: SnapshotOffer) => 0);
  const directory = {
    identity: { memberId: 1n },
    log: { durablePosition: () => ({ commit: 12n }), term: () => 3n },
    aheadIndex: () => aheadIndex,
    incoming: { begin, write: async () => {}, finish: async () => begin.mock.lastCall![0] },
    install,
  };
  const transport = {
    setPeers: () => {},
    requestSnapshot: ({ to }: { readonly to: bigint }) => asked.push(to),
    async *fetchSnapshot() {
      await transfer.promise;
      yield { offset: 0, data: Buffer.of(1), checksum: 0 };
    },
  };
  const recovery = new StoreRecovery({
    directory: directory as unknown as DataDirectory,
    transport: transport as unknown as PeerTransport,
    clock,
    limits,
    log: createLogger({ level: "silent", format: "json", name: "" }),
    metrics: noMetrics,
    minIndex: 10n,
    configuration,
    failed,
    recovered,
  });
  recovery.start();
  return { recovery, clock, asked, begin, endTransfer: transfer.resolve, install, failed, recovered };
}

test("asks the peers in turn, but not during a transfer or after it (B7)", async () => {
  const { recovery, clock, asked, endTransfer, recovered } = startRecovery();
  await clock.idle(2 * limits.recoveryAskMs);
  expect(asked).toEqual([2n, 3n, 2n]);
  recovery.offered(offerAt(10n));
  await clock.idle(limits.recoveryAskMs);
  endTransfer();
  await expect.poll(() => recovered).toHaveBeenCalledOnce();
  await clock.idle(2 * limits.recoveryAskMs);
  expect(asked).toHaveLength(3);
});

test("ignores a snapshot that is too old for the log", () => {
  const { recovery, begin, failed } = startRecovery();
  recovery.offered(offerAt(9n));
  expect(begin).not.toHaveBeenCalled();
  expect(failed).not.toHaveBeenCalled();
});

test.each([
  ["the snapshot is of another history", {}, 2n, 12n],
  ["an earlier process found the member ahead of a leader", { aheadIndex: 11n }, 3n, 11n],
])("stops and keeps the log if %s (B2)", (_name, options, term, index) => {
  const { recovery, begin, failed } = startRecovery(options);
  recovery.offered(offerAt(20n, term));
  expect(failed.mock.calls).toEqual([[new AheadOfLeaderError(index)]]);
  expect(begin).not.toHaveBeenCalled();
});

test("does not start the member if the installation fails", async () => {
  const { recovery, endTransfer, install, failed, recovered } = startRecovery();
  const error = new Error("the disk has failed");
  install.mockRejectedValue(error);
  recovery.offered(offerAt(20n));
  endTransfer();
  await expect.poll(() => failed.mock.calls).toEqual([[error]]);
  expect(recovered).not.toHaveBeenCalled();
});
