import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { expect, test } from "vitest";
import { opensslAuthority } from "../../testing/test-authority.ts";
import { createAnchor, createAuthority, issueCertificate } from "./issue.ts";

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

test("an authority with explicit curve parameters signs nothing, because clients refuse it (RFC 5480 §2.1.1)", async () => {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256", paramEncoding: "explicit" });
  const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const authority = opensslAuthority({ name: "authority", key });
  const validity = { startsMs: 0, endsMs: 1_000 };
  const advice = "-param_enc named_curve";
  await expect(createAnchor(authority, validity)).rejects.toThrow(advice);
  await expect(issueCertificate(authority, { name: "a", hosts: [], ...validity })).rejects.toThrow(advice);
});
