import { expect, it } from "vitest";
import { FakeClock } from "../../testing/fake-clock.ts";
import { FakeKubeClient } from "../../testing/fake-kube-client.ts";
import { EventRecorder, type EventText } from "./event-recorder.ts";

function setup() {
  const client = new FakeKubeClient();
  const clock = new FakeClock();
  const calls: string[] = [];
  const said: string[] = [];
  client.before = (call) => void calls.push(call);
  const events = new EventRecorder({
    client,
    clock,
    controller: "rstore.dev/operator",
    instance: "operator-0",
    failed: (reason, message) => said.push(`${reason}: ${message}`),
  });
  const sent = () =>
    [...client.objects.values()] as unknown as {
      metadata: { name: string };
      note: string;
      series?: { count: number };
    }[];
  return { client, clock, calls, said, events, sent };
}

function store(uid = "u1") {
  return {
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { name: "demo", namespace: "ns", uid },
  };
}

function event(note: string): EventText {
  return { type: "Normal", reason: "RestartReplica", action: "RestartReplica", note };
}

it("a repeated event is created once, and its count is updated from time to time", async () => {
  const { clock, calls, events, sent } = setup();
  for (let i = 0; i < 10; i += 1) {
    await events.record(store(), event("why"));
    await clock.advance(10_000);
  }
  expect(sent()).toMatchObject([{ note: "why", reason: "RestartReplica", type: "Normal" }]);
  expect(sent()[0]).toMatchObject({
    regarding: { kind: "ReplicatedStore", name: "demo", namespace: "ns", uid: "u1" },
    metadata: { namespace: "ns" },
    reportingController: "rstore.dev/operator",
  });
  expect(calls).toEqual(["create", "patch", "patch", "patch"]);
  expect(sent()[0]?.series?.count).toBe(10);
});

it("names sort in the order of the events, because `kubectl describe` lists events by name", async () => {
  const { events, sent } = setup();
  const notes = Array.from({ length: 20 }, (_, i) => `step ${i}`);
  await Promise.all(notes.map((note) => events.record(store(), event(note))));
  const listed = sent().toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  expect(listed.map(({ note }) => note)).toEqual(notes);
});

it("an event is created again after ten minutes", async () => {
  const { clock, events, sent } = setup();
  await events.record(store(), event("why"));
  await clock.advance(10 * 60_000);
  await events.record(store(), event("why"));
  expect(sent()).toHaveLength(2);
});

it("events of one object are limited, without an effect on other objects", async () => {
  const { clock, events, sent } = setup();
  for (let i = 0; i < 100; i += 1) await events.record(store("u1"), event(`reason ${i}`));
  expect(sent()).toHaveLength(25);
  await events.record(store("u2"), event("of another"));
  expect(sent()).toHaveLength(26);
  await clock.advance(60_000);
  for (let i = 200; i < 300; i += 1) await events.record(store("u1"), event(`reason ${i}`));
  expect(sent()).toHaveLength(29);
});

it("an error is reported and has no other effect", async () => {
  const { client, events, said } = setup();
  client.before = () => {
    throw new Error("no such luck");
  };
  await events.record(store(), event("why"));
  expect(said).toEqual(["RestartReplica: no such luck"]);
});

it.each([
  ["x", 1_021],
  ["é", 510],
  ["😀", 255],
])("a long note of %s is cut at the API's limit of 1,024 bytes", async (character, count) => {
  const { events, sent } = setup();
  await events.record(store(), event(character.repeat(1_025)));
  expect(sent()[0]?.note).toBe(`${character.repeat(count)}…`);
});
