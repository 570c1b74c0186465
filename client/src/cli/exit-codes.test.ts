import { readFileSync } from "node:fs";
import { quotaError } from "@rstore/proto/testing/quota-error";
import { expect, it } from "vitest";
import { RstoreError } from "../errors.ts";
import { peerPortError } from "../peer-url.ts";
import { adviceFrom, exitCodes, messageFrom } from "./exit-codes.ts";

function failedBy(code: string): RstoreError {
  return new RstoreError("unavailable", "can't connect", { cause: Object.assign(new Error(), { code }) });
}

it("docs/reference/cli.md has a row for each exit code", () => {
  const reference = readFileSync(new URL("../../../docs/reference/cli.md", import.meta.url), "utf8");
  expect(Object.values(exitCodes).filter((code) => !reference.includes(`\n| ${code} | `))).toEqual([]);
});

it("the advice distinguishes an unknown host name from a replica that does not run", () => {
  expect(adviceFrom(failedBy("ENOTFOUND"))).toMatch(/host name is unknown.*--endpoints http:/);
  const refused = new RstoreError("unavailable", "connect ECONNREFUSED 127.0.0.1:4001");
  expect(adviceFrom(refused)).toMatch(/is a replica running there/);
  const port =
    "the server refused the connection: this port requires a certificate of a member or an administrator";
  expect(adviceFrom(new RstoreError("unavailable", port))).toMatch(/--cert-file/);
  const metrics = new RstoreError("unavailable", "can't connect to http://127.0.0.1:4201: Protocol error");
  expect(adviceFrom(metrics)).toMatch(/another service answers.*4001/);
  const proxy = new RstoreError("unavailable", "https://a answered HTTP 502 (text/html)");
  expect(adviceFrom(proxy)).toMatch(/is a replica running there/);
});

it.each([
  ["https://a answered HTTP 500 (text/html)", /is a replica running there/],
  ["https://a answered HTTP 429 (text/html)", /raise the limit of that proxy/],
  ["https://a answered HTTP 431 (text/html)", /limit for headers/],
])("the advice for '%s' does not call the address wrong", (message, advice) => {
  expect(adviceFrom(new RstoreError("unavailable", message))).toMatch(advice);
});

it.each(["INVALID_PURPOSE", "INVALID_CA", "PATH_LENGTH_EXCEEDED", "UNSPECIFIED"])(
  "the advice for a certificate that fails with %s is to replace it, and not to start a replica",
  (code) => expect(adviceFrom(failedBy(code))).toContain("have a new certificate issued"),
);

it.each([
  "read ECONNRESET",
  "write EPIPE",
  "Client network socket disconnected before secure TLS connection was established",
])("the advice for %s names the limit of connections", (problem) => {
  const closed = new RstoreError("unavailable", `can't connect to http://a:4001: ${problem}`);
  expect(adviceFrom(closed)).toContain("--connections-max");
});

it("the advice for EADDRNOTAVAIL says that this host has no free local port", () => {
  const message = "can't connect to http://a:4001: connect EADDRNOTAVAIL 10.0.0.1:4001 - Local (0.0.0.0:0)";
  expect(adviceFrom(new RstoreError("unavailable", message))).toMatch(/^this host has no free local port/);
});

it("a revision that is not reached is not reported as a missing majority", () => {
  const late = new RstoreError("deadline-exceeded", "it has 2", { facts: { revision: 2n } });
  expect(adviceFrom(late)).toMatch(/has not reached that revision yet/);
  expect(adviceFrom(new RstoreError("deadline-exceeded", "no answer"))).toMatch(/too busy.* a majority/);
});

it("the advice for a timeout names a slow link as a cause", () => {
  expect(adviceFrom(new RstoreError("deadline-exceeded", "no complete answer"))).toContain("link");
});

it("a timeout after a refused connection is not reported as a missing majority", () => {
  const message =
    "no answer within 2000 ms; an earlier attempt failed: this port requires TLS: use an https URL";
  expect(adviceFrom(new RstoreError("deadline-exceeded", message))).toMatch(/change the URL/);
  const cause = Object.assign(new Error("expired"), { code: "CERT_HAS_EXPIRED" });
  expect(adviceFrom(new RstoreError("deadline-exceeded", "no answer", { cause }))).toMatch(/new certificate/);
});

it("a member that catches up is not reported as a missing majority", () => {
  const behind = new RstoreError("deadline-exceeded", "ask another one", { facts: { subject: "lag" } });
  expect(adviceFrom(behind)).toBeUndefined();
});

it("advice refers to the logs of the replicas by the request id", () => {
  const lost = new RstoreError("outcome-unknown", "no answer", { facts: { requestId: "3f9a1c2b00-1a" } });
  expect(adviceFrom(lost)).toMatch(/request 3f9a1c2b00-1a\.$/);
});

it("a caller whose own certificate is refused is not advised to change that of the replica", () => {
  const refused = "the certificate of the caller is not accepted: it expired at 2026-05-04T10:00:00.000Z";
  expect(adviceFrom(new RstoreError("unavailable", refused))).toMatch(/--cert-file/);
});

it("an authority's file without the root certificate gets its own advice", () => {
  expect(adviceFrom(failedBy("UNABLE_TO_GET_ISSUER_CERT"))).toMatch(/append the root/);
});

it("a certificate that is not valid yet is first blamed on the clock", () => {
  expect(adviceFrom(failedBy("CERT_NOT_YET_VALID"))).toMatch(/^check the clock/);
});

it("a cluster version that a setting holds back is not blamed on old replicas", () => {
  const held = new RstoreError("unsupported-version", "member c limits it to 1 (clusterVersionMax)");
  expect(adviceFrom(held)).toMatch(/^`rstore status` shows .* who holds it back/);
});

it.each([
  ["unavailable", { subject: "connection" }, true],
  ["deadline-exceeded", { subject: "connection" }, true],
  ["unavailable", {}, false],
] as const)(
  "only a silent replica may be far away, and need a longer timeout: %s %j",
  (reason, facts, isSilent) => {
    expect(adviceFrom(new RstoreError(reason, "any text", { facts }))?.includes("raise --timeout")).toBe(
      isSilent,
    );
  },
);

it("a connection that is not made in time is not reported as a missing majority", () => {
  const late = new RstoreError("deadline-exceeded", "no connection", { facts: { subject: "connection" } });
  expect(adviceFrom(late)).toMatch(/is a replica running there/);
  expect(adviceFrom(peerPortError(late))).toMatch(/needs that peer port/);
});

it("another service at a peer URL is not taken for a port that can't be reached", () => {
  const metrics = new RstoreError("unavailable", "can't connect to http://127.0.0.1:4201: Protocol error");
  expect(adviceFrom(peerPortError(metrics))).toMatch(/another service answers.*4101/);
});

it.each([
  ["ENOTFOUND", /needs that peer port/],
  ["ERR_TLS_CERT_ALTNAME_INVALID", /host of its peer URL/],
  ["SELF_SIGNED_CERT_IN_CHAIN", /--ca-file/],
])("%s at a peer port is not blamed on --endpoints", (code, advice) => {
  expect(adviceFrom(peerPortError(failedBy(code)))).toMatch(advice);
});

it.each(["SELF_SIGNED_CERT_IN_CHAIN", "UNABLE_TO_VERIFY_LEAF_SIGNATURE"])(
  "%s at a peer port advises one file with the authorities of both ports",
  (code) => {
    expect(adviceFrom(peerPortError(failedBy(code)))).toMatch(/different authorities, put both/);
  },
);

it.each([
  ["a write", quotaError()],
  ["a synchronous write", Object.assign(new Error("UNKNOWN: unknown error, write"), { errno: -122 })],
])("the message names a quota that has refused %s", (_, cause) => {
  const error = new Error(`can't write a.tgz: ${cause.message}`, { cause });
  expect(messageFrom(error)).toBe("can't write a.tgz: EDQUOT: disk quota exceeded, write");
});

it("the advice for a server without HTTP/2 names a proxy, and not a new cluster", () => {
  const message = "can't connect to https://a: the server does not use HTTP/2; is it an rstore client port?";
  expect(adviceFrom(new RstoreError("unavailable", message))).toMatch(/proxy.*HTTP\/2/);
});
