import { randomBytes } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { makeArchive } from "../../debug/make-archive.ts";
import { type BackupBlock, BackupReader } from "./backup-reader.ts";
import { BackupWriter, type WriterOptions } from "./backup-writer.ts";
import { BLOCK_HEAD_BYTES } from "./block.ts";

const key = randomBytes(32);
const plain: WriterOptions = { compression: "none", key: undefined };

const content = {
  clusterId: "00000000000000c1",
  afterRevision: 0,
  revision: 9,
  time: "2026-05-04T10:00:00.000Z",
  clusterVersion: 3,
  writtenBy: "test",
};

const blocks: readonly BackupBlock[] = [
  { type: "section", kind: 1, data: Buffer.from("leases") },
  { type: "changes", data: Buffer.from("first changes") },
  { type: "changes", data: Buffer.from("second changes") },
];

/** Returns the pieces of a file: its header, and then each block. */
async function write(options: WriterOptions = plain, written = blocks): Promise<Buffer[]> {
  const pieces: Buffer[] = [];
  const writer = new BackupWriter(content, options, async (bytes) => {
    pieces.push(Buffer.from(bytes));
  });
  await writer.begin();
  for (const block of written) {
    if (block.type === "changes") await writer.changes(block.data);
    else await writer.section(block.kind, block.data);
  }
  await writer.end(2);
  const [header, ...rest] = pieces;
  return [
    header!,
    ...rest.flatMap((head, at) => (at % 2 === 0 ? [Buffer.concat([head, rest[at + 1]!])] : [])),
  ];
}

async function read(pieces: readonly Buffer[], readKey?: Uint8Array): Promise<BackupBlock[]> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield* pieces;
  }
  const reader = await BackupReader.open("x.backup", chunks(), readKey);
  const found: BackupBlock[] = [];
  for await (const block of reader.blocks()) found.push({ ...block, data: Buffer.from(block.data) });
  expect(reader.changes).toBe(2);
  return found;
}

describe("a backup file", () => {
  it.each<WriterOptions>([
    plain,
    { compression: "gzip", key: undefined },
    { compression: "zstd", key: undefined },
    { compression: "zstd", key },
  ])("returns what was written (%o)", async (options) => {
    expect(await read(await write(options), options.key)).toEqual(blocks);
  });

  it("does not contain the data of an encrypted store", async () => {
    expect(Buffer.concat(await write({ ...plain, key })).includes("first changes")).toBe(false);
    expect(Buffer.concat(await write()).includes("first changes")).toBe(true);
  });

  // AES-GCM gives equal data the same ciphertext only if key and nonce repeat, which discloses the data of both blocks.
  it("uses no key and nonce twice, within a file or across files", async () => {
    const same: BackupBlock = { type: "changes", data: Buffer.alloc(32) };
    const ciphertexts = async (): Promise<string[]> => {
      const [, first, second] = await write({ ...plain, key }, [same, same]);
      return [first!, second!].map((block) => block.toString("hex", BLOCK_HEAD_BYTES, BLOCK_HEAD_BYTES + 32));
    };
    expect(new Set([...(await ciphertexts()), ...(await ciphertexts())]).size).toBe(4);
  });

  it.each([
    ["without encryption", plain],
    ["with encryption", { ...plain, key }],
  ])("is refused when it is cut off anywhere (%s)", async (_, options) => {
    const file = Buffer.concat(await write(options));
    for (let length = 0; length < file.length; length++) {
      await expect(read([file.subarray(0, length)], options.key)).rejects.toThrow(
        /x\.backup (is empty|is cut off in its header|can't be used: it is cut off at block \d)$/,
      );
    }
  });

  it.each([
    ["without encryption", plain],
    ["with encryption", { ...plain, key }],
  ])("is refused when any byte was changed (%s)", async (_, options) => {
    const file = Buffer.concat(await write(options));
    for (let at = 0; at < file.length; at++) {
      const damaged = Buffer.from(file);
      damaged[at]! ^= 0x10;
      await expect(read([damaged], options.key)).rejects.toThrow(/x\.backup/);
    }
  });

  it("is refused with the reason when its blocks are doubled, mixed up or of another file", async () => {
    const [header, leases, first, second, end] = await write();
    const [, , foreign] = await write();
    const { rejects } = expect(read([header!, leases!, first!, first!, second!, end!]));
    await rejects.toThrow("block 1 occurs twice");
    await expect(read([header!, leases!, second!, first!, end!])).rejects.toThrow(
      "block 1 is missing or in the wrong place: block 2 is there",
    );
    await expect(read([header!, leases!, second!, end!])).rejects.toThrow("block 1 is missing");
    await expect(read([header!, leases!, foreign!, second!, end!])).rejects.toThrow(
      "block 1 is damaged or belongs to another backup",
    );
    await expect(read([...(await write()), ...(await write())])).rejects.toThrow("more data follows its end");
    await expect(read([Buffer.from("SQLite format 3")])).rejects.toThrow(
      /x.backup is not a backup of rstore$/,
    );
    await expect(read([gzipSync("a snapshot")])).rejects.toThrow("compressed file: unpack it first");
  });

  it("in the format tar, bzip2 or lz4 is refused with the advice to unpack it", async () => {
    const tar = gunzipSync(
      await makeArchive([{ path: "snapshot.db", content: "keys" }], "etcd", new Date(0)),
    );
    await expect(read([tar.subarray(0, 100), tar.subarray(100)])).rejects.toThrow(
      "x.backup is not a backup of rstore. It is a tar archive: unpack it first",
    );
    for (const start of ["425a6839314159265359", "04224d186440a7"]) {
      await expect(read([Buffer.from(start, "hex")])).rejects.toThrow("compressed file: unpack it first");
    }
  });

  it("is refused without its key, and with another one", async () => {
    const file = await write({ ...plain, key });
    await expect(read(file)).rejects.toThrow(
      "x.backup is encrypted: give the key with --encryption-key-file",
    );
    await expect(read(file, randomBytes(32))).rejects.toThrow("x.backup is encrypted with another key");
  });

  it("with data of an unknown kind is refused, unless a restore doesn't need it", async () => {
    const unknown = [{ type: "section", kind: 77, data: Buffer.from("new") }] as const;
    await expect(read(await write(plain, unknown))).rejects.toThrow(
      "data of kind 77, which this rstore does not know",
    );
    const optional = [{ type: "section", kind: 200, data: Buffer.from("new") }] as const;
    expect(await read(await write(plain, optional))).toEqual(optional);
  });

  it("of a newer format is refused by its version", async () => {
    const [header, ...rest] = await write();
    header!.writeUInt32BE(2, 8);
    await expect(read([header!, ...rest])).rejects.toThrow("x.backup has format 2");
  });

  it("has blocks with a head of the documented size", async () => {
    const [, leases] = await write();
    expect(leases!.length).toBe(BLOCK_HEAD_BYTES + "leases".length);
  });
});
