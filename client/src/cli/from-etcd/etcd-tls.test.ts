import { generateKeyPairSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { createTestAuthority, opensslAuthority } from "@rstore/proto/testing/test-authority";
import { afterAll, expect, test } from "vitest";
import { type EtcdTlsFiles, etcdTls } from "./etcd-tls.ts";

const authority = await createTestAuthority();
afterAll(() => authority.close());
const { certFile, keyFile } = await authority.issue("client");
const files: EtcdTlsFiles = { cacert: authority.caFile, cert: certFile, key: keyFile };

function authorityIn(encoding: string, contents: Buffer | string): string {
  const file = `${authority.caFile}.${encoding}`;
  writeFileSync(file, contents);
  return file;
}

test("an authority in UTF-16 is read like one in UTF-8", () => {
  const cacert = authorityIn("utf16", Buffer.from(`\uFEFF${authority.cert}`, "utf16le"));
  expect(etcdTls({ ...files, cacert })).toEqual(etcdTls(files));
});

test.each<[string, Partial<EtcdTlsFiles>, RegExp]>([
  ["a certificate without a key", { key: undefined }, /--etcd-cert and --etcd-key together/],
  ["a key without a certificate", { cert: undefined }, /--etcd-cert and --etcd-key together/],
  [
    "a certificate and a key that are swapped",
    { cert: keyFile, key: certFile },
    /client.key contains no cert/,
  ],
  ["the key of another certificate", { cert: authority.caFile }, /client.key does not belong/],
  [
    "an authority in base64",
    { cacert: authorityIn("base64", readFileSync(authority.caFile, "base64")) },
    /^--etcd-cacert: .*base64 -d/,
  ],
])("the error for %s names the cause", (_, change, message) => {
  expect(() => etcdTls({ ...files, ...change })).toThrow(message);
});

test("the error for a short RSA key names the file and the needed length", () => {
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 1024 });
  const key = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
  const both = authorityIn("short", opensslAuthority({ name: "short", key }).cert + key);
  expect(() => etcdTls({ ...files, cert: both, key: both })).toThrow(/\.short .*at least 2,048 bits/);
});
