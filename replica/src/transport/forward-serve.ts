import type { ForwardedCall } from "./forward-codec.ts";
import { assertCertified, type InboundParts, judge } from "./inbound-stream.ts";
import type { AcceptedChannel, ChannelReader, Connection } from "./network.types.ts";
import { PeerError, peerErrorFrom } from "./peer-error.ts";
import type { PeerRefusal } from "./types.ts";

/**
 * Bytes of a request in addition to its payload: the hello, the origin of one write, and field headers. The origins of
 * several writes can be larger, but their payload ends at `forwardTargetBytes`.
 */
const REQUEST_OVERHEAD_BYTES = 16 * 1024;
/** The longest deadline, and the default for callers without one. */
const TIMEOUT_MAX_MS = 60_000;

/** Serves one forwarded write. The deadline is measured from the start of the call. */
export function serveForward(
  parts: InboundParts,
  channel: AcceptedChannel<Uint8Array | PeerRefusal>,
  timeoutMs = TIMEOUT_MAX_MS,
): ChannelReader<ForwardedCall> {
  const { clock, limits, links, log } = parts;
  const grantedMs = Math.min(timeoutMs, TIMEOUT_MAX_MS);
  const deadlineMs = clock.nowMs() + grantedMs;
  let isOver = false;
  const finish = (): boolean => {
    if (isOver) return false;
    isOver = true;
    cancel();
    return true;
  };
  const fail = (error: PeerError): void => {
    if (!finish()) return;
    log?.record("peer.forward.failed", { code: error.code, reason: error.message });
    channel.close(error);
  };
  const cancel = clock.after(grantedMs, () =>
    fail(new PeerError("timeout", "no outcome before the deadline")),
  );
  return {
    maxBytes: limits.forwardMaxBytes + REQUEST_OVERHEAD_BYTES,
    received([call], sizeBytes) {
      if (call === undefined || isOver) return;
      answer(parts, call, { deadlineMs, connection: channel.connection }).then(
        (result) => {
          if (!finish()) return;
          const answerBytes = channel.write(result);
          channel.end();
          if (!(result instanceof Uint8Array)) return;
          const traffic = links.traffic(call.hello.from);
          traffic.receivedBytes.forward += sizeBytes;
          traffic.sentBytes.forward += answerBytes;
        },
        (error: unknown) => fail(peerErrorFrom(error)),
      );
    },
    unreadable: fail,
    ended() {},
    closed: finish,
  };
}

async function answer(
  parts: InboundParts,
  { hello, payload, requests }: ForwardedCall,
  { deadlineMs, connection }: { readonly deadlineMs: number; readonly connection: Connection },
): Promise<Uint8Array | PeerRefusal> {
  // Also the result of a request that was cut off.
  if (payload.length === 0) throw new PeerError("malformed", "the forwarded command is empty");
  assertCertified(parts, connection, hello);
  // A member with open streams was admitted before, with the same identity.
  const refusal = parts.links.isAdmitted(hello) ? undefined : await judge(parts, hello);
  return refusal ?? parts.handler.forwarded(payload, deadlineMs, { from: hello.from, requests });
}
