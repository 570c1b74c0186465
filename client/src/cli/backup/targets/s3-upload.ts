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
  #failure: unknown;

  /** @param isListed asks the bucket whether it has the object */
  constructor(
    client: S3Client,
    { Bucket, Key }: { readonly Bucket: string; readonly Key: string },
    name: string,
    isListed: () => Promise<boolean>,
  ) {
    this.name = name;
    const upload = new Upload({
      client,
      params: { Bucket, Key, Body: this.#body, ContentType: "application/octet-stream" },
      partSize: PART_BYTES,
      queueSize: PARTS_AT_ONCE,
      leavePartsOnError: false,
    });
    this.#done = upload.done().then(async ({ ETag }) => {
      if (isStrongTag(ETag) || (await isListed())) return;
      throw new Error(falseSuccess("lacks"));
    });
    this.#done.catch((error: unknown) => {
      this.#failure = error;
      this.#body.destroy();
    });
    this.#body.on("error", () => {});
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (this.#failure !== undefined) throw this.#error();
    if (this.#body.write(bytes)) return;
    await Promise.race([once(this.#body, "drain"), this.#done.catch(() => {})]);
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
