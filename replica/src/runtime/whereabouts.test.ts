import { expect, it } from "vitest";
import { isOutdated, updated } from "./whereabouts.ts";

const record = { name: "a", peerUrl: "http://a:4101", clientUrl: "http://a:4001" };

it.each([
  ["http://a:4001", "https://a:4001", true],
  ["https://a:4001", "http://a:4001", true],
  ["http://a:4001", "http://a:4001", false],
  ["https://proxy.example", "http://a:4001", false],
  ["http://a:4001", "", false],
])("the URL for clients %s becomes %s: %s", (recorded, reported, expected) => {
  expect(isOutdated({ ...record, clientUrl: recorded }, { ...record, clientUrl: reported })).toBe(expected);
});

it("another name alone changes no record", () => {
  expect(isOutdated(record, { ...record, name: "b" })).toBe(false);
});

it.each([
  ["http://b:4101", "b"],
  ["http://a:4102", "b"],
  ["https://a:4101", "a"],
])("a member that returns at %s with the name b is called %s", (peerUrl, name) => {
  const reported = { name: "b", peerUrl, clientUrl: "http://b:4001" };
  expect(updated(record, reported)).toEqual({ ...reported, name });
});
