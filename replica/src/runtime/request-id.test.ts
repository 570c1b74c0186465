import { expect, test } from "vitest";
import { createRequestIds, requestIdFrom } from "./request-id.ts";
import { RequestIntake } from "./request-intake.ts";

const traceId = "4bf92f3577b34da6a3ce929d0e0e4736";
const traceParent = `00-${traceId}-00f067aa0ba902b7-01`;
const intake = new RequestIntake({ random: () => 0 });

test("the id is the caller's, or that of its trace, or a new one", () => {
  expect(intake.admit({ requestId: "order-17", traceParent }, "Put").id).toBe("order-17");
  expect(intake.admit({ requestId: undefined, traceParent }, "Put").id).toBe(traceId);
  expect(intake.admit({ requestId: undefined, traceParent: undefined }, "Put").id).toMatch(/^0{10}-/);
});

test("without tracing, the caller's trace context is still forwarded to the leader", () => {
  const trace = { traceParent, traceState: "ot=th:8" };
  expect(intake.admit({ requestId: "a", ...trace }, "Put").trace).toEqual(trace);
  expect(intake.admit({ requestId: "a", ...trace, traceParent: "junk" }, "Put").trace).toBeUndefined();
});

test("a tracestate may have tabs between its entries", () => {
  const trace = { traceParent, traceState: "a=1,\tb=2" };
  expect(intake.admit({ requestId: "a", ...trace }, "Put").trace).toEqual(trace);
});

test("a tracestate of more than 512 characters is dropped, and the traceparent is kept", () => {
  const { trace } = intake.admit({ requestId: "a", traceParent, traceState: "a=".padEnd(513, "x") }, "Put");
  expect(trace).toEqual({ traceParent, traceState: "" });
});

test("the request data of other members is validated like that of callers", () => {
  const request = intake.admitForwarded({ id: "a\nb", traceParent: "junk", traceState: "" }, "Forward");
  expect([request.id, request.trace]).toEqual(["unnamed", undefined]);
});

test.each([
  ["an empty one", ""],
  ["a long one", "x".repeat(65)],
  ["two headers", ["a", "b"]],
  ["two in one line", "a, b"],
  ["a line break", 'a\n{"level":60}'],
  ["colours of a terminal", "\u001b[31ma"],
  ["what is not ASCII", "ä"],
])("%s is not taken: ids go into logs and headers as they are", (_, header) => {
  expect(requestIdFrom(header)).toBeUndefined();
  expect(intake.admit({ requestId: header, traceParent: "nonsense" }, "Put").id).toMatch(/^0{10}-/);
});

test("new ids are unique and valid in headers", () => {
  const make = createRequestIds(Math.random);
  const other = createRequestIds(Math.random);
  const ids = [...Array(1000)].flatMap(() => [make(), other()]);
  expect(new Set(ids).size).toBe(ids.length);
  expect(ids.every((id) => requestIdFrom(id) === id)).toBe(true);
});
