import { execFileSync } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { expect, onTestFinished, test, vi } from "vitest";
import { type CertificateFiles, readCertificate } from "./certificate.ts";
import { ServerCertificate } from "./server-certificate.ts";

vi.mock("./certificate.ts", { spy: true });
const actual = await vi.importActual<typeof import("./certificate.ts")>("./certificate.ts");

/** The files of a certificate, and the texts of its successor. The clock stops, so the files stay new on a busy machine. */
async function beforeRenewal() {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const nowMs = Date.now();
  const now = vi.spyOn(Date, "now").mockReturnValue(nowMs);
  onTestFinished(() => now.mockRestore());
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

/** Writes all new files just before the second reading. */
function completeRenewal({ files, next }: Awaited<ReturnType<typeof beforeRenewal>>): void {
  vi.mocked(readCertificate)
    .mockImplementationOnce(actual.readCertificate)
    .mockImplementationOnce(() => {
      for (const file of ["certFile", "keyFile", "caFile"] as const) writeFileSync(files[file], next[file]);
      return actual.readCertificate(files);
    });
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
  completeRenewal({ files, next });
  expect(String((await open(files)).current.cert).trim()).toBe(next.certFile.trim());
});

test("a port opens although a renewal has removed the files", async () => {
  const { files, next } = await beforeRenewal();
  for (const file of Object.values(files)) rmSync(file);
  completeRenewal({ files, next });
  expect(String((await open(files)).current.cert).trim()).toBe(next.certFile.trim());
});

test("a wrong certificate in a pipe is refused without a retry, which would wait for ever", async () => {
  const { files, next } = await beforeRenewal();
  rmSync(files.certFile);
  execFileSync("mkfifo", [files.certFile]);
  void writeFile(files.certFile, next.certFile);
  await expect(open(files)).rejects.toThrow("does not belong to the first certificate");
});

test("unusable files that have not changed lately are refused at the first reading", async () => {
  const { files } = await beforeRenewal();
  writeFileSync(files.certFile, "");
  vi.mocked(Date.now).mockReturnValue(Date.now() + 3_600_000);
  await expect(open(files)).rejects.toThrow("contains no certificate");
  expect(readCertificate).toHaveBeenCalledTimes(1);
});

test("unusable files are refused although the clock of their file system is ahead", async () => {
  const { files } = await beforeRenewal();
  writeFileSync(files.certFile, "");
  vi.mocked(Date.now).mockReturnValue(0);
  await expect(open(files)).rejects.toThrow("contains no certificate");
});
