import { once } from "node:events";
import { connect, createSecureServer, createServer, type SecureServerOptions } from "node:http2";
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from "node:net";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { createAsyncIterable, encodeEnvelope } from "@connectrpc/connect/protocol";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { Auth, KV, RangeResponseSchema, Watch } from "@rstore/proto/etcd/rpc";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { expect, onTestFinished, test, vi } from "vitest";
import { closedUrl } from "../../testing/client-harness.ts";
import { EtcdClient, type EtcdOptions, problemOf } from "./etcd-client.ts";

async function listen(server: Server, scheme = "http"): Promise<string> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => sockets.add(socket.on("error", () => {})));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A member that answers logins and empty ranges, and creates watches without events. */
class Member {
  /** The only valid token; undefined: access control is off. */
  token: string | undefined;
  /** The error for other tokens. */
  refusal = new ConnectError("etcdserver: invalid auth token", Code.Unauthenticated);
  /** The errors of the next ranges. */
  readonly failures: ConnectError[] = [];
  logins = 0;
  clusterId = 0xan;

  start(tls?: SecureServerOptions): Promise<string> {
    const adapter = connectNodeAdapter({
      routes: (router) => {
        router.rpc(Auth.method.authenticate, () => this.#authenticate());
        router.rpc(KV.method.range, (_, { requestHeader }) => this.#range(requestHeader.get("token")));
        router.rpc(Watch.method.watch, async function* (_, { signal }) {
          yield { created: true };
          await once(signal, "abort");
        });
      },
    });
    return tls ? listen(createSecureServer(tls, adapter), "https") : listen(createServer(adapter));
  }

  #authenticate(): { token: string } {
    this.logins++;
    if (this.token !== undefined) return { token: this.token };
    throw new ConnectError("etcdserver: authentication is not enabled", Code.FailedPrecondition);
  }

  #range(token: string | null): object {
    if ((token ?? undefined) !== this.token) throw this.refusal;
    if (this.failures.length > 0) throw this.failures.shift();
    return { header: { clusterId: this.clusterId } };
  }
}

function clientOf(endpoints: string, options: Partial<EtcdOptions> = {}): EtcdClient {
  const none = { cacert: undefined, cert: undefined, key: undefined, user: undefined };
  const client = new EtcdClient({
    ...none,
    endpoints,
    prefix: new Uint8Array(),
    timeoutMs: 30_000,
    ...options,
  });
  onTestFinished(() => client.close());
  return client;
}

/** A short timeout for tests in which it must expire, in real time or on a fake clock. */
const brief = { timeoutMs: 3_000 };

const readFrom = (client: EtcdClient): Promise<unknown> => client.call((call) => client.kv.range({}, call));

/** Returns a function that reads from the endpoints. */
function readerOf(endpoints: string, options: Partial<EtcdOptions> = {}): () => Promise<unknown> {
  const client = clientOf(endpoints, options);
  return () => readFrom(client);
}

test.each([
  ["a slash at its end", (url: string) => `${url}/`],
  ["capitals", (url: string) => url.toUpperCase()],
])("an address may have %s", async (_, change) => {
  await expect(readerOf(change(await new Member().start()))()).resolves.toBeDefined();
});

test.each([undefined, "root:secret"])("an endpoint that hangs is skipped (user %s)", async (user) => {
  const endpoints = [await listen(createTcpServer()), await new Member().start()];
  await expect(readerOf(endpoints.join(), { ...brief, user })()).resolves.toBeDefined();
});

test("an endpoint whose certificate is refused is skipped, and is an error if no other answers", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const refused = await new Member().start(await authority.issue("a", { hosts: ["other.example"] }));
  const accepted = await new Member().start(await authority.issue("b"));
  const options = { cacert: authority.caFile };
  await expect(readerOf(`${refused},${accepted}`, options)()).resolves.toBeDefined();
  await expect(readerOf(`${refused},${refused}`, options)()).rejects.toThrow("is for other hosts");
});

test.each([
  ["has no TLS", "does not speak TLS"],
  ["refuses the client", "--etcd-cert"],
])("an endpoint that %s is skipped, and is an error if no other answers", async (fault, advice) => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const { cert, key } = await authority.issue("etcd");
  const plain = createTcpServer((socket) => socket.write("HTTP/1.1 400 Bad Request\r\n\r\n"));
  const strict = { cert, key, maxVersion: "TLSv1.2", requestCert: true, rejectUnauthorized: true } as const;
  const failing = await (fault === "has no TLS" ? listen(plain, "https") : new Member().start(strict));
  const working = await new Member().start({ cert, key });
  const options = { cacert: authority.caFile };
  await expect(readerOf(`${failing},${working}`, options)()).resolves.toBeDefined();
  await expect(readerOf(`${failing},${failing}`, options)()).rejects.toThrow(advice);
});

test("a watch leaves a member that fails reads, because such a member may send no changes", async () => {
  const stalled = new Member();
  const client = clientOf([await stalled.start(), await new Member().start()].join());
  const watch = client.watch(createAsyncIterable([{}]), new AbortController().signal);
  await watch.next();
  const ended = expect(watch.next()).rejects.toThrow("request timed out");
  stalled.failures.push(new ConnectError("etcdserver: request timed out", Code.Unavailable));
  await readFrom(client);
  await ended;
});

test("a call does not time out while its large response arrives", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const answer = create(RangeResponseSchema, { kvs: [{ value: new Uint8Array(200_000) }] });
  const body = encodeEnvelope(0, toBinary(RangeResponseSchema, answer));
  let requests = 0;
  const server = createServer(async (request, response) => {
    requests++;
    response.setHeader("content-type", "application/grpc");
    await new Promise((resolve) => response.write(body.subarray(0, 100_000), resolve));
    // The client answers the ping after it has read the first half.
    await new Promise((resolve) => request.stream.session!.ping(resolve));
    if (requests === 1) vi.advanceTimersByTime(4_000);
    response.addTrailers({ "grpc-status": "0" });
    response.end(body.subarray(100_000));
  });
  await readerOf(await listen(server), brief)();
  expect(requests).toBe(1);
});

test("a call is not retried after the client was closed", async () => {
  const server = createServer(() => client.close());
  const client = clientOf([await listen(server), await new Member().start()].join());
  await expect(readFrom(client)).rejects.toThrow();
});

test.each([
  ["etcdserver: rpc not supported for learner", Code.FailedPrecondition],
  ["connect EHOSTUNREACH", Code.Internal],
])('the first read continues at the next endpoint after "%s"', async (message, code) => {
  const first = new Member();
  first.failures.push(new ConnectError(message, code));
  await expect(readerOf([await first.start(), await new Member().start()].join())()).resolves.toBeDefined();
});

test.each([
  ["Stream closed with error code NGHTTP2_INTERNAL_ERROR", Code.Internal],
  ["context canceled", Code.Unknown],
])('a read is retried after a proxy reports "%s"', async (message, code) => {
  const member = new Member();
  const read = readerOf(await member.start());
  await read();
  member.failures.push(new ConnectError(message, code));
  await expect(read()).resolves.toBeDefined();
});

test("the error for a connection that breaks names TLS only if etcd has never answered", async () => {
  const client = clientOf(await new Member().start());
  const broken = new ConnectError("http/2 stream closed with error code CANCEL (0x8)", Code.Canceled);
  await expect(client.recover(broken, 0)).rejects.toThrow("with https://");
  await readFrom(client);
  await expect(client.recover(broken, 0)).rejects.toThrow(/\(0x8\)$/);
});

test("the error for an unknown host says that SRV records are not read", async () => {
  const unknown = new ConnectError("getaddrinfo ENOTFOUND etcd.example", Code.Unavailable);
  await expect(clientOf("etcd.example").recover(unknown, 0)).rejects.toThrow("SRV records");
});

test("calls that fail together continue at the next endpoint", async () => {
  const read = readerOf([await closedUrl(), await new Member().start()].join());
  await expect(Promise.all([read(), read()])).resolves.toHaveLength(2);
});

test.each([
  ["etcdserver: invalid auth token", Code.Unauthenticated],
  ["etcdserver: revision of auth store is old", Code.InvalidArgument],
  ["auth: revision in header is old", Code.Unknown],
])('concurrent calls log in again after "%s"', async (message, code) => {
  const member = new Member();
  member.token = "first";
  member.refusal = new ConnectError(message, code);
  const read = readerOf(await member.start(), { user: "root:secret" });
  await Promise.all([read(), read()]);
  expect(member.logins).toBe(1);
  member.token = "second";
  await expect(Promise.all([read(), read()])).resolves.toHaveLength(2);
});

test("a login works with a timeout beyond the limit of a timer", async () => {
  const member = new Member();
  member.token = "first";
  const warned = vi.spyOn(process, "emitWarning");
  onTestFinished(() => warned.mockRestore());
  await readerOf(await member.start(), { user: "root:secret", timeoutMs: 2 ** 32 })();
  expect(warned).not.toHaveBeenCalled();
});

const denied = new ConnectError("etcdserver: permission denied", Code.PermissionDenied);

test.each([
  ["no certificate", new ConnectError("etcdserver: user name is empty", Code.InvalidArgument)],
  ["a certificate that names another user", denied],
])("a user is ignored until etcd enables access control, with %s", async (_, refusal) => {
  const member = new Member();
  member.refusal = refusal;
  const read = readerOf(await member.start(), { user: "root:secret" });
  await expect(read()).resolves.toBeDefined();
  member.token = "first";
  await expect(read()).resolves.toBeDefined();
});

test("the error for a denied read names the user of the login, and is not retried", async () => {
  const member = new Member();
  member.token = "first";
  member.failures.push(denied);
  await expect(readerOf(await member.start(), { user: "app:secret" })()).rejects.toThrow(
    /denied: the user "app" may not read all keys\. Grant that right in the etcd, or give another --etcd-user\. .*--prefix$/,
  );
});

test("the error for a failed login says where the name ends, if --etcd-user has several colons", async () => {
  const url = await closedUrl();
  const text = "etcdserver: authentication failed, invalid user ID or password";
  const failureOf = (user: string) =>
    clientOf(url, { user }).recover(new ConnectError(text, Code.InvalidArgument), 0);
  await expect(failureOf("system:reader:secret")).rejects.toThrow("the name ends at the first colon");
  await expect(failureOf("system:reader:secret")).rejects.not.toThrow("secret");
  await expect(failureOf("root:secret")).rejects.toThrow(/or password$/);
});

test("the error for a denied read names the certificate if there is no login", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const { certFile, keyFile } = await authority.issue("mover");
  const client = clientOf(await closedUrl(), { cert: certFile, key: keyFile });
  await expect(client.recover(denied, 0)).rejects.toThrow("the common name of --etcd-cert");
  // An etcd gives the same error for a certificate without a common name, which its JSON gateway requires.
  await expect(client.recover(denied, 0)).rejects.toThrow("The certificate has none");
});

test("a call that waited for a connection reports only why the connection failed", async () => {
  const session = connect(await closedUrl()).on("error", () => {});
  const [error] = await once(session.request(), "error");
  expect(problemOf(error)).toMatch(/^connect ECONNREFUSED \S+$/);
});

test("a read is retried if a proxy ends its response in the middle of a message", async () => {
  const message = create(RangeResponseSchema, { count: 7n });
  const body = encodeEnvelope(0, toBinary(RangeResponseSchema, message));
  let calls = 0;
  const proxy = createServer((request, response) => {
    request.resume();
    response.writeHead(200, { "content-type": "application/grpc" });
    if (++calls === 2) return void response.end(body.subarray(0, -1));
    response.addTrailers({ "grpc-status": "0" });
    response.end(body);
  });
  const read = readerOf(await listen(proxy));
  await read();
  await expect(read()).resolves.toMatchObject({ count: 7n });
  expect(calls).toBe(3);
});

test("an answer of another cluster is refused", async () => {
  const member = new Member();
  const read = readerOf(await member.start());
  await read();
  member.clusterId = 0xbn;
  await expect(read()).rejects.toThrow("belongs to cluster b, but the import began with cluster a");
});

test("the error for a port that speaks only HTTP/1 names the port for clients", async () => {
  const server = createTcpServer((socket) => socket.write("HTTP/1.1 400 Bad Request\r\n\r\n"));
  await expect(readerOf(await listen(server))()).rejects.toThrow("port for its clients");
});

test("the error for a port that serves only etcd's HTTP API names gRPC", async () => {
  const server = createServer((_, response) => response.writeHead(404).end());
  await expect(readerOf(await listen(server))()).rejects.toThrow("serves gRPC");
  // Without TLS, such a port closes a connection of HTTP/2.
  const closed = new ConnectError("http/2 stream closed with error code CANCEL (0x8)", Code.Canceled);
  await expect(clientOf(await closedUrl()).recover(closed, 0)).rejects.toThrow("serves gRPC");
});

test("the error for a connection that closes after the TLS handshake names the client certificate", async () => {
  const closed = new ConnectError("http/2 stream closed with error code CANCEL (0x8)", Code.Canceled);
  const client = clientOf((await closedUrl()).replace("http", "https"));
  await expect(client.recover(closed, 0)).rejects.toThrow(/\(0x8\): it may refuse the client certificate/);
});

test.each(["read ECONNRESET", "write EPIPE"])(
  "the error for a connection that ends by %s names TLS",
  async (text) => {
    const reset = new ConnectError(text, Code.Aborted, undefined, undefined, new Error(text));
    await expect(clientOf(await closedUrl()).recover(reset, 0)).rejects.toThrow("with https://");
  },
);

test("the error for an expired client certificate says that it may not be valid yet", () => {
  const alert = new Error("SSL routines:ssl3_read_bytes:ssl/tls alert certificate expired");
  expect(problemOf(alert)).toContain("has expired or is not valid yet");
});

test("the error for an etcd with TLS 1.2 that requires a certificate names --etcd-cert", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const { cert, key, certFile } = await authority.issue("etcd");
  const tls = { cert, key, maxVersion: "TLSv1.2", requestCert: true, rejectUnauthorized: true } as const;
  const read = readerOf(await new Member().start(tls), { cacert: certFile });
  await expect(read()).rejects.toThrow(/\d: it refuses the TLS handshake: .*--etcd-cert/);
});

test.each(["unix:///run/etcd.sock", "unixs://etcd:2379", "unix:etcd.sock", "/run/etcd.sock", "./etcd.sock"])(
  "the error for %s asks for a TCP address",
  (address) => expect(() => clientOf(address)).toThrow("give a TCP address"),
);

test("the error for an etcd without TLS names http://, also if the deadline passes during a retry", async () => {
  vi.useFakeTimers({ toFake: ["performance", "setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const closeLate = (socket: Socket): void => {
    vi.advanceTimersByTime(2_000);
    socket.end();
  };
  const url = await listen(createTcpServer((socket) => socket.once("data", () => closeLate(socket))));
  await expect(readerOf(url.replace("http", "https"), brief)()).rejects.toThrow("with http://");
});

test("an authority need not be a root, as for etcdctl", async () => {
  const authority = await createTestAuthority();
  onTestFinished(() => authority.close());
  const [{ cert, key, certFile }, other] = [await authority.issue("etcd"), await authority.issue("other")];
  const url = await new Member().start({ cert, key });
  await expect(readerOf(url, { cacert: certFile })()).resolves.toBeDefined();
  await expect(readerOf(url, { cacert: other.certFile })()).rejects.toThrow("trusted authority");
});
