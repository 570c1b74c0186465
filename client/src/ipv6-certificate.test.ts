import { once } from "node:events";
import { type AddressInfo, isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import tls from "node:tls";
import { probeTls } from "@rstore/proto/http2/probe-tls";
import { announced } from "@rstore/proto/testing/skips";
import { createTestAuthority } from "@rstore/proto/testing/test-authority";
import { describe, expect, test, vi } from "vitest";
import { connectSocket } from "./connect-socket.ts";
import { ends } from "./testing/client-harness.ts";

const hasIPv6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === "::1"),
);

/** Imitates a bug of Node.js 22.23, which compares a certificate with an empty name instead of the IPv6 address. */
function breakNode(): void {
  const check = tls.checkServerIdentity;
  const spy = vi
    .spyOn(tls, "checkServerIdentity")
    .mockImplementation((host, presented) => check(isIPv6(host) ? "" : host, presented));
  ends.push(() => spy.mockRestore());
}

describe.skipIf(announced(!hasIPv6 && "this machine lacks the IPv6 address ::1"))(
  "if Node.js refuses every certificate for an IPv6 address",
  () => {
    test.each([
      { hosts: ["a.example", "::1"], isTrusted: true, expected: "accepted" },
      { hosts: ["localhost", "127.0.0.1", "::2"], isTrusted: true, expected: "refused" },
      { hosts: ["::1"], isTrusted: false, expected: "refused" },
    ])("a certificate for $hosts (trusted: $isTrusted) is $expected at ::1", async (given) => {
      const [authority, foreign] = await Promise.all([createTestAuthority(), createTestAuthority()]);
      const { cert, key } = await (given.isTrusted ? authority : foreign).issue("a", { hosts: given.hosts });
      const server = tls.createServer({ cert, key }, (socket) => socket.on("error", () => {}));
      await once(server.listen(0, "::1"), "listening");
      const url = `https://[::1]:${(server.address() as AddressInfo).port}`;
      breakNode();

      const socket = connectSocket(url, { ca: authority.cert });
      ends.push(() => {
        socket.destroy();
        server.close();
        authority.close();
        foreign.close();
      });
      const result = await once(socket, "secureConnect").then(
        () => "accepted",
        () => "refused",
      );
      expect(result).toBe(given.expected);
      const probe = await probeTls(url, { ca: authority.cert }, 10_000);
      expect(probe).toBe(given.expected === "accepted" ? "secure" : "failed");
    });
  },
);
