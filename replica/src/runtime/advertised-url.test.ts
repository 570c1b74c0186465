import { expect, test } from "vitest";
import { loopbackBehind, unreachableBy } from "./advertised-url.ts";

test.each([
  ["http://0.0.0.0:4101", "nowhere"],
  ["http://0:4101", "nowhere"],
  ["http://[::0]:4101", "nowhere"],
  ["a.example:4101", "nowhere"],
  ["http://localhost:4101", "local"],
  ["http://127.0.0.2:4101", "local"],
  ["http://[::1]:4101", "local"],
  ["http://10.0.0.0:4101", undefined],
  ["http://[2001:db8::]:4101", undefined],
  ["http://localhost.example:4101", undefined],
])("others reach %s: %s", (url, why) => {
  expect(unreachableBy(url)).toBe(why);
});

test.each([
  ["a.example", "127.0.1.1", "127.0.1.1"],
  ["a.example", "::1", "::1"],
  ["a.example", "10.0.0.1", undefined],
  ["a.example", "2001:db8::1", undefined],
  ["localhost", "127.0.0.1", undefined],
  ["127.0.0.1", "127.0.0.1", undefined],
  ["::1", "::1", undefined],
])("listening at %s, which resolves to %s, is loopback by surprise: %s", async (host, address, found) => {
  expect(await loopbackBehind(host, async () => ({ address }))).toBe(found);
});
