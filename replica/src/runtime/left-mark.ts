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

  constructor(files: FileSystem, directory: string) {
    this.#files = files;
    this.#path = layoutOf(directory).leftMark;
  }

  /** Throws a FatalError if the disk refuses the mark. */
  write(member: MemberId): void {
    try {
      this.#files.writeFileDurably(this.#path, formatId(member));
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
