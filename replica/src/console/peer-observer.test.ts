import { beforeEach, expect, it } from "vitest";
import type { MemberReport } from "./console-state.ts";
import { PeerObserver } from "./peer-observer.ts";
import { sampleReport } from "./testing/sample-state.ts";

let nowMs: number;
let asked: string[];
let answer: (peerUrl: string) => Promise<MemberReport>;
let observer: PeerObserver;
beforeEach(() => {
  nowMs = 10_000;
  asked = [];
  answer = async () => sampleReport;
  observer = new PeerObserver({
    ask: (peerUrl) => {
      asked.push(peerUrl);
      return answer(peerUrl);
    },
    wallMs: () => nowMs,
  });
});

const a = { id: "a", peerUrl: "http://a" };
const b = { id: "b", peerUrl: "http://b" };

it("asks nobody without requests, and once for simultaneous requests", async () => {
  expect(asked).toEqual([]);
  await Promise.all(Array.from({ length: 50 }, () => observer.askAll([a, b])));
  for (let viewer = 0; viewer < 20; viewer++) await observer.askAll([a, b]);
  expect(asked).toEqual(["http://a", "http://b"]);
  expect(observer.observation("a")).toEqual({
    report: sampleReport,
    silentSinceMs: undefined,
    displaced: false,
  });
  nowMs += 1_000;
  await observer.askAll([a, b]);
  expect(asked).toHaveLength(4);
});

it("keeps the last answer of a peer that no longer answers, and the time since then", async () => {
  await observer.askAll([a]);
  answer = () => Promise.reject(new Error("gone"));
  for (let round = 0; round < 3; round++) {
    nowMs += 1_000;
    await observer.askAll([a]);
  }
  expect(observer.observation("a")).toEqual({
    report: sampleReport,
    silentSinceMs: 11_000,
    displaced: false,
  });
  answer = async () => sampleReport;
  nowMs += 1_000;
  await observer.askAll([a]);
  expect(observer.observation("a")?.silentSinceMs).toBeUndefined();
});

it("does not ask a peer again while a request is in progress, and does not delay the others", async () => {
  const { promise, resolve } = Promise.withResolvers<MemberReport>();
  answer = (peerUrl) => (peerUrl === "http://a" ? promise : Promise.resolve(sampleReport));
  void observer.askAll([a, b]);
  await expect.poll(() => observer.observation("b")).toBeDefined();
  nowMs += 1_000;
  await observer.askAll([a, b]);
  expect(asked).toEqual(["http://a", "http://b", "http://b"]);
  expect(observer.observation("a")).toBeUndefined();
  resolve(sampleReport);
});

it("drops former members and changed addresses, and works after the clock was set back", async () => {
  await observer.askAll([a, b]);
  nowMs = 0;
  await observer.askAll([{ id: "a", peerUrl: "http://elsewhere" }]);
  expect(asked.at(-1)).toBe("http://elsewhere");
  expect(observer.observation("b")).toBeUndefined();
});

it("asks at most 64 peers", async () => {
  await observer.askAll(
    Array.from({ length: 100 }, (_, at) => ({ id: String(at), peerUrl: `http://${at}` })),
  );
  expect(asked).toHaveLength(64);
});
