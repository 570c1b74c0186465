import { expect, test } from "vitest";
import { CallerCredentials } from "./caller-credentials.ts";

test.each([
  { token: "first, first" },
  { token: "first, second" },
  { authorization: "Bearer first, Bearer second" },
])("the first token of a repeated header counts, as in etcd: %j", (headers) => {
  expect(new CallerCredentials(headers, {}).token).toBe("first");
});

test("the address of a caller is known after its connection has closed", () => {
  const socket: { remoteAddress: string | undefined } = { remoteAddress: "::ffff:10.0.0.7" };
  const credentials = new CallerCredentials({}, socket);
  socket.remoteAddress = undefined;
  expect(credentials.address).toBe("10.0.0.7");
});

test("the first password of a repeated header counts", () => {
  const value = `Basic ${btoa("app:pw")}`;
  const credentials = new CallerCredentials({ authorization: `${value}, ${value}` }, {});
  expect(credentials.password).toEqual({ user: "app", password: "pw" });
});
