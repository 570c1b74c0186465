/** Callers that cancel their calls. They write the bytes themselves (RFC 9113 §6), so that these arrive together. */
import { once } from "node:events";
import net from "node:net";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import { errorCodes } from "@rstore/proto/http2/types";

const types = { data: 0, headers: 1, reset: 3, settings: 4, goAway: 7 } as const;
const flags = { endStream: 1, endHeaders: 4 } as const;
const headerBytes = 9;

function frame(type: number, flag: number, stream: number, payload: Uint8Array = Buffer.alloc(0)): Buffer {
  const header = Buffer.alloc(headerBytes);
  header.writeUIntBE(payload.length, 0, 3);
  header[3] = type;
  header[4] = flag;
  header.writeUInt32BE(stream, 5);
  return Buffer.concat([header, payload]);
}

const preface = Buffer.concat([Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), frame(types.settings, 0, 0)]);

function requestFields(method: string, path: string, more: Record<string, string> = {}): Uint8Array {
  return encodeHeaders({ ":method": method, ":scheme": "http", ":path": path, ":authority": "a", ...more });
}

function reset(stream: number, code: number): Buffer {
  return frame(types.reset, 0, stream, Buffer.from([0, 0, 0, code]));
}

/** Whether a connection still answers after many calls on it were cancelled at once. */
export async function answersAfterCancelled(port: number, calls: number): Promise<boolean> {
  const get = requestFields("GET", "/status");
  const frames: Buffer[] = [preface];
  for (let stream = 1; stream < 2 * calls; stream += 2) {
    frames.push(frame(types.headers, flags.endHeaders, stream, get), reset(stream, errorCodes.cancel));
  }
  const last = 2 * calls + 1;
  const socket = net.connect(port, "127.0.0.1").on("error", () => {});
  socket.write(
    Buffer.concat([...frames, frame(types.headers, flags.endHeaders | flags.endStream, last, get)]),
  );
  let read = Buffer.alloc(0);
  try {
    for await (const chunk of socket) {
      read = Buffer.concat([read, chunk as Buffer]);
      while (read.length >= headerBytes && read.length >= headerBytes + read.readUIntBE(0, 3)) {
        if (read[3] === types.headers && read.readUInt32BE(5) === last) return true;
        read = read.subarray(headerBytes + read.readUIntBE(0, 3));
      }
    }
  } catch {
    // A reset counts as a closed connection.
  }
  return false;
}

/** What a caller can send to end its first call before the request is complete. */
const endings: readonly Buffer[] = [
  reset(1, errorCodes.cancel),
  reset(1, errorCodes.none),
  frame(types.goAway, 0, 0, Buffer.from([0, 0, 0, 0, 0, 0, 0, errorCodes.internal])),
  // Only the end of the connection.
  Buffer.alloc(0),
];

/**
 * Begins a call and ends it in the middle of its request, in every way and each time on a new connection. The server
 * reads the start and the end of the call at once, as it does after a pause.
 */
export async function cutOffCalls(
  port: number,
  path: string,
  fields: Record<string, string>,
  body: Uint8Array = Buffer.alloc(0),
): Promise<void> {
  const call = [
    frame(types.headers, flags.endHeaders, 1, requestFields("POST", path, fields)),
    frame(types.data, 0, 1, body),
  ];
  for (const ending of endings) {
    // Node.js treats the first bytes of a connection differently from later ones.
    for (const isFirst of [true, false]) {
      const socket = net.connect(port, "127.0.0.1").on("error", () => {});
      const closed = new Promise((resolve) => socket.resume().once("close", resolve));
      if (!isFirst) {
        socket.write(preface);
        await once(socket, "data");
      }
      socket.end(Buffer.concat([...(isFirst ? [preface] : []), ...call, ending]));
      await closed;
    }
  }
}

/** Sends two requests of HTTP/1.1 and `rest` at once, and disconnects while the second one waits for its turn. */
export async function abandonPipelined(port: number, path: string, rest = ""): Promise<void> {
  const request = `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: text/plain\r\ncontent-length: 1\r\n\r\n-`;
  const socket = net.connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.write(request + request + rest);
  await once(socket.resetAndDestroy(), "close");
}
