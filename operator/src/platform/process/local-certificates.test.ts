import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { isIssuedBy } from "../../certificates/store-certificates.ts";
import { LocalCertificates, tlsFiles } from "./local-certificates.ts";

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
