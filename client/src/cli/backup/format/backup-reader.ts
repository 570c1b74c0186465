import { createHash } from "node:crypto";
import { OPTIONAL_KINDS_FROM, sectionKinds } from "@rstore/proto/backup/sections";
import { BackupError } from "../backup-error.ts";
import type { BackupEnd } from "./backup-writer.ts";
import {
  AUTHENTICATED_BYTES,
  BLOCK_HEAD_BYTES,
  BLOCK_MAX_BYTES,
  type BlockHead,
  blockTypes,
  checksumOf,
  decodeBlockHead,
} from "./block.ts";
import { type BlockCipher, cipherFor, decompressor } from "./block-codec.ts";
import { ByteSource } from "./byte-source.ts";
import { type BackupHeader, readHeader } from "./header.ts";

export type BackupBlock =
  | { readonly type: "section"; readonly kind: number; readonly data: Uint8Array }
  | { readonly type: "changes"; readonly data: Uint8Array };

const knownKinds: ReadonlySet<number> = new Set(Object.values(sectionKinds));

/** Reads a backup file and verifies each byte of it. Errors name the file and what is wrong with it. */
export class BackupReader {
  readonly header: BackupHeader;
  readonly #name: string;
  readonly #source: ByteSource;
  readonly #id: Buffer;
  readonly #hash = createHash("sha256");
  readonly #cipher: BlockCipher | undefined;
  /** The size of the blocks so far. */
  bytesRead = 0;
  /** The number of changes according to the last block. */
  changes = 0;

  private constructor(
    name: string,
    source: ByteSource,
    header: BackupHeader,
    cipher: BlockCipher | undefined,
  ) {
    this.#name = name;
    this.#source = source;
    this.header = header;
    this.#id = Buffer.from(header.id, "hex");
    this.#cipher = cipher;
  }

  static async open(
    name: string,
    chunks: AsyncIterable<Uint8Array>,
    key: Uint8Array | undefined,
  ): Promise<BackupReader> {
    const source = new ByteSource(chunks);
    try {
      const { header, bytes } = await readHeader(source, name);
      const reader = new BackupReader(name, source, header, cipherFor(name, header.encryption, key, bytes));
      reader.#hash.update(bytes);
      return reader;
    } catch (error) {
      await source.close();
      throw error;
    }
  }

  /** Checks that a file is complete, and that the checksums of its blocks are right. This needs no key. */
  static async check(
    name: string,
    chunks: AsyncIterable<Uint8Array>,
    progress?: () => void,
  ): Promise<BackupHeader> {
    const source = new ByteSource(chunks);
    try {
      const { header } = await readHeader(source, name);
      const reader = new BackupReader(name, source, header, undefined);
      for (let sequence = 0; (await reader.#next(sequence)).head.type !== blockTypes.end; sequence++) {
        progress?.();
      }
      await reader.#expectEnd();
      return header;
    } finally {
      await source.close();
    }
  }

  close(): Promise<void> {
    return this.#source.close();
  }

  /** The blocks, except for the last one, with which the file must end. */
  async *blocks(): AsyncGenerator<BackupBlock> {
    const decompress = decompressor(this.header.compression);
    try {
      for (let sequence = 0; ; sequence++) {
        const sha256 = this.#hash.copy();
        const { head, data } = await this.#next(sequence);
        const content = await decompress(data).catch((cause) => {
          throw this.#error(`block ${sequence} can't be decompressed`, cause);
        });
        if (head.type === blockTypes.end) {
          await this.#finish(content, sha256.digest("hex"));
          return;
        }
        if (head.type === blockTypes.changes) yield { type: "changes", data: content };
        else if (head.type === blockTypes.section) yield this.#section(head.kind, content);
        else throw this.#error(`block ${sequence} has the unknown type ${head.type}: use a newer rstore`);
      }
    } finally {
      await this.#source.close();
    }
  }

  async #next(sequence: number): Promise<{ readonly head: BlockHead; readonly data: Uint8Array }> {
    const headBytes = await this.#source.take(BLOCK_HEAD_BYTES);
    if (headBytes.length < BLOCK_HEAD_BYTES) throw this.#cutOff(sequence);
    const head = decodeBlockHead(headBytes);
    if (head.length > BLOCK_MAX_BYTES) throw this.#error(`block ${sequence} is damaged`);
    const data = await this.#source.take(head.length);
    if (data.length < head.length) throw this.#cutOff(sequence);
    if (head.fileTag !== this.#id.readUInt32BE()) {
      throw this.#error(`block ${sequence} is damaged or belongs to another backup`);
    }
    if (head.checksum !== checksumOf(this.#id, headBytes, data))
      throw this.#error(`block ${sequence} is damaged`);
    if (head.sequence < sequence) throw this.#error(`block ${head.sequence} occurs twice`);
    if (head.sequence > sequence) {
      throw this.#error(
        `block ${sequence} is missing or in the wrong place: block ${head.sequence} is there`,
      );
    }
    this.#hash.update(headBytes).update(data);
    this.bytesRead += headBytes.length + data.length;
    return { head, data: this.#decrypt(sequence, headBytes, data) };
  }

  #decrypt(sequence: number, head: Buffer, data: Buffer): Uint8Array {
    if (this.#cipher === undefined) return data;
    try {
      return this.#cipher.open(sequence, head.subarray(0, AUTHENTICATED_BYTES), data);
    } catch (cause) {
      throw this.#error(`block ${sequence} was changed after it was encrypted`, cause);
    }
  }

  #section(kind: number, data: Uint8Array): BackupBlock {
    if (kind < OPTIONAL_KINDS_FROM && !knownKinds.has(kind)) {
      throw this.#error(`it contains data of kind ${kind}, which this rstore does not know: use a newer one`);
    }
    return { type: "section", kind, data };
  }

  async #finish(content: Uint8Array, sha256: string): Promise<void> {
    const end = JSON.parse(Buffer.from(content).toString()) as BackupEnd;
    this.changes = end.changes;
    if (end.sha256 !== sha256) throw this.#error("its SHA-256 differs from the one at its end");
    await this.#expectEnd();
  }

  async #expectEnd(): Promise<void> {
    if ((await this.#source.take(1)).length > 0) {
      throw this.#error(
        "more data follows its end: it may have been written twice or joined with another file",
      );
    }
  }

  #cutOff(sequence: number): BackupError {
    return this.#error(`it is cut off at block ${sequence}`);
  }

  #error(problem: string, cause?: unknown): BackupError {
    return new BackupError(`${this.#name} can't be used: ${problem}`, { cause });
  }
}
