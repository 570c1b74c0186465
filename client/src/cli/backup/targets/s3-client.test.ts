import dns from "node:dns";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createPlainServer } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { expect, it, onTestFinished, vi } from "vitest";
import { openS3Target } from "./s3-target.ts";

it("takes new keys and a new authority of the server as soon as their files are replaced", async () => {
  const [first, second] = await Promise.all([createTestAuthority(), createTestAuthority()]);
  const secretFolder = mkdtempSync(join(tmpdir(), "rstore-secret-"));
  const callers: (string | undefined)[] = [];
  const server = createServer(await first.issue("s3"), ({ headers }, response) => {
    callers.push(/Credential=([^/]+)/.exec(headers.authorization ?? "")?.[1]);
    response.end("<ListBucketResult><KeyCount>0</KeyCount></ListBucketResult>");
  }).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
    for (const authority of [first, second]) authority.close();
    rmSync(secretFolder, { recursive: true });
  });
  await once(server, "listening");

  const [keyFile, caFile] = ["AWS_ACCESS_KEY_ID", "ca.crt"].map((name) => join(secretFolder, name));
  writeFileSync(keyFile!, "old\n");
  copyFileSync(first.caFile, caFile!);
  const env = {
    AWS_ENDPOINT_URL_S3: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: "old",
    AWS_SECRET_ACCESS_KEY: "secret",
    AWS_CA_BUNDLE: caFile,
  };
  const target = openS3Target("s3://bucket", env, { secretFolder });
  expect(await target.list()).toEqual([]);

  writeFileSync(keyFile!, "new\n");
  // Indented, as when it is copied out of a manifest.
  writeFileSync(caFile!, readFileSync(second.caFile, "utf8").replace(/^/gm, "    "));
  server.setSecureContext(await second.issue("s3"));
  server.closeAllConnections();
  expect(await target.list()).toEqual([]);
  expect(callers).toEqual(["old", "new"]);
});

it("names a server without the final dot of its host, which servers in Go refuse (RFC 6066 §3)", async () => {
  const authority = await createTestAuthority();
  const lookup = vi.spyOn(dns, "lookup").mockImplementation((...args: unknown[]) => {
    process.nextTick(args.at(-1) as () => void, null, [{ address: "127.0.0.1", family: 4 }]);
  });
  const names: string[] = [];
  const SNICallback = (name: string, done: (error: null) => void): void => {
    names.push(name);
    done(null);
  };
  const issued = await authority.issue("s3", { hosts: ["s3.example"] });
  const server = createServer({ ...issued, SNICallback }, (_, response) => {
    response.end("<ListBucketResult><KeyCount>0</KeyCount></ListBucketResult>");
  }).listen(0, "127.0.0.1");
  onTestFinished(() => {
    lookup.mockRestore();
    server.close();
    server.closeAllConnections();
    authority.close();
  });
  await once(server, "listening");

  const env = {
    AWS_ENDPOINT_URL_S3: `https://s3.example.:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: "key",
    AWS_SECRET_ACCESS_KEY: "secret",
  };
  const list = (more = {}) => openS3Target("s3://bucket", { ...env, ...more }, {}).list();
  expect(await list({ AWS_CA_BUNDLE: authority.caFile })).toEqual([]);
  await expect(list()).rejects.toThrow("not from a trusted authority");
  expect([lookup.mock.lastCall?.[0], ...new Set(names)]).toEqual(["s3.example.", "s3.example"]);
});

it("refuses an AWS_CA_BUNDLE in base64, and names the encoding", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  writeFileSync(authority.caFile, readFileSync(authority.caFile, "base64"));
  const env = {
    AWS_ENDPOINT_URL_S3: "https://127.0.0.1:1",
    AWS_ACCESS_KEY_ID: "key",
    AWS_SECRET_ACCESS_KEY: "secret",
    AWS_CA_BUNDLE: authority.caFile,
  };
  expect(() => openS3Target("s3://bucket", env, {})).toThrow(/^AWS_CA_BUNDLE: .* encoded in base64/);
});

it.each(["AWS_ACCESS_KEY_ID", "AWS_SESSION_TOKEN"])(
  "names %s if it is binary, as after plain text in the data of a Secret",
  async (name) => {
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const env = {
      AWS_ENDPOINT_URL_S3: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      AWS_ACCESS_KEY_ID: "key",
      AWS_SECRET_ACCESS_KEY: "secret",
      [name]: Buffer.from("ASIAEXAMPLE0", "base64").toString(),
    };
    await expect(openS3Target("s3://bucket", env).list()).rejects.toThrow(new RegExp(`${name}.*stringData`));
  },
);

it.each([
  ["AWS_ACCESS_KEY_ID", '"key"', "<Error><Code>InvalidAccessKeyId</Code><Message>no</Message></Error>"],
  ["AWS_SECRET_ACCESS_KEY", "'secret'", "<Error><Code>SignatureDoesNotMatch</Code></Error>"],
  ["AWS_SESSION_TOKEN", '"token"', ""],
])("names %s if S3 refuses it in quotes, which kubectl keeps from an env file", async (name, value, body) => {
  const server = createPlainServer((_, response) => response.writeHead(403).end(body)).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, "listening");
  const env = {
    AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    AWS_ACCESS_KEY_ID: "key",
    AWS_SECRET_ACCESS_KEY: "secret",
  };
  const refusal = (env: Record<string, string>) =>
    openS3Target("s3://bucket", env).list().then(String, String);
  const plain = await refusal(env);
  expect(plain).not.toContain("quotes");
  expect(await refusal({ ...env, [name]: value })).toBe(
    `${plain}. Remove the quotes from the value of ${name}`,
  );
});
