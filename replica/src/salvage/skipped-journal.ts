import { mountOf } from "../storage/system/mount.ts";

/** The kernel lists `noload` of ext4 as `norecovery`, and `norecovery` of Btrfs as `rescue=nologreplay`. */
const SKIPS_JOURNAL = /^(norecovery|(rescue=(.+:)?)?nologreplay(:.+)?)$/;

/**
 * Why writes may be missing, if the directory is mounted without a replay of its file system's journal. After a crash such
 * a mount hides flushed writes. On Btrfs all files then show the same earlier state, so no checksum reveals the loss.
 */
export async function skippedJournal(directory: string): Promise<string | undefined> {
  const option = (await mountOf(directory))?.options.find((one) => SKIPS_JOURNAL.test(one));
  return (
    option &&
    `the disk is mounted with ${option}, which hides the writes in its journal. Mount a copy of the disk without that option, and salvage it again`
  );
}
