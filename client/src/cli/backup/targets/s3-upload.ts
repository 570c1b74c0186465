import { once } from "node:events";
import { PassThrough } from "node:stream";
import type { S3Client } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { BackupError } from "../backup-error.ts";
import { isStrongTag } from "./s3-answers.ts";
import { falseSuccess, s3Problem } from "./s3-problem.ts";
import type { BackupSink } from "./target.types.ts";

/** S3 takes at most 10,000 parts, so a backup may have 300 GiB. Two parts are in memory while they are sent. */
const PART_BYTES = 32 * 1024 * 1024;
const PARTS_AT_ONCE = 2;

/** Uploads an object in parts. It appears under its name when the last one has arrived. */
export class S3Upload implements BackupSink {
  readonly name: string;
  readonly #body = new PassThrough();
  readonly #done: Promise<void>;
  #bytes = 0;
  #failure: unknown;

  /** @param listedBytes asks the bucket for the size of the object; undefined if it is missing */
  constructor(
    client: S3Client,
    { Bucket, Key }: { readonly Bucket: string; readonly Key: string },
    name: string,
    listedBytes: () => Promise<number | undefined>,
  ) {
    this.name = name;
    const upload = new Upload({
      client,
      params: { Bucket, Key, Body: this.#body, ContentType: "application/octet-stream" },
      partSize: PART_BYTES,
      queueSize: PARTS_AT_ONCE,
      leavePartsOnError: false,
    });
    this.#done = upload.done().then(
      async ({ ETag }) => {
        if (isStrongTag(ETag) || (await listedBytes()) !== undefined) return;
        throw new Error(falseSuccess("lacks"));
      },
      async (error: Error) => {
        // If the answer to a completion is lost, some servers refuse its retry because the upload has ended.
        const mayBeComplete = error.name === "NoSuchUpload" && this.#body.writableEnded;
        if (!mayBeComplete || (await listedBytes().catch(() => undefined)) !== this.#bytes) throw error;
      },
    );
    this.#done.catch((error: unknown) => {
      this.#failure = error;
      this.#body.destroy();
    });
    this.#body.on("error", () => {});
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (this.#failure !== undefined) throw this.#error();
    this.#bytes += bytes.length;
    if (this.#body.write(bytes)) return;
    const ended = this.#done.catch(() => {});
    // After a failed part the SDK first destroys the body with an AbortError. Only the upload's result has the cause.
    await Promise.race([once(this.#body, "drain").catch(() => ended), ended]);
    if (this.#failure !== undefined) throw this.#error();
  }

  async commit(): Promise<void> {
    this.#body.end();
    await this.#done.catch((error: unknown) => {
      this.#failure = error;
      throw this.#error();
    });
  }

  /** Parts that were sent are removed. If the process is killed, a lifecycle rule of the bucket removes them. */
  async abort(): Promise<void> {
    // The upload's own `abort` doesn't wait until the parts are removed.
    this.#body.destroy(new Error("the backup was interrupted"));
    await this.#done.catch(() => {});
  }

  #error(): BackupError {
    return new BackupError(`can't write ${this.name}: ${s3Problem(this.#failure)}`, { cause: this.#failure });
  }
}
