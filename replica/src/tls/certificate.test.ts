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
