import { writeFileSync } from "node:fs";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { expect, onTestFinished, test, vi } from "vitest";
import { type CertificateFiles, readCertificate } from "./certificate.ts";
import { ServerCertificate } from "./server-certificate.ts";

vi.mock("./certificate.ts", { spy: true });

/** The files of a certificate, and the texts of its successor. */
async function beforeRenewal() {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  vi.mocked(readCertificate).mockClear();
  const { certFile, keyFile } = await authority.issue("old");
  const { cert, key } = await authority.issue("new");
  const files = { certFile, keyFile, caFile: authority.caFile };
  return { files, next: { certFile: cert, keyFile: key, caFile: authority.cert } };
}

async function open(files: CertificateFiles): Promise<ServerCertificate> {
  const certificate = await ServerCertificate.open({ files, port: "members" });
  certificate.close();
  return certificate;
}

test.each([
  ["has emptied the certificate", "certFile", 0],
  ["has written a part of the certificate", "certFile", 200],
  ["has written the certificate and not yet its key", "certFile", undefined],
  ["has emptied the key", "keyFile", 0],
  ["has emptied the authorities", "caFile", 0],
] as const)("a port opens although a renewal %s", async (_, name, length) => {
  const { files, next } = await beforeRenewal();
  writeFileSync(files[name], next[name].slice(0, length));
  vi.mocked(readCertificate).mockImplementationOnce(() =>
    readCertificate(files).finally(() => {
      for (const file of ["certFile", "keyFile", "caFile"] as const) writeFileSync(files[file], next[file]);
    }),
  );
  expect(String((await open(files)).current.cert).trim()).toBe(next.certFile.trim());
});

test("unusable files that have not changed lately are refused at the first reading", async () => {
  const { files } = await beforeRenewal();
  writeFileSync(files.certFile, "");
  const laterMs = Date.now() + 60_000;
  using _now = vi.spyOn(Date, "now").mockReturnValue(laterMs);
  await expect(open(files)).rejects.toThrow("contains no certificate");
  expect(readCertificate).toHaveBeenCalledTimes(1);
});

test("unusable files are refused although the clock of their file system is ahead", async () => {
  const { files } = await beforeRenewal();
  writeFileSync(files.certFile, "");
  using _now = vi.spyOn(Date, "now").mockReturnValue(0);
  await expect(open(files)).rejects.toThrow("contains no certificate");
}, 30_000);
