import { expect, it, onTestFinished } from "vitest";
import { envelope, rawCall, startHarness } from "./rpc-harness.ts";

const malformed = Buffer.from([0x0a, 9, 1]);
const wellFormed = Buffer.from([0x0a, 1, 97]);

/** The code under which a get is counted by a replica that has a bug. */
async function counted(headers: Record<string, string>, body: Uint8Array, fastPath: boolean) {
  const harness = await startHarness({ fastPath });
  onTestFinished(() => harness.close());
  harness.api.before = () => {
    throw new TypeError("a bug");
  };
  await rawCall(harness.session(), "/rstore.v1.KvService/Get", headers, body);
  return /method="Get",code="(\w+)"\} 1\n/.exec(await harness.scrape())?.[1];
}

it.each([
  ["application/proto", true],
  ["application/proto", false],
  ["application/grpc", true],
  ["application/grpc", false],
  ["application/grpc-web", false],
])(
  "a malformed message as %s is no failure of the store, unlike a bug (fast path: %s)",
  async (type, fastPath) => {
    const wrap = (message: Buffer) => (type === "application/proto" ? message : envelope(message));
    expect(await counted({ "content-type": type }, wrap(malformed), fastPath)).toBe("invalid_argument");
    expect(await counted({ "content-type": type }, wrap(wellFormed), fastPath)).toBe("internal");
  },
);

it.each([
  ["content type", { "content-type": "text/plain" }],
  ["HTTP method", { "content-type": "application/proto", ":method": "PUT" }],
])("a wrong %s is no failure of the store", async (_what, headers) => {
  expect(await counted(headers, wellFormed, true)).toBe("invalid_argument");
});

it.each([
  ["application/grpc", true],
  ["application/grpc", false],
  ["application/grpc-web", false],
])("a wrong envelope as %s is no failure of the store (fast path: %s)", async (type, fastPath) => {
  const cutOff = envelope(wellFormed).subarray(0, -1);
  const flaggedAsCompressed = envelope(wellFormed).fill(1, 0, 1);
  for (const body of [cutOff, flaggedAsCompressed]) {
    expect(await counted({ "content-type": type }, body, fastPath)).toBe("invalid_argument");
  }
});

it.each([
  ["ok", "grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Buffer.alloc(0), "60000"],
  ["invalid_argument", "grpc.health.v1.Health/Watch", malformed, "60000"],
  ["deadline_exceeded", "grpc.health.v1.Health/Watch", Buffer.alloc(0), "1"],
])("a stream of Connect is counted by the code at its end: %s", async (code, method, message, timeout) => {
  const harness = await startHarness();
  onTestFinished(() => harness.close());
  const headers = { "content-type": "application/connect+proto", "connect-timeout-ms": timeout };
  await rawCall(harness.session(), `/${method}`, headers, envelope(message));
  expect(/code="(\w+)"\} 1\n/.exec(await harness.scrape())?.[1]).toBe(code);
});
