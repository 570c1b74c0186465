import { formatId } from "@rstore/proto/words/ids";
import { FatalError } from "../errors.ts";
import type { MemberId } from "../raft/types.ts";
import { diskReason } from "../storage/io-error.ts";
import { layoutOf } from "../storage/layout.ts";
import type { FileSystem } from "../storage/machine.types.ts";

/** A file that records that the member has requested its own removal. Without this file, a removed member does not rejoin. */
export class LeftMark {
  readonly #files: FileSystem;
  readonly #path: string;
  #wasWrittenHere = false;

  constructor(files: FileSystem, directory: string) {
    this.#files = files;
    this.#path = layoutOf(directory).leftMark;
  }

  /**
   * Writes or removes the mark. The mark of an earlier process stays, because its request may still take effect. Throws a
   * FatalError if the disk refuses the mark.
   */
  async set(member: MemberId, mayLeave: boolean): Promise<void> {
    if (!mayLeave) return this.#wasWrittenHere ? this.remove() : undefined;
    try {
      if (await this.names(member)) return;
      this.#files.writeFileDurably(this.#path, formatId(member));
      this.#wasWrittenHere = true;
    } catch (cause) {
      const message = `the member has asked to leave its cluster, but can't record that (${(cause as Error).message}): once it is removed, it joins again only after "rstore reset --peer-url URL"`;
      throw new FatalError(diskReason(cause) ?? "diskFailed", message, { cause });
    }
  }

  /** Compares the id, because a crash after a reset leaves the mark of the member before it. */
  async names(member: MemberId): Promise<boolean> {
    return (await this.#files.readFile(this.#path))?.toString() === formatId(member);
  }

  remove(): Promise<void> {
    return this.#files.remove(this.#path);
  }
}
