import { PeerError } from "@rstore/replica/internal/transport/peer-error";

export function closedError(): PeerError {
  return new PeerError("unreachable", "the connection was closed");
}
