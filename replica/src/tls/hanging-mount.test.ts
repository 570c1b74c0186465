import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority, issueCertificate } from "@rstore/proto/certificates/issue";
import { expect, onTestFinished, test, vi } from "vitest";
import { ServerCertificate } from "./server-certificate.ts";

vi.mock("node:fs/promises", { spy: true });

/** A certificate in use, whose files don't answer until `resume` is called. */
async function onHangingMount() {
  const folder = mkdtempSync(join(tmpdir(), "rstore-hanging-mount-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = {
    certFile: join(folder, "a.crt"),
    keyFile: join(folder, "a.key"),
    caFile: join(folder, "ca.crt"),
  };
  const life = { startsMs: Date.now() - 60_000, endsMs: Date.now() + 86_400_000 };
  const root = await createAuthority("root", life);
  const { cert, key } = await issueCertificate(root, { name: "a", hosts: ["a.example"], ...life });
  writeFileSync(files.certFile, cert);
  writeFileSync(files.keyFile, key);
  writeFileSync(files.caFile, root.cert);
  const certificate = await ServerCertificate.open({ files, port: "clients", readEveryMs: 60_000 });
  onTestFinished(() => certificate.close());
  const { promise, resolve: resume } = Promise.withResolvers<void>();
  vi.mocked(readFile)
    .mockClear()
    .mockImplementation((file) => promise.then(() => readFileSync(file as string)));
  onTestFinished(() => void vi.mocked(readFile).mockReset());
  return { certificate, resume };
}

test("files on a mount that hangs occupy only one of the threads that also write the log", async () => {
  const { certificate, resume } = await onHangingMount();
  const reading = certificate.read();
  await certificate.read();
  expect(readFile).toHaveBeenCalledTimes(1);
  resume();
  await reading;
});

test("a mount that hangs is reported until it answers, because no renewal can be read", async () => {
  const { certificate, resume } = await onHangingMount();
  const problemsAfterTwoReads = async (): Promise<string[]> => {
    await certificate.read();
    await certificate.read();
    return certificate.problems(Date.now());
  };
  using now = vi.spyOn(performance, "now").mockReturnValue(0);
  const reading = certificate.read();
  expect(await problemsAfterTwoReads()).toEqual([]);
  now.mockReturnValue(60_000);
  expect(await problemsAfterTwoReads()).toEqual([expect.stringMatching(/a\.crt, .* check their mount/)]);
  resume();
  await reading;
  expect(certificate.problems(Date.now())).toEqual([]);
});
