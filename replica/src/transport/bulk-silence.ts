import type { TransportClock } from "./clock.ts";

/** A silence is reported before the peer gives its connection up and opens a new one. */
const CHECKS_PER_TIMEOUT = 6;
const SILENT_CHECKS = 4;

interface BulkSilenceParts {
  readonly clock: TransportClock;
  readonly stallTimeoutMs: number;
  /** Undefined while the peer has no bulk stream. With TLS, a network that drops large packets also stops the handshake. */
  readonly bytesRead: () => number | undefined;
  readonly stalled: () => void;
}

/**
 * Calls `stalled` repeatedly while nothing arrives on a peer's bulk connection, not even its pings. It sends no pings
 * itself, because the peer would take them for progress. Returns the function that stops it.
 */
export function watchBulkSilence({
  clock,
  stallTimeoutMs,
  bytesRead,
  stalled,
}: BulkSilenceParts): () => void {
  const intervalMs = stallTimeoutMs / CHECKS_PER_TIMEOUT;
  let before = bytesRead();
  let silentChecks = 0;
  const check = (): void => {
    cancel = clock.after(intervalMs, check);
    const now = bytesRead();
    silentChecks = now === before ? silentChecks + 1 : 0;
    before = now;
    if (silentChecks < SILENT_CHECKS) return;
    silentChecks = 0;
    stalled();
  };
  let cancel = clock.after(intervalMs, check);
  return () => cancel();
}
