import { once } from "node:events";
import net from "node:net";
import { afterEach, expect, test } from "vitest";
import { listen } from "./listen.ts";

const open: net.Server[] = [];
afterEach(async () => {
  for (const server of open.splice(0)) {
    const closed = once(server, "close");
    server.close();
    await closed;
  }
});

function createServer(): net.Server {
  const server = net.createServer((socket) => socket.end());
  open.push(server);
  return server;
}

/** A server on a machine that refuses some addresses. */
function refusing(code: string, hosts: readonly string[]): net.Server {
  const server = createServer();
  const begin = server.listen.bind(server) as (...args: unknown[]) => net.Server;
  server.listen = ((address: { host: string }, done: () => void) => {
    if (!hosts.includes(address.host)) return begin(address, done);
    queueMicrotask(() => server.emit("error", Object.assign(new Error(code), { code })));
    return server;
  }) as typeof server.listen;
  return server;
}

test.each(["EAFNOSUPPORT", "EADDRNOTAVAIL"])(
  "`::` means all IPv4 addresses if IPv6 is disabled (%s)",
  async (code) => {
    const address = await listen(refusing(code, ["::"]), { host: "::", port: 0 }, "clients");
    expect(address.host).toBe("0.0.0.0");
    await once(net.connect(address.port, "127.0.0.1"), "connect");
  },
);

test("`::` accepts connections over IPv4", async () => {
  const { port } = await listen(createServer(), { host: "::", port: 0 }, "clients");
  await once(net.connect(port, "127.0.0.1"), "connect");
});

test("an address that can't be used is in the error, with brackets for IPv6", async () => {
  const { port } = await listen(createServer(), { host: "127.0.0.1", port: 0 }, "clients");
  const taken = listen(createServer(), { host: "127.0.0.1", port }, "members");
  await expect(taken).rejects.toMatchObject({
    reason: "addressInUse",
    message: expect.stringContaining(`127.0.0.1:${port} for members is used`),
  });
  const foreign = listen(
    refusing("EADDRNOTAVAIL", ["2001:db8::1"]),
    { host: "2001:db8::1", port: 1 },
    "clients",
  );
  await expect(foreign).rejects.toMatchObject({
    reason: "invalidConfiguration",
    message: expect.stringContaining("[2001:db8::1]:1 for clients is not an address"),
  });
  const unresolved = listen(refusing("EAI_AGAIN", ["a.example"]), { host: "a.example", port: 1 }, "clients");
  await expect(unresolved).rejects.toMatchObject({
    reason: "invalidConfiguration",
    message: expect.stringContaining("a.example:1 for clients can't be resolved"),
  });
});

test("a port that only root may use is refused with advice", async () => {
  const listening = listen(refusing("EACCES", ["127.0.0.1"]), { host: "127.0.0.1", port: 443 }, "clients");
  await expect(listening).rejects.toThrow("choose a port from 1024 on");
});
