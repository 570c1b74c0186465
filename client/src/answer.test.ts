import { expect, test } from "vitest";
import { Answer, attemptErrorFromBody } from "./answer.ts";
import type { AttemptError } from "./attempt-error.ts";

function errorOf(status: number, contentType = "text/html", body = "<html>"): AttemptError {
  const answer = Object.assign(new Answer(1_000), { status, contentType });
  answer.add(new TextEncoder().encode(body));
  return attemptErrorFromBody(answer, "https://a");
}

test("a request that a proxy refuses for its size was not applied, and the endpoint has not failed", () => {
  expect(errorOf(413)).toMatchObject({ reason: "too-large", applied: "no", endpointFailed: false });
});

test.each([502, 503, 504])("HTTP %i of a proxy does not suggest that the address is wrong", (status) => {
  expect(errorOf(status)).toMatchObject({
    reason: "unavailable",
    applied: "maybe",
    message: `https://a answered HTTP ${status} (text/html); a proxy there gets no answer from a replica`,
  });
});

test("HTTP 500 of a proxy does not suggest that the address is wrong", () => {
  expect(errorOf(500)).toMatchObject({
    reason: "unavailable",
    applied: "maybe",
    message:
      "https://a answered HTTP 500 (text/html); a proxy or another server there failed, or lost its connection to a replica",
  });
});

test("HTTP 429 of a proxy does not suggest that the address is wrong", () => {
  expect(errorOf(429)).toMatchObject({
    reason: "unavailable",
    message: "https://a answered HTTP 429 (text/html); a proxy there limits the number of requests",
  });
});

test.each([
  [301, "redirects the request"],
  [308, "redirects the request"],
  [401, "refuses access"],
  [403, "refuses access"],
])("HTTP %i says that a proxy %s", (status, text) => {
  expect(errorOf(status).message).toContain(`a proxy or another server there ${text}`);
});

test("HTTP 431 does not suggest that the address is wrong", () => {
  expect(errorOf(431).message).toContain("the headers of the request are too large");
});

test("an error of a gateway is not taken for that of a replica because it has a field `code`", () => {
  const { message } = errorOf(401, "application/json", '{"code":"UNAUTHORIZED","message":"no key"}');
  expect(message).toContain("https://a answered HTTP 401");
});
