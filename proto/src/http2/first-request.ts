import type { Duplex } from "node:stream";
import { REQUEST_HEADERS_MAX_BYTES } from "../words/limits.ts";
import { requestRules } from "./checked-field.ts";
import { FrameReader } from "./frame-reader.ts";
import { frameTypes } from "./frames.ts";
import { HeaderBlocks } from "./header-blocks.ts";
import type { HeaderFields } from "./types.ts";

/**
 * Reads the first request of a connection that is refused afterwards. Everything else is ignored. A connection that breaks
 * the protocol is destroyed.
 */
export function readFirstRequest(
  socket: Duplex,
  received: (streamId: number, fields: HeaderFields) => void,
): void {
  const reader = new FrameReader({ expectsPreface: true });
  const blocks = new HeaderBlocks(REQUEST_HEADERS_MAX_BYTES, requestRules);
  let isReceived = false;
  socket.on("data", (chunk: Buffer) => {
    if (isReceived) return;
    try {
      reader.read(chunk, (type, flags, streamId, payload) => {
        if (isReceived) return;
        let block: ReturnType<HeaderBlocks["begin"]>;
        if (type === frameTypes.headers) block = blocks.begin(streamId, flags, payload);
        else if (type === frameTypes.continuation) block = blocks.continue(flags, payload);
        if (block === undefined) return;
        isReceived = true;
        received(streamId, typeof block.fields === "object" ? block.fields : {});
      });
    } catch {
      socket.destroy();
    }
  });
}
