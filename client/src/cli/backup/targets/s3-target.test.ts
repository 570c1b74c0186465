import { createHash, randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import {
  ClientRequest,
  createServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { HeadBucketCommand } from "@aws-sdk/client-s3";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { withAdvice } from "../with-advice.ts";
import { openS3Client } from "./s3-client.ts";
import { s3Problem } from "./s3-problem.ts";
import { openS3Target } from "./s3-target.ts";
import type { BackupTarget } from "./target.types.ts";

/** The calls of S3 that backups need, over objects in memory. As a bucket with Object Lock it insists on checksums. */
class ObjectServer {
  readonly objects = new Map<string, Buffer>();
  readonly uploads = new Map<string, Buffer[]>();
  readonly requests: string[] = [];
  /** The number of requests that fail next. */
  failures = 0;
  /** The number of requests that are never answered. */
  silences = 0;
  /** Closes the connection after this many bytes of an object. */
  cutsAt = Number.POSITIVE_INFINITY;
  /** Whether a proxy drops the length of objects, and ends a cut answer as if it were complete. */
  hidesCuts = false;
  /** Maps the requested offset of a download to the one that the server uses. 0 means that it ignores the range. */
  rangeStart = (asked: number): number => asked;
  /** Headers of a download, and of the answer to a small upload. Not every server sends an ETag. */
  objectHeaders: Record<string, string> = { etag: '"object"' };
  /** Further XML in the last page of a listing. */
  listEnd = "";
  /** Returns the status and the body for a request that the server does not carry out. */
  intercept: (request: IncomingMessage) => [number, string] | undefined = () => undefined;
  /** Whether a list tells how to go on. Old servers know only the first version of that call. */
  hasTokens = true;
  /** Whether a proxy in front of the server refuses all requests with a page of HTML. */
  isBlocked = false;
  /** If set, the server sends this body for every page of a listing after the first. */
  laterPages: string | undefined;
  region = "us-east-1";
  readonly #server: Server = createServer((request, response) => {
    this.#answer(request, response).catch((error) => response.destroy(error));
  });

  async start(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams: query } = new URL(request.url!, "http://s3");
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const body = Buffer.concat(chunks);
    this.requests.push(`${request.method} ${pathname}`);
    const xml = (text: string, status = 200) =>
      response.writeHead(status, { "content-type": "application/xml" }).end(`<?xml version="1.0"?>${text}`);
    if (this.silences > 0) {
      this.silences--;
      return;
    }
    const intercepted = this.intercept(request);
    if (intercepted !== undefined) {
      response.writeHead(intercepted[0]).end(intercepted[1]);
      return;
    }
    if (this.isBlocked) {
      response.writeHead(413).end("<html><body><h1>Too Large</h1><hr></body></html>");
      return;
    }
    if (this.failures > 0) {
      this.failures--;
      xml("<Error><Code>InternalError</Code><Message>try again</Message></Error>", 500);
      return;
    }
    const region = /Credential=\w+\/\d+\/([^/]+)/.exec(request.headers.authorization ?? "")?.[1];
    if (region !== this.region) {
      response.setHeader("x-amz-bucket-region", this.region);
      xml(`<Error><Code>PermanentRedirect</Code><Message>not in ${region}</Message></Error>`, 301);
      return;
    }
    const md5 = createHash("md5").update(body).digest("base64");
    if (request.method === "PUT" && request.headers["content-md5"] !== md5) {
      xml("<Error><Code>InvalidRequest</Code><Message>Content-MD5 is required</Message></Error>", 400);
      return;
    }
    const upload = query.get("uploadId");
    if (request.method === "POST" && query.has("uploads")) {
      this.uploads.set("u", []);
      xml("<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>");
    } else if (request.method === "PUT" && upload !== null) {
      this.uploads.get(upload)![Number(query.get("partNumber")) - 1] = body;
      response.writeHead(200, { etag: '"part"' }).end();
    } else if (request.method === "POST" && upload !== null) {
      this.objects.set(pathname, Buffer.concat(this.uploads.get(upload)!));
      this.uploads.delete(upload);
      xml("<CompleteMultipartUploadResult></CompleteMultipartUploadResult>");
    } else if (request.method === "DELETE") {
      if (upload === null) this.objects.delete(pathname);
      else this.uploads.delete(upload);
      response.writeHead(204).end();
    } else if (request.method === "PUT") {
      this.objects.set(pathname, body);
      response.writeHead(200, this.objectHeaders).end();
    } else if (query.has("continuation-token") && this.laterPages !== undefined) {
      response.end(this.laterPages);
    } else if (query.has("list-type")) {
      xml(`<ListBucketResult>${this.#listed(query)}</ListBucketResult>`);
    } else this.#send(pathname, request, response);
  }

  /** A page has one object. */
  #listed(query: URLSearchParams): string {
    const keys = [...this.objects.keys()].map((path) => path.replace("/bucket/", "")).sort();
    const matching = keys.filter((key) => key.startsWith(query.get("prefix") ?? ""));
    const at = Number(query.get("continuation-token") ?? 0);
    const key = matching[at];
    if (key === undefined) return "<IsTruncated>false</IsTruncated>";
    const size = this.objects.get(`/bucket/${key}`)!.length;
    const isCut = at + 1 < matching.length;
    const next =
      isCut && this.hasTokens ? `<NextContinuationToken>${at + 1}</NextContinuationToken>` : this.listEnd;
    return `<Contents><Key>${key}</Key><Size>${size}</Size></Contents><IsTruncated>${isCut}</IsTruncated>${next}`;
  }

  #send(path: string, request: IncomingMessage, response: ServerResponse): void {
    const from = this.rangeStart(Number(/bytes=(\d+)-/.exec(request.headers.range ?? "")?.[1] ?? 0));
    const body = this.objects.get(path)?.subarray(from);
    if (body === undefined) {
      response.writeHead(404).end();
      return;
    }
    if (from > 0 && body.length === 0) {
      response.writeHead(416).end("<Error><Code>InvalidRange</Code></Error>");
      return;
    }
    const size = from + body.length;
    if (from > 0) response.setHeader("content-range", `bytes ${from}-${size - 1}/${size}`);
    if (!this.hidesCuts) response.setHeader("content-length", body.length);
    response.writeHead(from === 0 ? 200 : 206, this.objectHeaders);
    const sent = body.subarray(0, this.cutsAt);
    if (this.hidesCuts) response.end(sent);
    else if (sent.length < body.length) response.write(sent, () => response.destroy());
    else response.end(body);
  }
}

const options = { silenceMaxMs: 2_000 };
const entry = { clusterId: "00000000000000c1", afterRevision: 0, revision: 5, timeMs: 0 };
const twoParts = Buffer.alloc(34_000_000);

const errorXml = (code: string): string => `<Error><Code>${code}</Code><Message>refused</Message></Error>`;
const isCompletion = ({ method, url }: IncomingMessage): boolean =>
  method === "POST" && url!.includes("uploadId=");

describe("backups in S3", () => {
  let server: ObjectServer;
  let env: Record<string, string>;
  let target: BackupTarget;
  beforeEach(async () => {
    server = new ObjectServer();
    const AWS_ENDPOINT_URL_S3 = await server.start();
    env = { AWS_ENDPOINT_URL_S3, AWS_ACCESS_KEY_ID: "key", AWS_SECRET_ACCESS_KEY: "secret" };
    target = openS3Target("s3://bucket/stores/prod/", env, options);
  });
  afterEach(() => server.stop());

  async function write(bytes: Buffer, revision = 5): Promise<void> {
    const sink = await target.create({ ...entry, revision });
    for (let at = 0; at < bytes.length; at += 1_000_000) await sink.write(bytes.subarray(at, at + 1_000_000));
    await sink.commit();
  }

  async function read(): Promise<Buffer> {
    const chunks: Uint8Array[] = [];
    const { name, bytes } = (await target.list())[0]!;
    for await (const chunk of target.read(name, bytes)) chunks.push(chunk);
    return Buffer.concat(chunks);
  }

  it("are sent in parts, listed page by page, read and deleted", async () => {
    const large = Buffer.alloc(40_000_000, "0123456789");
    await write(large);
    await write(Buffer.from("small"), 6);
    server.objects.set("/bucket/stores/prod/notes.txt", Buffer.from("x"));
    const listed = await target.list();
    expect(listed.map(({ revision, bytes }) => [revision, bytes])).toEqual([
      [5, large.length],
      [6, 5],
    ]);
    expect((await read()).equals(large)).toBe(true);
    expect(await target.has!(entry)).toBe(true);
    await target.delete(listed[0]!.name);
    expect(await target.has!(entry)).toBe(false);
    expect(await target.list()).toHaveLength(1);
  });

  it("survive errors of the server and broken connections", async () => {
    server.failures = 2;
    const bytes = Buffer.alloc(300_000, "0123456789");
    await write(bytes);
    server.cutsAt = 100_000;
    expect((await read()).equals(bytes)).toBe(true);
    server.objectHeaders = {};
    expect((await read()).equals(bytes)).toBe(true);
  });

  it("are not listed in part, because the newest ones would be missing", async () => {
    await write(Buffer.from("small"));
    server.hasTokens = false;
    expect(await target.list()).toHaveLength(1);
    await write(Buffer.from("small"), 6);
    await expect(target.list()).rejects.toThrow("can't list s3://bucket/stores/prod/: the server sends");
  });

  it.each(["", "<html><body>Back soon</body></html>", "<ListBucketResult><Name>bucket</Name>"])(
    "are not listed in part if a proxy answers with status 200 and the body '%s'",
    async (body) => {
      await write(Buffer.from("small"));
      await write(Buffer.from("small"), 6);
      server.laterPages = body;
      await expect(target.list()).rejects.toThrow("the answer (200) is not one of S3");
    },
  );

  it.each(["<NextContinuationToken/>", "<NextContinuationToken>0</NextContinuationToken>"])(
    "are listed once if the last page has %s",
    async (listEnd) => {
      await write(Buffer.from("small"));
      server.listEnd = listEnd;
      server.intercept = () => (server.requests.length > 10 ? [403, ""] : undefined);
      expect(await target.list()).toHaveLength(1);
      await write(Buffer.from("small"), 6);
      server.hasTokens = false;
      await expect(target.list()).rejects.toThrow("the server sends only a part");
    },
  );

  it("are completed again after an error that has status 200 and a final line feed", async () => {
    const answers: [number, string][] = [[200, `${errorXml("InternalError")}\n`]];
    server.intercept = (request) => (isCompletion(request) ? answers.pop() : undefined);
    await write(twoParts);
    expect(await target.list()).toMatchObject([{ bytes: twoParts.length }]);
  });

  it("don't count as written or deleted if a proxy answers with status 200 and a page of its own", async () => {
    const page: [number, string] = [200, "<p>Back soon</p>"];
    const foreign = "the answer (200) is not one of S3";
    server.intercept = (request) => (isCompletion(request) ? page : undefined);
    await expect.soft(write(twoParts)).rejects.toThrow(foreign);
    server.intercept = () => page;
    await expect.soft(write(Buffer.from("small"))).rejects.toThrow(foreign);
    server.intercept = () => [200, "<html><body>Back soon</body></html>"];
    await expect.soft(target.delete("name")).rejects.toThrow(foreign);
  });

  it("don't count as written, deleted or present if a proxy answers with status 200 and no body", async () => {
    await write(Buffer.from("small"), 4);
    const { name } = (await target.list())[0]!;
    server.intercept = ({ method }) => (method === "GET" ? undefined : [200, ""]);
    await expect.soft(write(Buffer.from("small"))).rejects.toThrow("the bucket lacks the backup");
    await expect.soft(target.delete(name)).rejects.toThrow("the bucket still has the backup");
    expect.soft(await target.has!(entry)).toBe(false);
    server.intercept = () => [200, ""];
    await expect.soft(write(Buffer.from("small"))).rejects.toThrow(/^can't write .* is not one of S3/);
  });

  it("are looked up after a change only if the answer is unlike that of S3", async () => {
    await write(Buffer.from("small"));
    await target.delete("name");
    expect(server.requests).toHaveLength(2);
    server.objectHeaders = {};
    await write(Buffer.from("small"), 6);
    server.intercept = ({ method }) => (method === "GET" ? undefined : [200, ""]);
    await target.delete("name");
    expect(await target.has!(entry)).toBe(true);
    expect(server.requests.filter((request) => request.startsWith("GET"))).toHaveLength(3);
  });

  it("name the error of a part, also if the parts can't be removed", async () => {
    const refusals: Record<string, [number, string]> = {
      PUT: [400, errorXml("QuotaExceeded")],
      DELETE: [403, errorXml("AccessDenied")],
    };
    server.intercept = ({ method }) => refusals[method!];
    await expect(write(twoParts)).rejects.toThrow("QuotaExceeded");
  });

  it("say how to read an archived backup, and don't advise a restore without it", async () => {
    await write(Buffer.from("backup"));
    server.intercept = ({ url }) =>
      url!.includes(".backup") ? [403, errorXml("InvalidObjectState")] : undefined;
    const { name } = (await target.list())[0]!;
    const error = await read().catch((cause: unknown) => withAdvice(cause, target, name));
    expect((error as Error).message).toMatch(/archive class .* "aws s3api restore-object", .* readable$/);
  });

  it.each(["s3://bucket/prod?region=eu-central-1", "s3://bucket/#1"])(
    "name the invalid character in %s",
    (place) => {
      expect(() => openS3Target(place, env)).toThrow('give s3://bucket/prefix, without "?" and "#"');
    },
  );

  it.each(["stores//prod", "./stores/prod", "old/../stores/prod"])(
    "are found if the server has shortened the prefix %s",
    async (prefix) => {
      const say = vi.fn();
      const given = openS3Target(`s3://bucket/${prefix}`, env, { say });
      expect(await given.list()).toEqual([]);
      expect(say).not.toHaveBeenCalled();
      await write(Buffer.from("small"));
      // At AWS the two prefixes differ, and the other one may be that of another store.
      expect(await given.list()).toEqual([]);
      expect(say).toHaveBeenCalledExactlyOnceWith(expect.stringContaining("but s3://bucket/stores/prod has"));
      server.intercept = ({ url }) => (url!.includes("prefix=stores%2Fprod") ? [403, ""] : undefined);
      expect(await given.list()).toEqual([]);
    },
  );

  it("are read from a server that compresses its answers unless the request forbids it", async () => {
    await write(Buffer.from("small"));
    server.intercept = ({ headers }) => {
      if (headers["accept-encoding"] !== "identity") return [200, "compressed"];
      // A proxy may change this header, and a signature that covers it is then wrong.
      return headers.authorization!.includes("accept-encoding") ? [403, ""] : undefined;
    };
    expect(String(await read())).toBe("small");
  });

  it("are not reported as damaged if a proxy returns its own page instead", async () => {
    await write(Buffer.from("small"));
    server.objectHeaders = { "content-type": "text/html; charset=utf-8" };
    await expect(read()).rejects.toThrow("the answer (200) is not one of S3");
    // A tool that copies backups may give them any type.
    server.objectHeaders.etag = 'W/"object"';
    expect(String(await read())).toBe("small");
  });

  it.each([
    [301, "<html><body><center>Moved Permanently</center><hr></body></html>"],
    [307, ""],
  ])("name the status %i of a proxy as a redirect", async (status, body) => {
    server.intercept = () => [status, body];
    await expect(target.list()).rejects.toThrow(`the server redirects the request (${status}): check`);
  });

  it("name the error of a part while the writer waits for the upload", async () => {
    server.intercept = ({ method }) => (method === "PUT" ? [400, errorXml("QuotaExceeded")] : undefined);
    await expect(write(Buffer.alloc(110_000_000))).rejects.toThrow(/^can't write .*QuotaExceeded/);
  });

  it("count as written if a repeated completion finds no upload, but only if the whole object exists", async () => {
    const say = vi.fn();
    target = openS3Target("s3://bucket", env, { say });
    let joined = twoParts.subarray(1);
    server.intercept = (request) => {
      if (!isCompletion(request) && request.method !== "DELETE") return undefined;
      if (!server.uploads.delete("u")) return [404, errorXml("NoSuchUpload")];
      server.objects.set(request.url!.split("?")[0]!, joined);
      return [504, ""];
    };
    await expect(write(twoParts)).rejects.toThrow("NoSuchUpload");
    expect.soft(say).not.toHaveBeenCalled();
    joined = twoParts;
    await write(twoParts, 6);
  });

  it("count as deleted if the object is gone, but not if the bucket is", async () => {
    server.intercept = () => [404, errorXml("NoSuchKey")];
    await target.delete("name");
    server.intercept = () => [404, errorXml("NoSuchBucket")];
    await expect(target.delete("name")).rejects.toThrow("NoSuchBucket");
  });

  it.each([{ etag: 'W/"object"' }, { "last-modified": "Mon, 04 May 2026 10:00:00 UTC" }])(
    "are downloaded and continued with the header %o",
    async (headers) => {
      await write(Buffer.from("small"));
      server.objectHeaders = headers;
      server.cutsAt = 3;
      server.intercept = (request) => (request.headers["if-match"]?.startsWith("W/") ? [412, ""] : undefined);
      expect(String(await read())).toBe("small");
    },
  );

  it("are sent without Expect if a proxy refuses that header (RFC 9110 §10.1.1)", async () => {
    server.intercept = ({ headers }) => (headers.expect === undefined ? undefined : [417, ""]);
    await write(Buffer.alloc(3_000_000));
    expect(await target.list()).toHaveLength(1);
  });

  it.each([
    ["true", "localhost"],
    ["False\n", "bucket.localhost"],
  ])("follow RSTORE_S3_PATH_STYLE=%j, whichever setting names the server", async (style, host) => {
    const url = env.AWS_ENDPOINT_URL_S3!.replace("127.0.0.1", "localhost");
    // The SDK treats this variable of the process like `endpoint_url` in its configuration file.
    vi.stubEnv("AWS_ENDPOINT_URL", url);
    onTestFinished(() => void vi.unstubAllEnvs());
    for (const AWS_ENDPOINT_URL_S3 of [url, ""]) {
      const client = openS3Client(
        { ...env, AWS_ENDPOINT_URL_S3, AWS_REGION: "auto", RSTORE_S3_PATH_STYLE: style },
        {},
      );
      client.config.requestHandler.handle = ({ hostname }) => Promise.reject(new Error(`to ${hostname}`));
      await expect(client.send(new HeadBucketCommand({ Bucket: "bucket" }))).rejects.toThrow(`to ${host}`);
    }
  });

  it("are sent again if the server doesn't answer", async () => {
    server.silences = 1;
    await write(Buffer.from("small"));
    expect(await target.list()).toHaveLength(1);
  });

  it("are downloaded however often the connection breaks, as long as bytes arrive", async () => {
    const bytes = Buffer.alloc(100_000, "0123456789");
    await write(bytes);
    server.cutsAt = 10_000;
    expect((await read()).equals(bytes)).toBe(true);
  });

  it("go on with new keys from the AWS credentials file when the old ones expire during an upload", async () => {
    const folder = mkdtempSync(join(tmpdir(), "rstore-aws-"));
    const file = join(folder, "credentials");
    vi.stubEnv("AWS_SHARED_CREDENTIALS_FILE", file);
    vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
    onTestFinished(() => {
      vi.unstubAllEnvs();
      rmSync(folder, { recursive: true });
    });
    const saveKey = (id: string): void =>
      writeFileSync(file, `[default]\naws_access_key_id=${id}\naws_secret_access_key=secret\n`);
    let valid = "old";
    saveKey(valid);
    server.intercept = ({ headers, url }) => {
      if (url!.includes("partNumber=") && valid === "old") {
        valid = "new";
        saveKey(valid);
      }
      return headers.authorization!.includes(`=${valid}/`) ? undefined : [400, errorXml("ExpiredToken")];
    };
    target = openS3Target("s3://bucket/prod", { AWS_ENDPOINT_URL_S3: env.AWS_ENDPOINT_URL_S3 }, options);
    await write(twoParts);
    expect((await read()).equals(twoParts)).toBe(true);

    valid = "unknown";
    server.requests.length = 0;
    await expect(target.list()).rejects.toThrow("ExpiredToken");
    expect(server.requests, "the same keys are not tried again").toHaveLength(1);

    saveKey("newer");
    server.intercept = () => [404, errorXml("NoSuchKey")];
    server.requests.length = 0;
    await target.delete("missing");
    expect(server.requests, "a missing object is no reason to change the keys").toHaveLength(1);
  });

  it.each([
    [{}, [undefined, undefined]],
    [{ RSTORE_S3_SSE: "AES256" }, ["AES256", undefined]],
    [{ RSTORE_S3_SSE_KMS_KEY_ID: "alias/backups" }, ["aws:kms", "alias/backups"]],
  ])("ask for encryption by the server with %j, at the start of each upload", async (more, wanted) => {
    const asked: unknown[] = [];
    server.intercept = ({ method, url, headers }) => {
      if (method !== "GET" && !url!.includes("uploadId=")) {
        const name = "x-amz-server-side-encryption";
        asked.push([headers[name], headers[`${name}-aws-kms-key-id`]]);
      }
      return undefined;
    };
    target = openS3Target("s3://bucket/prod", { ...env, ...more }, options);
    await write(Buffer.from("small"));
    await write(twoParts, 6);
    expect(asked).toEqual([wanted, wanted]);
  });

  it.each([
    [{ RSTORE_S3_SSE: "true" }, "must be one of AES256, aws:kms, aws:kms:dsse"],
    [{ RSTORE_S3_SSE: "AES256", RSTORE_S3_SSE_KMS_KEY_ID: "key" }, "with RSTORE_S3_SSE_KMS_KEY_ID"],
  ])("refuse %j", (more, message) => {
    expect(() => openS3Target("s3://bucket", { ...env, ...more })).toThrow(message);
  });

  it("are not continued from another object that has replaced them during the download", async () => {
    await write(Buffer.from("first"));
    server.cutsAt = 3;
    server.intercept = ({ headers }) => {
      if (headers.range === undefined) return undefined;
      for (const path of server.objects.keys()) server.objects.set(path, Buffer.from("other"));
      return headers["if-match"] === '"object"' ? [412, errorXml("PreconditionFailed")] : undefined;
    };
    await expect(read()).rejects.toThrow("PreconditionFailed");
  });

  it("are downloaded whole if a proxy ends a cut answer without an error", async () => {
    const bytes = randomBytes(100_000);
    await write(bytes);
    server.hidesCuts = true;
    server.cutsAt = 10_000;
    expect((await read()).equals(bytes)).toBe(true);
    server.cutsAt = 0;
    await expect(read()).rejects.toThrow(/^can't read .*: the answer ends too early/);
  });

  it.each([0, 4_096])(
    "are downloaded whole if the server continues at the earlier byte %d",
    async (start) => {
      const bytes = randomBytes(100_000);
      await write(bytes);
      server.cutsAt = 10_000;
      server.rangeStart = (asked) => {
        if (asked > 0) server.cutsAt = Number.POSITIVE_INFINITY;
        return Math.min(asked, start);
      };
      expect((await read()).equals(bytes)).toBe(true);
    },
  );

  it("are not downloaded for ever if the server ignores ranges and breaks off at the same byte", async () => {
    await write(randomBytes(100_000));
    server.cutsAt = 10_000;
    server.rangeStart = () => 0;
    await expect(read()).rejects.toThrow("can't read");
  });

  it("end where the server has no more bytes, even if the list gave a larger size", async () => {
    await write(Buffer.from("small"));
    const { name } = (await target.list())[0]!;
    expect(await text(target.read(name, 1_000))).toBe("small");
  });

  it("warn of a server that has never answered, and fail at the second attempt", async () => {
    server.silences = Number.POSITIVE_INFINITY;
    const say = vi.fn();
    target = openS3Target("s3://bucket", env, { silenceMaxMs: 300, warnAfterMs: 1, say });
    await expect(target.list()).rejects.toThrow("can't list s3://bucket: the server does not answer");
    const warning = ["S3 at 127.0.0.1 has not answered for 0.001 s: still trying"];
    expect(say.mock.calls).toEqual([warning, warning]);
  });

  it("can be interrupted while the server does not answer", async () => {
    server.silences = Number.POSITIVE_INFINITY;
    const ending = new AbortController();
    target = openS3Target("s3://bucket", env, { signal: ending.signal, graceMs: 1 });
    const written = write(Buffer.from("small"));
    await expect.poll(() => server.requests, { timeout: 10_000 }).toHaveLength(1);
    ending.abort();
    await expect(written).rejects.toThrow("the backup was interrupted");
  });

  it("are written to the socket in small pieces, because TLS shows no progress within a write", async () => {
    const writes = vi.spyOn(ClientRequest.prototype, "write");
    onTestFinished(() => writes.mockRestore());
    target.onSent = vi.fn();
    await write(Buffer.alloc(150_000));
    expect(target.onSent).toHaveBeenCalledTimes(3);
    expect(writes.mock.calls.map(([chunk]) => chunk.length)).toEqual([65_536, 65_536, 18_928]);
  });

  it("name the status of an error page that is not XML", async () => {
    server.isBlocked = true;
    await expect(write(Buffer.from("small"))).rejects.toThrow("the answer (413) is not one of S3");
  });

  it("reach a bucket in another region than the configured one", async () => {
    server.region = "eu-central-1";
    await write(Buffer.from("small"));
    expect(await target.list()).toHaveLength(1);
  });

  it("take variables that are empty, or end with a line feed", async () => {
    const { AWS_ENDPOINT_URL_S3 = "", ...keys } = env;
    const lines = Object.fromEntries(Object.entries(keys).map(([name, value]) => [name, `${value}\n`]));
    const empty = { AWS_ENDPOINT_URL_S3: "", AWS_REGION: "", AWS_SESSION_TOKEN: "", AWS_CA_BUNDLE: "" };
    const all = { ...lines, ...empty, AWS_ENDPOINT_URL: `${AWS_ENDPOINT_URL_S3}/` };
    target = openS3Target("s3://bucket/stores/prod", all, options);
    await write(Buffer.from("small"));
    expect([...server.objects.keys()]).toEqual([expect.stringMatching(/^\/bucket\/stores\/prod\/[^/]+$/)]);
  });

  it.each(["minio:9000", "127.0.0.1:9000", "http://"])("need a URL as the endpoint, not %s", (endpoint) => {
    const open = () => openS3Target("s3://bucket", { ...env, AWS_ENDPOINT_URL_S3: endpoint });
    expect(open).toThrow(`AWS_ENDPOINT_URL_S3: "${endpoint}" is not a URL, such as https://`);
  });

  it("say which variables are missing", () => {
    expect(s3Problem(new Error("Region is missing"))).toContain("set AWS_REGION");
    const untrusted = Object.assign(new Error("unable to verify"), {
      code: "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
    });
    expect(s3Problem(untrusted)).toContain("AWS_CA_BUNDLE");
    const unknown = Object.assign(new Error("no provider"), { name: "CredentialsProviderError" });
    expect(s3Problem(unknown)).toMatch(/set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.* AWS profile/);
  });

  it.each([
    [403, "check the keys"],
    [503, "the server failed or is overloaded (503)"],
  ])("explain the status %s, although answers to HEAD requests have no text", (httpStatusCode, expected) => {
    const refused = Object.assign(new Error("UnknownError"), {
      name: "Unknown",
      $metadata: { httpStatusCode },
    });
    expect(s3Problem(refused)).toContain(expected);
  });

  it("don't call a reset connection a timeout, although the SDK does", () => {
    const reset = Object.assign(new Error("read ECONNRESET"), { name: "TimeoutError", code: "ECONNRESET" });
    expect(s3Problem(reset)).toBe("read ECONNRESET");
  });

  it("say why a server whose name has several addresses can't be reached", () => {
    const refused = ["::1", "127.0.0.1"].map((host) => new Error(`connect ECONNREFUSED ${host}:7070`));
    expect(s3Problem(new AggregateError(refused, ""))).toBe(
      "connect ECONNREFUSED ::1:7070, connect ECONNREFUSED 127.0.0.1:7070",
    );
  });

  it("appear only when they are complete", async () => {
    const sink = await target.create(entry);
    for (let part = 0; part < 40; part++) await sink.write(Buffer.alloc(1_000_000));
    expect(await target.list()).toEqual([]);
    await sink.abort();
    expect(await target.list()).toEqual([]);
    expect(server.uploads.size).toBe(0);
  });
});

it("a timeout of the library for S3 is explained without its name", () => {
  const message = "@smithy/node-http-handler - the request socket timed out after 2000 ms of inactivity";
  expect(s3Problem({ name: "TimeoutError", message })).toMatch(/^the server does not answer/);
});
