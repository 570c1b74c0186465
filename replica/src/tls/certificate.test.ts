import { readFileSync, writeFileSync } from "node:fs";
import { createTestAuthority, type TestAuthority } from "@rstore/proto/testing/test-authority";
import { afterAll, beforeAll, expect, it } from "vitest";
import { readCertificate } from "./certificate.ts";

let authority: TestAuthority;
beforeAll(async () => {
  authority = await createTestAuthority();
});
afterAll(() => authority.close());

it.each([
  ["UTF-16 with a byte-order mark", (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le")],
  ["UTF-8 with a byte-order mark", (text: string) => Buffer.from(`\uFEFF${text}`)],
  ["the indentation of a YAML file", (text: string) => Buffer.from(text.replace(/^/gm, "    "))],
  ["line ends of Windows", (text: string) => Buffer.from(text.replace(/\n/g, "\r\n"))],
  ["quotes, with escaped line ends", (text: string) => Buffer.from(JSON.stringify(text))],
  ["one line", (text: string) => Buffer.from(text.replace(/\n/g, " "))],
  ["lines with blank ones between them", (text: string) => Buffer.from(text.replace(/\n/g, "\n\n"))],
])("certificates and keys are read from files in %s", async (_how, saved) => {
  const files = await authority.issue("server");
  const expected = await readCertificate({ ...files, caFile: undefined });
  for (const file of [files.certFile, files.keyFile]) {
    writeFileSync(file, saved(readFileSync(file, "utf8")));
  }
  expect(await readCertificate({ ...files, caFile: undefined })).toEqual(expected);
});

it("says that a file with the data of a Secret must be decoded", async () => {
  const files = await authority.issue("server");
  const read = () => readCertificate({ ...files, caFile: undefined });
  for (const file of [files.keyFile, files.certFile]) {
    writeFileSync(file, readFileSync(file).toString("base64"));
    await expect(read()).rejects.toThrow("`base64 -d`");
  }
});

it.each([
  ["at the end", (whole: string) => whole + whole.slice(0, 200)],
  ["before another one", (whole: string) => whole.slice(0, 200) + whole],
])("a file of authorities is refused if a certificate %s is cut off", async (_where, bundle) => {
  const files = await authority.issue("server");
  const caFile = `${files.certFile}.ca`;
  writeFileSync(caFile, bundle(authority.cert));
  await expect(readCertificate({ ...files, caFile })).rejects.toThrow("a certificate that is cut off");
});

it.each([
  [
    "a comment that names the first line of a certificate",
    () => "# Copy from -----BEGIN CERTIFICATE----- on\n",
  ],
  ["a certificate that is commented out", (other: string) => other.replace(/^(?=.)/gm, "# ")],
])("a file of authorities may have %s", async (_what, comment) => {
  const files = await authority.issue("server");
  const caFile = `${files.certFile}.ca`;
  writeFileSync(caFile, authority.cert);
  const expected = await readCertificate({ ...files, caFile });
  writeFileSync(caFile, comment(readFileSync(files.certFile, "utf8")) + authority.cert);
  expect(await readCertificate({ ...files, caFile })).toEqual(expected);
});

it("a file of authorities that begins with a comment may be copied out of JSON", async () => {
  const files = await authority.issue("server");
  const caFile = `${files.certFile}.ca`;
  writeFileSync(caFile, authority.cert);
  const expected = await readCertificate({ ...files, caFile });
  const old = readFileSync(files.certFile, "utf8").replace(/^(?=.)/gm, "# ");
  writeFileSync(caFile, `${`# Root\n${old}${authority.cert}`.replaceAll("\n", "\\n")}\n`);
  expect(await readCertificate({ ...files, caFile })).toEqual(expected);
});

it("an authority may have the label of `openssl x509 -trustout`, and is checked like others", async () => {
  const files = await authority.issue("server");
  const caFile = `${files.certFile}.ca`;
  const trusted = authority.cert.replaceAll("CERTIFICATE", "TRUSTED CERTIFICATE");
  writeFileSync(caFile, trusted);
  expect(String((await readCertificate({ ...files, caFile })).ca)).toContain("TRUSTED");
  writeFileSync(caFile, authority.cert + trusted.slice(0, 200));
  await expect(readCertificate({ ...files, caFile })).rejects.toThrow("a certificate that is cut off");
});
