import type { Message } from "@bufbuild/protobuf";
import type {
  LeaseTimeToLiveResponse,
  RangeResponse,
  TxnResponse,
  WatchResponse,
} from "@rstore/proto/etcd/rpc";
import { announced } from "@rstore/proto/testing/skips";
import { describe, expect, it } from "vitest";
import { sample } from "../cluster/sample.ts";
import type { Call } from "./calls.ts";
import { describeFinding } from "./describe-difference.ts";
import { findComparableEtcd } from "./find-etcd.ts";
import { knownDifferences } from "./known-differences.ts";
import { type ComparisonOptions, compareOnce, roundCalls, runComparison } from "./run-comparison.ts";
import { bootEtcd, bootRstore } from "./servers.ts";

const found = findComparableEtcd();
const missing = "missing" in found && found.missing;
const program = "program" in found ? found.program : "";

const options: ComparisonOptions = {
  seed: 1,
  calls: 1_000,
  bootReference: () => bootEtcd(program),
  bootSubject: () => bootEtcd(program),
};

/** A test uses one seed for each of its rounds. The first seeds are that far apart, so no two tests make the same calls. */
const rounds = 5;
const firstSeeds = [0, 1, 2, 3].map((at) => Number(process.env.RSTORE_ETCD_SEED ?? 1) + at * rounds);

/** Answers of one type that are changed before they are compared. */
const tampered: Readonly<Record<string, (answer: never) => void>> = {
  "etcdserverpb.RangeResponse": (answer: RangeResponse) => {
    answer.count++;
  },
  "etcdserverpb.TxnResponse": (answer: TxnResponse) => {
    answer.succeeded = !answer.succeeded;
  },
  "etcdserverpb.LeaseTimeToLiveResponse": (answer: LeaseTimeToLiveResponse) => {
    answer.keys.pop();
  },
  "etcdserverpb.WatchResponse": (answer: WatchResponse) => {
    for (const { kv } of answer.events) kv!.version++;
  },
};

describe.skipIf(announced(missing))("the etcd API of rstore", { timeout: 600_000 }, () => {
  it.each(sample(firstSeeds, 1))(
    "answers as etcd does, on each of three replicas (seed %i)",
    async (seed) => {
      const { agreed, findings } = await runComparison({
        ...options,
        seed,
        calls: rounds * roundCalls,
        bootSubject: () => bootRstore(3),
      });
      expect(findings.map(describeFinding)).toEqual([]);
      expect(agreed).toBe(rounds * roundCalls);
    },
  );

  it("answers as etcd does to requests around the largest, and sends changes of their size to watches", async () => {
    const key = Buffer.from("a");
    const put = (bytes: number): Call => ({
      method: "Put",
      request: { key, value: Buffer.alloc(bytes, "v") },
    });
    const watches = [
      { key, prevKv: true },
      { key, prevKv: true, fragment: true },
    ];
    const lists: (readonly Call[])[] = [
      [put(1_572_000)],
      [put(1_572_864)],
      [put(2_000_000)],
      [
        { method: "WatchCreate", stream: 0, requests: watches },
        put(1_400_000),
        put(1_400_001),
        { method: "WatchDrain" },
      ],
    ];
    const differences = await compareOnce({ ...options, bootSubject: () => bootRstore(1) }, lists);
    expect(differences).toEqual(lists.map(() => undefined));
  });

  it("differs where docs/reference/etcd.md says so", async () => {
    const examples = knownDifferences.flatMap(({ example }) => (example === undefined ? [] : [example]));
    const differences = await compareOnce({ ...options, bootSubject: () => bootRstore(1) }, examples);
    expect(differences.map((difference) => difference?.at)).toEqual(examples.map(({ length }) => length - 1));
  });
});

describe.skipIf(announced(missing))("the comparison with etcd", { timeout: 600_000 }, () => {
  it("finds no difference between two etcds", async () => {
    const { agreed, findings } = await runComparison(options);
    expect(findings.map(describeFinding)).toEqual([]);
    expect(agreed).toBe(options.calls);
  });

  it.each(sample(Object.keys(tampered), 1))("notices a changed %s", async (type) => {
    const tamper = (answer: Message): void => {
      if (answer.$typeName === type) tampered[type]!(answer as never);
    };
    const { findings } = await runComparison({ ...options, tamper, differencesMax: 1 });
    expect(findings).toHaveLength(1);
  });
});
