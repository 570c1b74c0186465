import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { fileURLToPath } from "node:url";
import { describe, expect, onTestFinished, test } from "vitest";
import * as chat from "../../examples/chat/server/address.ts";
import * as sharded from "../../examples/sharded/address.ts";
import { Program } from "../etcd/clients/run-program.ts";

describe.each([
  { folder: "chat/server", storeOption: "--store", ...chat },
  { folder: "sharded", storeOption: "--map", ...sharded },
])("examples/$folder", ({ folder, storeOption, httpUrl, explainListenError }) => {
  const main = fileURLToPath(new URL(`../../examples/${folder}/main.ts`, import.meta.url));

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
    const { status, stderr } = spawnSync(process.execPath, [main, "8001"], { encoding: "utf8" });
    expect(stderr).toMatch(/^Unexpected argument '8001'.*With npm, put -- before the options/s);
    expect(status).toBe(2);
  });

  test("SIGTERM ends the program with code 0 while it waits for the store", async () => {
    const store = createServer((socket) => socket.destroy());
    onTestFinished(() => void store.close());
    await once(store.listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(store.address() as AddressInfo).port}`;
    const program = new Program([process.execPath, main, storeOption, url]);
    await once(store, "connection");
    program.signal("SIGTERM");
    expect(await program.end()).toBe(0);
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
