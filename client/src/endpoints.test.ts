import { create } from "@bufbuild/protobuf";
import { ResponseHeaderSchema } from "@rstore/proto/rstore/v1/kv";
import { expect, onTestFinished, test } from "vitest";
import { connectWith } from "./connection.ts";
import { Endpoints } from "./endpoints.ts";
import { connectByFetch } from "./fetch-connection.ts";
import { normalUrl } from "./normal-url.ts";

const [a, b, c] = ["http://a:1", "http://b:1", "http://c:1"] as const;

function header(term: bigint, leaderClientUrl: string, clusterId = 1n) {
  return create(ResponseHeaderSchema, { term, leaderClientUrl, clusterId });
}

test("follows the leader of the highest term; responses without a leader change nothing", () => {
  const endpoints = new Endpoints([a, b], connectWith());
  endpoints.observe(header(3n, b));
  expect(endpoints.forLeader(0).url).toBe(b);
  endpoints.observe(header(2n, a));
  endpoints.observe(header(4n, ""));
  expect(endpoints.leaderUrl).toBe(b);
  endpoints.observe(header(4n, a));
  expect(endpoints.forLeader(0).url).toBe(a);
});

test("follows the leader of a restored store, whose terms begin anew", () => {
  const endpoints = new Endpoints([a, b], connectWith());
  endpoints.observe(header(37n, a));
  endpoints.observe(header(2n, b, 2n));
  expect(endpoints.leaderUrl).toBe(b);
  endpoints.observe(header(1n, a, 2n));
  expect(endpoints.leaderUrl).toBe(b);
});

test("a failing leader is avoided for increasing times, and then tried again", () => {
  const endpoints = new Endpoints([a, b], connectWith());
  endpoints.observe(header(3n, a));
  endpoints.failed(endpoints.at(a), 0);
  expect(endpoints.forLeader(50).url).toBe(b);
  expect(endpoints.forLeader(101).url).toBe(a);
  endpoints.failed(endpoints.at(a), 101);
  expect(endpoints.forLeader(250).url).toBe(b);
  endpoints.succeeded(endpoints.at(a));
  expect(endpoints.forLeader(250).url).toBe(a);
});

test("if all endpoints have failed, the one with the earliest retry time is used", () => {
  const endpoints = new Endpoints([a, b], connectWith());
  endpoints.failed(endpoints.at(b), 0);
  endpoints.failed(endpoints.at(a), 10);
  expect(endpoints.any(20).url).toBe(b);
});

test.each([
  ["HTTP/2", connectWith()],
  ["fetch", connectByFetch],
])(
  "with %s, a former member is unavailable, and only a closed client says that it is closed",
  async (_, connect) => {
    const endpoints = new Endpoints([a], connect);
    const former = endpoints.at(b);
    endpoints.learn({ clusterId: 1n, configurationIndex: 5n, urls: [a] });
    await expect(former.connection.open()).rejects.toMatchObject({ reason: "unavailable", applied: "no" });
    await endpoints.close();
    await expect(endpoints.at(a).connection.open()).rejects.toMatchObject({ reason: "closed" });
  },
);

test("learned endpoints of former members are removed; configured ones are kept", () => {
  const endpoints = new Endpoints([a], connectWith());
  const learn = (configurationIndex: bigint, ...urls: readonly string[]) =>
    endpoints.learn({ clusterId: 1n, configurationIndex, urls });
  learn(5n, b, c);
  expect(endpoints.urls).toEqual([a, b, c]);
  learn(6n, c, "not a url at all ://");
  expect(endpoints.urls).toEqual([a, c]);
  learn(7n);
  expect(endpoints.urls).toEqual([a, c]);
  // A replica that lags.
  learn(5n, b);
  expect(endpoints.urls).toEqual([a, c]);
});

test("the number of learned endpoints is limited", () => {
  const endpoints = new Endpoints([a], connectWith());
  for (let i = 0; i < 100; i++) endpoints.observe(header(BigInt(i), `http://leader-${i}:1`));
  expect(endpoints.urls.length).toBeLessThanOrEqual(33);
  expect(endpoints.urls).toContain(a);
  expect(endpoints.forLeader(0).url).toBe("http://leader-99:1");
});

test("URLs are compared by their origin", () => {
  expect(normalUrl("127.0.0.1:4001")).toBe("http://127.0.0.1:4001");
  expect(normalUrl("http://Host:80/path/")).toBe("http://host");
  expect(normalUrl("https://host:443")).toBe("https://host");
  expect(normalUrl("ftp://host")).toBe("");
  expect(normalUrl("")).toBe("");
});

test("the first folder of a path is not taken for a host", () => {
  const paths = ["/api", " /var/run/rstore.sock", "./api", "../api"];
  expect(paths.map(normalUrl)).toEqual(["", "", "", ""]);
  expect(normalUrl("//host:4001")).toBe("http://host:4001");
});

test("a stray character before the scheme does not turn the scheme into a host", () => {
  expect(normalUrl('"http://host:4001"')).toBe("");
  expect(normalUrl("ENDPOINT=http://host:4001")).toBe("");
});

test.each([" http://host:4001 ", " host:4001 "])("spaces around the endpoint %j are ignored", (text) => {
  expect(normalUrl(text)).toBe("http://host:4001");
});

test("with https endpoints only, members that advertise http URLs are called over TLS", () => {
  const urlsOf = (given: string[]): string[] => {
    const endpoints = new Endpoints(given, connectWith());
    onTestFinished(() => endpoints.close());
    const urls = ["http://a.example:1", "http://b.example:1"];
    endpoints.learn({ clusterId: 1n, configurationIndex: 1n, urls });
    return endpoints.urls;
  };
  expect(urlsOf(["https://a.example:1"])).toEqual(["https://a.example:1", "https://b.example:1"]);
  expect(urlsOf(["http://a.example:1"])).toEqual(["http://a.example:1", "http://b.example:1"]);
});
