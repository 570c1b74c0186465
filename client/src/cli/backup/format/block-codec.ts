import { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from "node:crypto";
import { promisify } from "node:util";
import * as zlib from "node:zlib";
import { BackupError, MissingKeyError, WrongKeyError } from "../backup-error.ts";
import type { BackupEncryption, Compression } from "./header.ts";

const TAG_BYTES = 16;
const SALT_BYTES = 32;

type Transform = (data: Uint8Array) => Promise<Uint8Array>;

const unchanged: Transform = async (data) => data;

export function compressor(compression: Compression): Transform {
  if (compression === "none") return unchanged;
  return promisify(compression === "zstd" ? zlib.zstdCompress : zlib.gzip);
}

export function decompressor(compression: Compression): Transform {
  if (compression === "none") return unchanged;
  if (compression === "zstd") return promisify(zlib.zstdDecompress);
  if (compression === "gzip") return promisify(zlib.gunzip);
  throw new BackupError(`the compression "${compression}" is unknown: use a newer rstore`);
}

export function drawEncryption(key: Uint8Array, clusterId: string): BackupEncryption {
  const salt = randomBytes(SALT_BYTES).toString("hex");
  const keyId = derive(key, clusterId, "key id", 8).toString("hex");
  return { cipher: "aes-256-gcm", salt, keyCheck: keyCheckOf(key, salt), keyId };
}

function derive(key: Uint8Array, salt: string, purpose: string, length: number): Buffer {
  return Buffer.from(hkdfSync("sha256", key, Buffer.from(salt, "hex"), `rstore backup ${purpose}`, length));
}

function keyCheckOf(key: Uint8Array, salt: string): string {
  return derive(key, salt, "check", 8).toString("hex");
}

/**
 * Encrypts the blocks of one file. The key is derived from the user's key and the file's salt, so the sequence number of a
 * block is a nonce that is never used twice. The header and the head of the block are authenticated, and with them the
 * order of the blocks.
 */
export class BlockCipher {
  readonly #key: Buffer;
  readonly #header: Buffer;

  /** `header` is the encoded header of the file. */
  constructor(userKey: Uint8Array, { salt }: BackupEncryption, header: Uint8Array) {
    this.#key = derive(userKey, salt, "blocks", 32);
    this.#header = createHash("sha256").update(header).digest();
  }

  /** The number of bytes that encryption adds to a block. */
  static readonly addedBytes = TAG_BYTES;

  seal(sequence: number, head: Uint8Array, data: Uint8Array): Buffer {
    const cipher = createCipheriv("aes-256-gcm", this.#key, nonceOf(sequence));
    cipher.setAAD(Buffer.concat([this.#header, head]));
    return Buffer.concat([cipher.update(data), cipher.final(), cipher.getAuthTag()]);
  }

  /** Throws if the block was changed or moved. */
  open(sequence: number, head: Uint8Array, data: Uint8Array): Buffer {
    const end = Math.max(0, data.length - TAG_BYTES);
    const decipher = createDecipheriv("aes-256-gcm", this.#key, nonceOf(sequence), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(Buffer.concat([this.#header, head]));
    decipher.setAuthTag(data.subarray(end));
    return Buffer.concat([decipher.update(data.subarray(0, end)), decipher.final()]);
  }
}

function nonceOf(sequence: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUInt32BE(sequence, 8);
  return nonce;
}

/** The cipher of a file that is read; undefined if it is not encrypted. */
export function cipherFor(
  name: string,
  encryption: BackupEncryption | undefined,
  key: Uint8Array | undefined,
  header: Uint8Array,
): BlockCipher | undefined {
  if (encryption === undefined) return undefined;
  if (encryption.cipher !== "aes-256-gcm") {
    throw new BackupError(`${name} is encrypted with ${encryption.cipher}, which this rstore does not know`);
  }
  if (key === undefined) throw new MissingKeyError(name);
  if (keyCheckOf(key, encryption.salt) !== encryption.keyCheck) {
    throw new WrongKeyError(`${name} is encrypted with another key`);
  }
  return new BlockCipher(key, encryption, header);
}
