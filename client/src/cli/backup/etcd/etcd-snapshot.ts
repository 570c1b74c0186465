import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open, stat } from "node:fs/promises";
import { fromBinary } from "@bufbuild/protobuf";
import { ChangePacker, encodeContent } from "@rstore/proto/backup/changes";
import { FieldReader } from "@rstore/proto/backup/numbers";
import { type BackupLease, encodeLeases, sectionKinds } from "@rstore/proto/backup/sections";
import { KeyValueSchema } from "@rstore/proto/etcd/kv";
import { AlarmMemberSchema, AlarmType } from "@rstore/proto/etcd/rpc";
import { fileFormatOf } from "../../file-format.ts";
import { BackupError } from "../backup-error.ts";
import type { RestorePart } from "../restore-backup.ts";
import { BboltFile } from "./bbolt-file.ts";

const HASH_BYTES = 32;
const SECTOR_BYTES = 512;
const PART_BYTES = 256 * 1024;
const LEASES_AT_ONCE = 1000;

/** The longest key of rstore. */
const KEY_MAX_BYTES = 1024;

/** Main revision, `_`, sub revision, and `t` for a deleted key. */
const DELETED_KEY_BYTES = 18;

export interface EtcdSnapshot {
  /** The newest revision. */
  readonly revision: number;
  /** The first revision that is neither compacted nor in the file. */
  readonly missingRevision: number | undefined;
  /** Whether the etcd had users, which are not taken over. */
  readonly hasUsers: boolean;
  /** Whether the etcd had found that its members have different data. */
  readonly hasCorruptAlarm: boolean;
  readonly parts: AsyncIterable<RestorePart>;
  close(): Promise<void>;
}

/** Opens a file of `etcdctl snapshot save`, and verifies its checksum. Undefined if the file is something else. */
export async function openEtcdSnapshot(path: string): Promise<EtcdSnapshot | undefined> {
  if (!(await isDatabase(path))) return undefined;
  await verifyHash(path);
  const database = await BboltFile.open(path);
  let revision = 1;
  let missingRevision: number | undefined;
  let hasUsers = false;
  let hasCorruptAlarm = false;
  try {
    // A compaction of etcd 3.4 removes the newest revisions if they are deletes.
    for await (const { key, value } of database.entries("meta")) {
      if (key.toString().endsWith("CompactRev"))
        revision = Math.max(revision, Number(value.readBigUInt64BE()));
    }
    // Every revision after the compacted one has a change.
    for await (const { key } of database.entries("key")) {
      const main = Number(key.readBigUInt64BE());
      if (main > revision + 1) missingRevision ??= revision + 1;
      revision = Math.max(revision, main);
    }
    for await (const _ of database.entries("authUsers")) hasUsers = true;
    for await (const { key } of database.entries("alarm")) {
      hasCorruptAlarm ||= fromBinary(AlarmMemberSchema, key).alarm === AlarmType.CORRUPT;
    }
  } catch (error) {
    await database.close();
    throw error;
  }
  return {
    revision,
    missingRevision,
    hasUsers,
    hasCorruptAlarm,
    parts: partsOf(database),
    close: () => database.close(),
  };
}

export async function isDatabase(path: string): Promise<boolean> {
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(24), 0, 24, 0);
  await file.close();
  return fileFormatOf(buffer) === "etcd-snapshot";
}

async function verifyHash(path: string): Promise<void> {
  const { size } = await stat(path);
  if (size % SECTOR_BYTES !== HASH_BYTES) {
    const message = `${path} has no checksum at its end: it is cut off, or a copy of a running etcd's file. Take it with \`etcdctl snapshot save\`. If the etcd is lost, \`etcdutl snapshot restore --skip-hash-check\` makes a new one of a whole copy of member/snap/db, without the writes that are only in member/wal. If you still have that folder, start etcd on a copy of the data directory instead, and of its \`--wal-dir\` if it has one. Add \`--force-new-cluster\` if it had several members. A file that is cut off can't be restored`;
    throw new BackupError(message);
  }
  const hash = createHash("sha256");
  const options = { end: size - HASH_BYTES - 1, highWaterMark: 1024 * 1024 };
  for await (const chunk of createReadStream(path, options)) hash.update(chunk as Buffer);
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(HASH_BYTES), 0, HASH_BYTES, size - HASH_BYTES);
  await file.close();
  if (hash.digest().equals(buffer)) return;
  throw new BackupError(
    `${path} is damaged: its SHA-256 is wrong. Use another copy, or save a new snapshot. \`etcdutl hashkv\` also causes this, because it writes to the file. In that case only, make an etcd of the file with \`etcdutl snapshot restore --skip-hash-check\`, and save a snapshot of that etcd`,
  );
}

async function* partsOf(database: BboltFile): AsyncGenerator<RestorePart> {
  yield* leasesOf(database);
  const packer = new ChangePacker(2 * PART_BYTES);
  for await (const { key: revision, value: record } of database.entries("key")) {
    const [main, sub] = [Number(revision.readBigUInt64BE()), Number(revision.readBigUInt64BE(9))];
    const { key, value, version, createRevision, lease } = fromBinary(KeyValueSchema, record);
    if (key.length > KEY_MAX_BYTES) {
      const name = Buffer.from(key.subarray(0, 40)).toString();
      throw new BackupError(
        `the key "${name}…" has ${key.length} bytes, and rstore takes at most ${KEY_MAX_BYTES}. The history counts, too: delete the key in the etcd, run "etcdctl compact --physical" at its newest revision, and save a new snapshot`,
      );
    }
    const isDeleted = revision.length === DELETED_KEY_BYTES;
    const life = isDeleted
      ? { version: 0, createRevision: 0, lease: 0n }
      : {
          version: Number(version),
          createRevision: Number(createRevision),
          lease: BigInt.asUintN(64, lease),
        };
    packer.add(main, sub, encodeContent({ ...life, key, value }));
    if (packer.length >= PART_BYTES) yield { type: "changes", data: packer.take() };
  }
  if (packer.length > 0) yield { type: "changes", data: packer.take() };
}

async function* leasesOf(database: BboltFile): AsyncGenerator<RestorePart> {
  let leases: BackupLease[] = [];
  const take = (): RestorePart => {
    const data = encodeLeases(leases);
    leases = [];
    return { type: "section", kind: sectionKinds.leases, data };
  };
  for await (const { key, value } of database.entries("lease")) {
    const ttlMs = ttlSecondsOf(value) * 1000;
    leases.push({ id: key.readBigUInt64BE(), ttlMs, remainingMs: ttlMs });
    if (leases.length === LEASES_AT_ONCE) yield take();
  }
  if (leases.length > 0) yield take();
}

/** The message leasepb.Lease has only numbers. Its second field is the TTL. */
function ttlSecondsOf(record: Uint8Array): number {
  const reader = new FieldReader(record);
  while (!reader.isAtEnd) {
    const field = reader.u8() >> 3;
    if (field === 2) return reader.varint();
    while (reader.u8() >= 0x80);
  }
  return 1;
}
