import { expect, test } from "vitest";
import { clientOf, replica } from "../testing/client-harness.ts";
import type { ClientTracing, RequestSpan } from "./types.ts";

const kv = { range: () => ({ count: 2n }) };

function tracingWith(traceState: unknown): ClientTracing {
  const span = { traceParent: "00-1-2-01", traceState, end() {} } as RequestSpan;
  return { call: () => span, request: () => span };
}

// In 0.1.0 the client did not read `traceState`, so a program's spans may have anything under that name.
test.each([
  ["null", null],
  ["an object", {}],
  ["text with a line break", "a=1\nb=2"],
])("a span whose traceState is %s does not fail the call", async (_, traceState) => {
  const client = clientOf([await replica({ kv })], { tracing: tracingWith(traceState) });
  expect(await client.range({ prefix: "a/", countOnly: true })).toMatchObject({ count: 2n });
});
