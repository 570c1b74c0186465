import { expect, it } from "vitest";
import { specSchema } from "../../api/v1alpha1/spec-schema.ts";
import { type ObserveParts, observe } from "./observe.ts";

it("a slot whose process has ended is silent since then, and not since an earlier outage", async () => {
  const resource = { metadata: { generation: 1 }, spec: specSchema.parse({}), status: {} };
  const kept = { resource, outages: new Map(), removed: new Map(), handovers: [] };
  const reportAt = async (nowMs: number, process?: object) => {
    const replicas = { slots: () => [0], claim: () => "claim-0", process: () => process };
    return (await observe({ ...kept, replicas, nowMs } as unknown as ObserveParts)).input.slots[0]?.report;
  };
  await reportAt(1000);
  await reportAt(2000, { uid: "process-1" });
  expect(await reportAt(60_000)).toEqual({ kind: "silent", since: 60_000 });
});

it.each([
  ["is starting if it has never answered", false, "Starting"],
  ["is not starting if it has answered before", true, undefined],
])("a process that does not answer %s", async (_, hasAnswered, waiting) => {
  const resource = { metadata: { generation: 1 }, spec: specSchema.parse({}), status: {} };
  const replicas = { slots: () => [0], claim: () => "claim-0", process: () => ({ uid: "p", hasAnswered }) };
  const parts = { resource, outages: new Map(), removed: new Map(), handovers: [], replicas, nowMs: 0 };
  const { input } = await observe(parts as unknown as ObserveParts);
  expect(input.slots[0]?.replica?.waiting).toBe(waiting);
});
