import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import * as chat from "../../examples/chat/server/address.ts";
import * as sharded from "../../examples/sharded/address.ts";

describe.each([
  { folder: "chat/server", ...chat },
  { folder: "sharded", ...sharded },
])("examples/$folder", ({ folder, httpUrl, explainListenError }) => {
  test("an IPv6 address has brackets in the URL", () => {
    expect(httpUrl("::1", 8080)).toBe("http://[::1]:8080");
    expect(httpUrl("localhost", 8080)).toBe("http://localhost:8080");
  });

  test.each([
    ["EADDRNOTAVAIL", "--host"],
    ["ENOTFOUND", "--host"],
    ["EADDRINUSE", "--port"],
    ["EACCES", "--port"],
    ["ERR_SOCKET_BAD_PORT", "--port"],
  ])("the advice for %s is to change %s", (code, option) => {
    const error = Object.assign(new Error("listen failed"), { code });
    expect(explainListenError(error).match(/--\w+/g)).toEqual([option]);
  });

  test("an argument whose option npm has taken gets the help, and no stack trace", () => {
    const main = fileURLToPath(new URL(`../../examples/${folder}/main.ts`, import.meta.url));
    const { status, stderr } = spawnSync(process.execPath, [main, "8001"], { encoding: "utf8" });
    expect(stderr).toMatch(/^Unexpected argument '8001'.*With npm, put -- before the options/s);
    expect(status).toBe(2);
  });
});

test("the gateway refuses --label outside of a pod before it starts", () => {
  const main = fileURLToPath(new URL("../../examples/sharded/main.ts", import.meta.url));
  const env = { ...process.env, KUBERNETES_SERVICE_HOST: undefined };
  // Without the guard, the wrong address ends the program before it connects.
  const args = [main, "--label", "shop=keys", "--map", ""];
  expect(spawnSync(process.execPath, args, { encoding: "utf8", env })).toMatchObject({
    status: 2,
    stderr: expect.stringMatching(/^--label works only in a pod/),
  });
});
