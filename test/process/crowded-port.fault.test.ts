import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { eventually } from "../cluster/eventually.ts";
import { clusterForTest } from "../cluster/use-cluster.ts";
import { startWriters } from "./writers.ts";

const idleCount = 10_000;
const atOnce = 500;
const gigabyte = 1024 ** 3;

it("10,000 idle connections, slow senders and bodies of 1 GB disturb no other caller of the same port", async () => {
  const cluster = await clusterForTest(3);
  const { clientPort } = await cluster.leader();
  const sockets = new Set<Socket>();
  const open = async (): Promise<Socket> => {
    const socket = connect(clientPort, "127.0.0.1");
    sockets.add(socket);
    // The replica closes connections of strangers as it likes.
    socket.on("error", () => {}).once("close", () => sockets.delete(socket));
    await Promise.race([once(socket, "connect"), once(socket, "close")]).catch(() => {});
    return socket;
  };
  const writers = startWriters(cluster.client(), 3);
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
  });
  const slow = await Promise.all(Array.from({ length: 50 }, open));
  for (const socket of slow)
    socket.write("PUT /key/slow HTTP/1.1\r\nhost: a\r\ncontent-length: 1000\r\n\r\n");
  const senders = setInterval(() => {
    for (const socket of slow) if (socket.writable) socket.write("x");
  }, 100);
  onTestFinished(() => clearInterval(senders));
  const large = await Promise.all(Array.from({ length: 5 }, open));
  const answers = large.map(async (socket) => {
    socket.write(`PUT /key/large HTTP/1.1\r\nhost: a\r\ncontent-length: ${gigabyte}\r\n\r\n`);
    const [answer] = await once(socket, "data");
    return String(answer).split("\r\n", 1)[0];
  });
  for (let opened = 0; opened < idleCount; opened += atOnce) {
    await Promise.all(Array.from({ length: atOnce }, open));
  }
  expect(new Set(await Promise.all(answers))).toEqual(new Set(["HTTP/1.1 413 Payload Too Large"]));
  const before = writers.written();
  await eventually("writes go on", () => writers.written() > before + 100);
  expect(await writers.stop()).toEqual([]);
});
