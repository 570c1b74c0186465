import { createServer, type Server } from "node:net";

/** 12000 to 31999, below the kernel's range for ports of outgoing connections. */
const firstPort = 12_000;
const blocks = 200;
export const blockSize = 100;

/** The part of this process's block that was not returned yet. */
let next = 0;
let end = 0;

/** A port on the loopback interface for this process alone. */
export function freePort(): Promise<number> {
  return freePorts(1);
}

/**
 * The first of `count` consecutive ports for this process alone. Nothing may listen at a port while its replica is
 * down, and other test runs must not take it meanwhile. So each process takes its ports from a block of its own.
 */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    if (next + count > end) {
      const first = await takeBlock();
      next = first + 1;
      end = first + blockSize;
    }
    const first = next;
    next += count;
    const ports = Array.from({ length: count }, (_, i) => first + i);
    if ((await Promise.all(ports.map(canListen))).every(Boolean)) return first;
  }
}

/** Listens at the first port of a block until this process ends, so that no other process takes the block. */
async function takeBlock(): Promise<number> {
  for (;;) {
    const first = firstPort + blockSize * Math.floor(Math.random() * blocks);
    const guard = createServer();
    if (!(await listens(guard, first))) continue;
    guard.unref();
    return first;
  }
}

async function canListen(port: number): Promise<boolean> {
  const server = createServer();
  if (!(await listens(server, port))) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

function listens(server: Server, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => resolve(true));
  });
}
