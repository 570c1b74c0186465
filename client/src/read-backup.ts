import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  BackupService,
  type ReadBackupRequestSchema,
  type ReadBackupResponse,
} from "@rstore/proto/rstore/v1/backup";
import type { ResponseHeader } from "@rstore/proto/rstore/v1/kv";
import { attemptErrorFrom } from "./attempt-error.ts";
import { type BackupAttemptOptions, BackupAttempts } from "./backup-attempts.ts";
import type { Calls } from "./calls.ts";
import { streamMessages } from "./message-stream.ts";
import { canceled } from "./pause.ts";

export type BackupPart = ReadBackupResponse["part"];

/**
 * Reads the data of a backup from a follower if there is one. If the replica fails, another one answers from the start:
 * a second `begin` replaces all parts before it. A retry is read at full speed, because its replica may fail, too.
 */
export async function* readBackup(
  calls: Calls,
  request: MessageInitShape<typeof ReadBackupRequestSchema>,
  options: BackupAttemptOptions & { readonly signal: AbortSignal },
): AsyncGenerator<BackupPart, void, undefined> {
  const { endpoints, closed } = calls;
  const ending = AbortSignal.any([options.signal, closed]);
  const attempts = new BackupAttempts(calls, options, ending);
  /** Before the first answer nobody knows who leads. Reading from the leader would cost the writers most. */
  let maySwitch = endpoints.leaderUrl === undefined && endpoints.urls.length > 1;
  let withoutRests = false;
  for (;;) {
    if (ending.aborted) throw canceled(ending);
    const endpoint = attempts.begin();
    const left = new AbortController();
    let isSwitching = false;
    try {
      const { readBackup: method } = BackupService.method;
      const asked = { ...request, withoutRests };
      const ended = AbortSignal.any([ending, left.signal]);
      for await (const { part } of streamMessages(endpoint, method, asked, ended, endpoints.areSeveral)) {
        endpoints.succeeded(endpoint);
        calls.heard();
        if (part.case === "begin") {
          endpoints.observe(part.value.header);
          isSwitching = maySwitch && isLeader(part.value.header);
          maySwitch = false;
          if (isSwitching) break;
        }
        attempts.progressed();
        // For the next attempt, if this replica fails.
        withoutRests = true;
        yield part;
      }
      if (!isSwitching) return;
    } catch (thrown) {
      if (ending.aborted) throw canceled(ending);
      await attempts.failed(endpoint, attemptErrorFrom(thrown));
    } finally {
      left.abort();
    }
  }
}

function isLeader(header: ResponseHeader | undefined): boolean {
  return header !== undefined && header.leaderId !== 0n && header.leaderId === header.memberId;
}
