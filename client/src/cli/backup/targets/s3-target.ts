import { posix } from "node:path";
import type { Readable } from "node:stream";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  type GetObjectCommandOutput,
  HeadObjectCommand,
  ListObjectsV2Command,
  type S3Client,
} from "@aws-sdk/client-s3";
import type { CliIo } from "../../context.ts";
import { CliError, exitCodes } from "../../exit-codes.ts";
import { BackupError } from "../backup-error.ts";
import { sizeText } from "../byte-progress.ts";
import { type BackupEntry, entryFromName, isRenamed, nameOf } from "./backup-name.ts";
import { isStrongTag } from "./s3-answers.ts";
import { openS3Client, type S3ClientOptions } from "./s3-client.ts";
import { falseSuccess, foreignAnswer, s3Problem } from "./s3-problem.ts";
import { S3Upload } from "./s3-upload.ts";
import type { BackupSink, BackupTarget } from "./target.types.ts";

/** How often a download continues in a row without receiving a byte. */
const RESUMES_MAX = 5;

/** Where the pod that keeps a store's backups has the Secret with their keys. */
const SECRET_FOLDER = "/etc/rstore/backup";

/** Opens `s3://bucket/prefix`. */
export function openS3Target(place: string, env: CliIo["env"], options?: S3ClientOptions): BackupTarget {
  const [, bucket, prefix = ""] = /^s3:\/\/([^/?#]+)(?:\/([^?#]*))?$/.exec(place) ?? [];
  if (bucket === undefined) {
    const advice = `give s3://bucket/prefix${/[?#]/.test(place) ? ', without "?" and "#"' : ""}`;
    throw new CliError(exitCodes.usage, `${place} is not a place in S3: ${advice}`);
  }
  const folder = prefix.replace(/^\/+|\/+$/g, "");
  // Other places may have other keys than the one that the pod was made for.
  const isOwn = place === env.RSTORE_BACKUP_PLACE;
  const onSent = (): void => target.onSent?.();
  const client = openS3Client(env, { ...(isOwn && { secretFolder: SECRET_FOLDER }), ...options, onSent });
  const target: BackupTarget = new S3Target(
    client,
    { place, bucket, folder: folder === "" ? "" : `${folder}/` },
    options?.say,
  );
  return target;
}

interface S3Place {
  readonly place: string;
  readonly bucket: string;
  /** Empty, or the prefix with a slash at its end. */
  readonly folder: string;
}

/** The offset at which an answer begins. A proxy may ignore the range that was asked for, or begin before it. */
function firstByteOf({ ContentRange = "", $metadata }: GetObjectCommandOutput, asked: number): number {
  const named = /^bytes (\d+)-/.exec(ContentRange)?.[1];
  if (named !== undefined) return Number(named);
  return $metadata.httpStatusCode === 206 ? asked : 0;
}

/** Backups as objects of a bucket. An object appears when its upload is complete. */
class S3Target implements BackupTarget {
  readonly #client: S3Client;
  readonly #place: S3Place;
  readonly #say: S3ClientOptions["say"];

  constructor(client: S3Client, place: S3Place, say: S3ClientOptions["say"]) {
    this.#client = client;
    this.#place = place;
    this.#say = say;
  }

  get name(): string {
    return this.#place.place;
  }

  async list(leaveOut?: (name: string) => void): Promise<readonly BackupEntry[]> {
    const entries: BackupEntry[] = [];
    for (const [name, bytes] of await this.#request("list", () => this.#sizes(""))) {
      const entry = entryFromName(name, bytes);
      if (entry !== undefined) entries.push(entry);
      else if (isRenamed(name)) leaveOut?.(name);
    }
    if (entries.length === 0) await this.#nameShortenedPlace();
    return entries;
  }

  /** A server or a proxy may remove `//`, `.` and `..` from the path of an upload, but not from the prefix of a listing. */
  async #nameShortenedPlace(): Promise<void> {
    const { bucket, folder } = this.#place;
    const shortened = posix.normalize(`/${folder}`).slice(1);
    if (shortened === folder) return;
    const sizes = await this.#sizes("", shortened).catch(() => []);
    if (![...sizes].some(([name, bytes]) => entryFromName(name, bytes) !== undefined)) return;
    const other = `s3://${bucket}/${shortened.slice(0, -1)}`;
    this.#say?.(
      `${this.name} has no backups, but ${other} has some. Some servers remove "//", "." and ".." from a prefix: if these are your backups, give that place`,
    );
  }

  /** Checks a doubtful answer. Unlike the answer to a HEAD request, a listing has a body that shows its origin. */
  async #isListed(name: string): Promise<boolean> {
    return (await this.#sizes(name)).has(name);
  }

  /** The size of each object in the folder whose name has this prefix. */
  async #sizes(prefix: string, folder = this.#place.folder): Promise<ReadonlyMap<string, number>> {
    const { bucket: Bucket } = this.#place;
    const sizes = new Map<string, number>();
    for (let token: string | undefined; ;) {
      const command = new ListObjectsV2Command({
        Bucket,
        Prefix: `${folder}${prefix}`,
        Delimiter: "/",
        ...(token !== undefined && { ContinuationToken: token }),
      });
      const { $metadata, ...page } = await this.#client.send(command);
      // A proxy that loses its server after the header may send an empty body. The SDK takes that for the last page.
      if (Object.values(page).every((field) => field === undefined)) {
        throw new Error(foreignAnswer($metadata.httpStatusCode));
      }
      for (const { Key = "", Size = 0 } of page.Contents ?? []) sizes.set(Key.slice(folder.length), Size);
      // Some servers send a token with the last page, too. An empty or repeated one would list the same page for ever.
      const next = page.NextContinuationToken;
      if (page.IsTruncated !== false && next && next !== token) {
        token = next;
        continue;
      }
      if (page.IsTruncated !== true) return sizes;
      throw new Error("the server sends only a part, and not how to go on");
    }
  }

  async has(entry: Omit<BackupEntry, "name" | "bytes">): Promise<boolean> {
    const { bucket: Bucket, folder } = this.#place;
    const command = new HeadObjectCommand({ Bucket, Key: `${folder}${nameOf(entry)}` });
    return this.#request("look into", async () => {
      try {
        const { ETag } = await this.#client.send(command);
        return isStrongTag(ETag) || (await this.#isListed(nameOf(entry)));
      } catch (error) {
        if ((error as Error).name === "NotFound") return false;
        throw error;
      }
    });
  }

  async create(entry: Omit<BackupEntry, "name" | "bytes">): Promise<BackupSink> {
    const { place, bucket: Bucket, folder } = this.#place;
    const name = nameOf(entry);
    const target = { Bucket, Key: `${folder}${name}` };
    return new S3Upload(this.#client, target, `${place.replace(/\/+$/, "")}/${name}`, async () =>
      (await this.#sizes(name)).get(name),
    );
  }

  /** Continues behind the last byte if the connection breaks, or if an answer ends before `listedBytes`. */
  async *read(name: string, listedBytes: number): AsyncGenerator<Uint8Array> {
    let received = 0;
    let etag: string | undefined;
    for (let resumes = 0; ; resumes++) {
      const answer = await this.#request(`read ${name} from`, () => this.#get(name, received, etag));
      if (answer === undefined) return;
      // A proxy may weaken the tag, and a weak one never satisfies If-Match (RFC 9110 §13.1.1).
      if (isStrongTag(answer.ETag)) etag ??= answer.ETag;
      let position = firstByteOf(answer, received);
      try {
        for await (const chunk of answer.Body as AsyncIterable<Uint8Array>) {
          const fresh = chunk.subarray(Math.max(0, received - position));
          position += chunk.length;
          if (fresh.length === 0) continue;
          received += fresh.length;
          resumes = 0;
          yield fresh;
        }
        if (received >= listedBytes) return;
        // A proxy that loses its server may end an answer without a length as if it were complete.
        throw new Error("the answer ends too early: check the proxies on the way");
      } catch (cause) {
        if (resumes >= RESUMES_MAX) throw this.#error(`read ${name} from`, cause);
        this.#say?.(`the download of ${name} broke off after ${sizeText(received)}: continuing`);
      }
    }
  }

  /** Asks for an object from an offset on. Undefined if the object ends there. */
  async #get(name: string, from: number, etag?: string): Promise<GetObjectCommandOutput | undefined> {
    const { bucket: Bucket, folder } = this.#place;
    const command = new GetObjectCommand({
      Bucket,
      Key: `${folder}${name}`,
      ...(from > 0 && { Range: `bytes=${from}-` }),
      ...(etag !== undefined && { IfMatch: etag }),
    });
    try {
      const answer = await this.#client.send(command);
      // The page of a proxy, such as that of a virus scanner, would make an intact backup look damaged.
      if (answer.ETag !== undefined || !answer.ContentType?.startsWith("text/html")) return answer;
      (answer.Body as Readable).destroy();
      throw new Error(foreignAnswer(answer.$metadata.httpStatusCode));
    } catch (error) {
      if ((error as Error).name === "InvalidRange") return undefined;
      throw error;
    }
  }

  async delete(name: string): Promise<void> {
    const { bucket: Bucket, folder } = this.#place;
    const command = new DeleteObjectCommand({ Bucket, Key: `${folder}${name}` });
    try {
      const { httpStatusCode } = (await this.#client.send(command)).$metadata;
      if (httpStatusCode !== 204 && (await this.#isListed(name))) throw new Error(falseSuccess("still has"));
    } catch (cause) {
      // Unlike AWS, Google Cloud Storage reports a missing object, such as when a request is repeated.
      if ((cause as Error).name !== "NoSuchKey") throw this.#error(`delete ${name} in`, cause);
    }
  }

  async #request<T>(what: string, send: () => Promise<T>): Promise<T> {
    try {
      return await send();
    } catch (cause) {
      throw this.#error(what, cause);
    }
  }

  #error(what: string, cause: unknown): BackupError {
    return new BackupError(`can't ${what} ${this.name}: ${s3Problem(cause)}`, { cause });
  }
}
