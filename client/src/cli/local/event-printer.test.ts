import { PassThrough } from "node:stream";
import type { Plan, PlanInput, SlotAddress, StoredResource } from "@rstore/operator/local";
import { expect, test } from "vitest";
import { EventPrinter } from "./event-printer.ts";
import { LocalOutput } from "./local-output.ts";

function newPrinter(): { printer: EventPrinter; printed: () => string } {
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const output = new LocalOutput({ stdin, stdout, stderr, env: {}, cwd: "/" });
  const printer = new EventPrinter(output, { clientPort: 4001, peerPort: 4101, metricsPort: 4201 }, "/store");
  const printed = (): string =>
    stdout.readableLength === 0 ? "" : String(stdout.read(stdout.readableLength));
  return { printer, printed };
}

test("a missing leader is reported as trouble only after the store was ready", () => {
  const { printer, printed } = newPrinter();
  const lost = { level: "trouble", reason: "NotObserved", message: "no member answered" };
  const turn = (isReady: boolean, findings: readonly object[]): string => {
    const status = {
      observedGeneration: 1,
      readyReplicas: 1,
      members: [{ role: "Leader", health: "Healthy" }],
      conditions: [
        { type: "Available", status: isReady ? "True" : "Unknown" },
        { type: "Progressing", status: "False", reason: "Settled" },
      ],
    };
    const resource = { metadata: { generation: 1 }, spec: { replicas: 1 }, status };
    printer.onTurn(
      resource as unknown as StoredResource,
      { findings, steps: [] } as unknown as Plan,
      {} as PlanInput,
    );
    return printed();
  };
  expect(turn(false, [lost])).toBe("rstore | waiting until a majority of the replicas answers\n");
  expect(turn(true, [])).toContain("rstore is ready");
  expect(turn(false, [lost])).toBe("rstore | NotObserved: no member answered\n");
});

test("a lost majority is printed once, with only the advice of its message", () => {
  const { printer, printed } = newPrinter();
  const findings = [{ level: "trouble", reason: "MajorityLost", message: "lost. Put them back" }];
  const resource = { metadata: { generation: 1 }, spec: { replicas: 3 }, status: {} };
  const turn = (): void =>
    printer.onTurn(resource as StoredResource, { findings, steps: [] } as unknown as Plan, {} as PlanInput);
  turn();
  turn();
  expect(printed()).toBe("rstore | lost. Put them back\n");
});

test("lost connections between replicas are not printed while all replicas stop", () => {
  const { printer, printed } = newPrinter();
  const log = (slot: number, ...lines: readonly string[]): void => {
    for (const line of lines) printer.onReplicaLine({ slot, name: `r${slot}` } as SlotAddress, line);
  };
  const lost = "[08:42:01.945] WARN: the connection to member 9fd18bfb7d193819 is lost: closed";
  log(0, lost);
  expect(printed()).toContain(lost);
  printer.end();
  log(0, lost);
  log(1, "ERROR: first");
  log(0, '    msgId: "peer.lost"');
  log(1, "    field: 1");
  log(0, "ERROR: second");
  expect(printed()).toBe("r1     | ERROR: first\nr1     |     field: 1\nr0     | ERROR: second\n");
  log(0, "[08:42:01.946] WARN: in other words", '    msgId: "peer.lost"', "    peer: 1");
  log(0, "[08:42:01.947] WARN: low", '    msgId: "disk.low"');
  expect(printed()).toBe('r0     | [08:42:01.947] WARN: low\nr0     |     msgId: "disk.low"\n');
});

test.each(["printAddresses", "onSpecChanged"] as const)(
  "%s names the origins that replicas don't get",
  (event) => {
    const { printer, printed } = newPrinter();
    const allowedOrigins = ["*", "http://localhost:*", "https://App.example:443", "http://app.example:99999"];
    printer[event](
      { metadata: { generation: 1 }, spec: { replicas: 1, allowedOrigins } } as StoredResource,
      [],
    );
    expect(printed().match(/\S+(?= matches no page)/g)).toEqual([
      "http://localhost:*",
      "http://app.example:99999",
    ]);
  },
);
