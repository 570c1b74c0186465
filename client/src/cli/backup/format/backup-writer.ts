import { createHash } from "node:crypto";
import { AUTHENTICATED_BYTES, BLOCK_HEAD_BYTES, blockTypes, checksumOf, encodeBlockHead } from "./block.ts";
import { BlockCipher, compressor, drawEncryption } from "./block-codec.ts";
import { type BackupHeader, type Compression, drawId, encodeHeader } from "./header.ts";

export interface WriterOptions {
  readonly compression: Compression;
  /** 32 bytes. Undefined: no encryption. */
  readonly key: Uint8Array | undefined;
}

/** The last block of a file, as JSON. */
export interface BackupEnd {
  readonly changes: number;
  /** Of all bytes of the file before this block. */
  readonly sha256: string;
}

/** Encodes a backup file block by block. Calls must not overlap. */
export class BackupWriter {
  readonly header: BackupHeader;
  readonly #write: (bytes: Uint8Array) => Promise<void>;
  readonly #compress: (data: Uint8Array) => Promise<Uint8Array>;
  readonly #cipher: BlockCipher | undefined;
  readonly #encodedHeader: Buffer;
  readonly #id: Buffer;
  readonly #hash = createHash("sha256");
  #sequence = 0;
  /** The size of the file so far. */
  bytes = 0;

  constructor(
    content: Omit<BackupHeader, "id" | "compression" | "encryption">,
    { compression, key }: WriterOptions,
    write: (bytes: Uint8Array) => Promise<void>,
  ) {
    const encryption = key === undefined ? undefined : drawEncryption(key, content.clusterId);
    this.header = { id: drawId(), ...content, compression, ...(encryption && { encryption }) };
    this.#encodedHeader = encodeHeader(this.header);
    this.#id = Buffer.from(this.header.id, "hex");
    this.#cipher = key && encryption && new BlockCipher(key, encryption, this.#encodedHeader);
    this.#compress = compressor(compression);
    this.#write = write;
  }

  begin(): Promise<void> {
    return this.#put(this.#encodedHeader);
  }

  section(kind: number, data: Uint8Array): Promise<void> {
    return this.#block(blockTypes.section, kind, data);
  }

  changes(data: Uint8Array): Promise<void> {
    return this.#block(blockTypes.changes, 0, data);
  }

  /** Without this block a file is incomplete. */
  end(changes: number): Promise<void> {
    const end: BackupEnd = { changes, sha256: this.#hash.copy().digest("hex") };
    return this.#block(blockTypes.end, 0, Buffer.from(JSON.stringify(end)));
  }

  async #block(type: number, kind: number, content: Uint8Array): Promise<void> {
    const packed = await this.#compress(content);
    const length = packed.length + (this.#cipher === undefined ? 0 : BlockCipher.addedBytes);
    const sequence = this.#sequence++;
    const head = encodeBlockHead({ type, kind, fileTag: this.#id.readUInt32BE(), sequence, length });
    const data = this.#cipher?.seal(sequence, head.subarray(0, AUTHENTICATED_BYTES), packed) ?? packed;
    head.writeUInt32BE(checksumOf(this.#id, head, data), BLOCK_HEAD_BYTES - 4);
    await this.#put(head);
    await this.#put(data);
  }

  #put(bytes: Uint8Array): Promise<void> {
    this.#hash.update(bytes);
    this.bytes += bytes.length;
    return this.#write(bytes);
  }
}
