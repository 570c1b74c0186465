import { X509Certificate } from "node:crypto";
import { opensslAuthority } from "@rstore/proto/testing/test-authority";
import { expect, it } from "vitest";
import { callerFrom, isValidFor } from "./port-caller.ts";

const url = "http://a.example:4101";

function certificate(name: string, ...extensions: string[]): X509Certificate {
  return new X509Certificate(opensslAuthority({ name, extensions }).cert);
}

it("a certificate for servers with the name of a host is that of the member there", () => {
  const member = certificate("a", "subjectAltName=DNS:a.example", "extendedKeyUsage=serverAuth,clientAuth");
  expect(callerFrom(member)?.isAt(url)).toBe(true);
  expect(callerFrom(member)?.isAdministrator).toBe(false);
});

it("a certificate for clients is not that of a member, even with the name of its host", () => {
  const client = certificate("a", "subjectAltName=DNS:a.example", "extendedKeyUsage=clientAuth");
  expect(callerFrom(client)).toBeUndefined();
});

it("an administrator is not the member whose host its certificate names", () => {
  const name = "alice/O=rstore:administrators";
  const caller = callerFrom(certificate(name, "subjectAltName=DNS:a.example", "extendedKeyUsage=clientAuth"));
  expect(caller?.isAdministrator).toBe(true);
  expect(caller?.isAt(url)).toBe(false);
});

it("the common name does not make a certificate valid for a host", () => {
  expect(isValidFor(certificate("a.example", "subjectAltName=IP:192.0.2.1"), url)).toBe(false);
});
