import { X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { createAuthority, issueCertificate } from "./issue.ts";

test.each([
  ["::ffff:192.0.2.1", "::ffff:c000:201"],
  ["64:ff9b::192.0.2.1", "64:ff9b::c000:201"],
  ["fe80::1%eth0", "fe80::1"],
])("a certificate for %s has that address", async (host, address) => {
  const validity = { startsMs: 0, endsMs: 1_000 };
  const authority = await createAuthority("authority", validity);
  const { cert } = await issueCertificate(authority, { name: "server", hosts: [host], ...validity });
  expect(new X509Certificate(cert).checkIP(address)).toBe(address);
});
