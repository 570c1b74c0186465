/** Callers that cancel their calls. They write the bytes themselves, so that these arrive together on a busy machine, too. */
import { once } from "node:events";
import net from "node:net";
import { FrameWriter, frameFlags, frameHeaderBytes, frameTypes, preface } from "@rstore/proto/http2/frames";
import { encodeHeaders } from "@rstore/proto/http2/header-encoder";
import { errorCodes } from "@rstore/proto/http2/types";

function opening(): Buffer {
  const frames = new FrameWriter();
  frames.settings([]);
  return Buffer.concat([preface, frames.take()]);
}

function requestFields(method: string, path: string, more: Record<string, string> = {}): Buffer {
  return encodeHeaders({ ":method": method, ":scheme": "http", ":path": path, ":authority": "a", ...more });
}

/** Whether a connection still answers after many calls on it were cancelled at once. */
export async function answersAfterCancelled(port: number, calls: number): Promise<boolean> {
  const get = requestFields("GET", "/status");
  const frames = new FrameWriter();
  for (let stream = 1; stream < 2 * calls; stream += 2) {
    frames.headers(0, stream, get);
    frames.resetStream(stream, errorCodes.cancel);
  }
  const last = 2 * calls + 1;
  frames.headers(frameFlags.endStream, last, get);
  const socket = net.connect(port, "127.0.0.1").on("error", () => {});
  socket.write(Buffer.concat([opening(), frames.take()]));
  let read = Buffer.alloc(0);
  try {
    for await (const chunk of socket) {
      read = Buffer.concat([read, chunk as Buffer]);
      while (read.length >= frameHeaderBytes && read.length >= frameHeaderBytes + read.readUIntBE(0, 3)) {
        if (read[3] === frameTypes.headers && read.readUInt32BE(5) === last) return true;
        read = read.subarray(frameHeaderBytes + read.readUIntBE(0, 3));
      }
    }
  } catch {
    // A reset counts as a closed connection.
  }
  return false;
}

/** What a caller may send before it closes the connection, while its first request is incomplete. */
const endings: readonly ((frames: FrameWriter) => void)[] = [
  (frames) => frames.resetStream(1, errorCodes.cancel),
  (frames) => frames.resetStream(1, errorCodes.none),
  (frames) => frames.goAway(0, errorCodes.internal),
  () => {},
];

/**
 * Begins a call and ends it in the middle of its request, in every way and each time on a new connection. The server
 * reads the start and the end of the call at once, as it does after a pause.
 */
export async function cutOffCalls(
  port: number,
  path: string,
  fields: Record<string, string>,
  body?: Uint8Array,
): Promise<void> {
  for (const end of endings) {
    const frames = new FrameWriter();
    frames.headers(0, 1, requestFields("POST", path, fields));
    frames.frame(frameTypes.data, 0, 1, body);
    end(frames);
    const call = frames.take();
    // Node.js treats the first bytes of a connection differently from later ones.
    for (const isFirst of [true, false]) {
      const socket = net.connect(port, "127.0.0.1").on("error", () => {});
      const closed = new Promise((resolve) => socket.resume().once("close", resolve));
      if (!isFirst) {
        socket.write(opening());
        await once(socket, "data");
      }
      socket.end(isFirst ? Buffer.concat([opening(), call]) : call);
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
