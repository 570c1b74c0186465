import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createStoreAuthority, isIssuedBy } from "../../certificates/store-certificates.ts";
import { LocalCertificates, tlsFiles } from "./local-certificates.ts";
import { openStore, storeFiles } from "./open-store.ts";

test.each(["ca", "caKey"] as const)(
  "without the file %s, all certificates are issued again",
  async (lost) => {
    const folder = mkdtempSync(join(tmpdir(), "rstore-certificates-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const files = tlsFiles(folder);
    const start = () => new LocalCertificates(folder).administrator(Date.now());
    expect(await start()).toEqual(await start());
    rmSync(files[lost]);
    await start();
    for (const file of [files.replica, files.admin])
      expect(isIssuedBy(readFileSync(file, "utf8"), readFileSync(files.ca, "utf8"))).toBe(true);
  },
);

test("only the owner may read the private keys", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-certificates-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  await new LocalCertificates(folder).administrator(Date.now());
  const { caKey, replicaKey, adminKey } = tlsFiles(folder);
  for (const file of [caKey, replicaKey, adminKey]) expect(statSync(file).mode & 0o777, file).toBe(0o600);
});

test("an authority of the user is neither replaced nor wiped", async () => {
  const folder = mkdtempSync(join(tmpdir(), "rstore-certificates-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const { ca, caKey } = tlsFiles(folder);
  const running = new LocalCertificates(folder);
  await running.administrator(Date.now());
  expect(storeFiles(folder)).toContain(caKey);

  const { cert } = await createStoreAuthority("other", Date.now());
  writeFileSync(ca, cert);
  expect.soft(storeFiles(folder)).not.toContain(caKey);
  rmSync(caKey);
  await expect.soft(openStore(folder, { tls: true }, 0)).rejects.toThrow("ca.key is missing");
  await running.administrator(Date.now() + 86_400_000);
  expect(readFileSync(ca, "utf8")).toBe(cert);
});
