import dns from "node:dns";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { sharedLookup } from "./shared-lookup.ts";

type End = (error: Error | null, address?: string) => void;

/** The lookups that have reached the system, and have not ended. */
const lookups: { readonly host: string; readonly end: End }[] = [];
const hosts = () => lookups.map(({ host }) => host);
const noAnswer = Object.assign(new Error("no answer"), { code: "EAI_AGAIN" });

beforeEach(() => {
  const lookup = (host: string, _options: unknown, end: End) => lookups.push({ host, end });
  vi.spyOn(dns, "lookup").mockImplementation(lookup as never);
});
afterEach(() => {
  for (const { end } of lookups.splice(0)) end(null, "192.0.2.1");
  vi.restoreAllMocks();
});

/** Starts lookups of a host. Each address or error code is added to the returned array when it arrives. */
function ask(host: string, times = 1): unknown[] {
  const results: unknown[] = [];
  for (let time = 0; time < times; time++) {
    sharedLookup(host, {}, (error, address) => results.push(error?.code ?? address));
  }
  return results;
}

test("a lookup that hangs is repeated once, and all callers get the first answer", () => {
  const results = ask("a.example", 3);
  expect(hosts()).toEqual(["a.example", "a.example"]);
  lookups.pop()!.end(null, "192.0.2.7");
  lookups.pop()!.end(noAnswer);
  expect(results).toEqual(["192.0.2.7", "192.0.2.7", "192.0.2.7"]);
});

test("callers for one host share a single lookup while another host is being looked up", () => {
  ask("b.example");
  ask("c.example", 3);
  expect(hosts()).toEqual(["b.example", "c.example"]);
});

test("after the name server failed to answer for a host, only one lookup of it runs at a time", () => {
  const results = ask("d.example");
  lookups.pop()!.end(noAnswer);
  expect(results).toEqual(["EAI_AGAIN"]);
  ask("d.example", 3);
  expect(hosts()).toEqual(["d.example"]);
});

test("the list of hosts without a DNS answer keeps only the newest 1,000", () => {
  for (let name = 0; name <= 1000; name++) {
    ask(`${name}.example`);
    lookups.pop()!.end(noAnswer);
  }
  ask("0.example", 2);
  expect(hosts()).toEqual(["0.example", "0.example"]);
});

test("an answer is not kept, so a host can move (C3)", () => {
  ask("e.example");
  lookups.pop()!.end(null, "192.0.2.7");
  const results = ask("e.example");
  lookups.pop()!.end(null, "192.0.2.8");
  expect(results).toEqual(["192.0.2.8"]);
});
