import { createHash, getFips } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { S3Client, type S3ClientConfig } from "@aws-sdk/client-s3";
import { maskedAddress } from "../../../masked-address.ts";
import type { CliIo } from "../../context.ts";
import { CliError, exitCodes } from "../../exit-codes.ts";
import { agentFor, type ReadVariable } from "./s3-agent.ts";
import { checkAnswers } from "./s3-answers.ts";
import { type AttemptOptions, superviseAttempts } from "./s3-attempts.ts";
import { s3Problem, statusOf, withQuotedKeys } from "./s3-problem.ts";

/** Attempts for each request, with growing pauses between them. */
const ATTEMPTS_MAX = 8;

/** A server that neither answers nor takes data for this long counts as failed. */
const SILENCE_MAX_MS = 120_000;

const CONNECT_MAX_MS = 10_000;

const kmsMethods = ["aws:kms", "aws:kms:dsse"] as const;

const keyVariables = {
  accessKeyId: "AWS_ACCESS_KEY_ID",
  secretAccessKey: "AWS_SECRET_ACCESS_KEY",
  sessionToken: "AWS_SESSION_TOKEN",
} as const;

const keyFields = Object.keys(keyVariables) as (keyof typeof keyVariables)[];

/** The server has accepted the keys of a request that it answers with one of these. */
const missingCodes = ["NoSuchBucket", "NoSuchKey", "NoSuchUpload"];

/** The SDK passes its whole configuration to the readers of keys, but its type lacks their options. */
interface ClientConfig extends S3ClientConfig {
  /** Without this, the SDK reads the AWS credentials file only once. */
  readonly ignoreCache: boolean;
}

export interface S3ClientOptions extends AttemptOptions {
  readonly silenceMaxMs?: number;
  /** Files with the names of variables take precedence: they change with their Secret, the variables of a pod don't. */
  readonly secretFolder?: string;
}

/** Names of the variables are those of the AWS command line. What is not set here comes from the SDK's own sources. */
export function openS3Client(env: CliIo["env"], options: S3ClientOptions): S3Client {
  // Compose files leave variables empty, and keys from a file end with a line feed.
  const read: ReadVariable = (name) => env[name]?.trim() || undefined;
  const client = new S3Client(configFrom(read, options));
  sendMd5(client);
  askForEncryption(client, read);
  superviseAttempts(client, options);
  checkAnswers(client);
  repeatWithNewKeys(client);
  warnOfLeftParts(client, options.say);
  return client;
}

/**
 * The SDK keeps the keys of an AWS credentials file for ever, but a program such as Vault's agent replaces them there.
 * Servers refuse old keys with different codes, so the keys are read again after every refusal. That includes a 404 without
 * the code of something missing: VersityGW answers so to an unknown key.
 */
function repeatWithNewKeys({ middlewareStack, config }: S3Client): void {
  middlewareStack.add(
    (next) => async (args) => {
      const used = await config.credentials();
      try {
        return await next(args);
      } catch (error) {
        if (![400, 401, 403, 404].includes(statusOf(error) ?? 0)) throw error;
        if (missingCodes.includes((error as Error).name)) throw error;
        const present = await config.credentials({ forceRefresh: true }).catch(() => used);
        if (keyFields.some((field) => present[field] !== used[field])) return next(args);
        const quoted = keyFields.filter((field) => /^(["']).*\1$/.test(used[field] ?? ""));
        throw withQuotedKeys(
          error as Error,
          quoted.map((field) => keyVariables[field]),
        );
      }
    },
    { step: "initialize", name: "newKeys", priority: "low" },
  );
}

/** If the parts of a failed upload can't be removed, the SDK throws that error instead of the one of the upload. */
function warnOfLeftParts({ middlewareStack }: S3Client, say: AttemptOptions["say"]): void {
  middlewareStack.add(
    (next, { commandName }) =>
      (args) =>
        next(args).catch((error: unknown) => {
          if (commandName !== "AbortMultipartUploadCommand") throw error;
          if ((error as Error).name !== "NoSuchUpload")
            say?.(`the parts of an unfinished backup may remain in the bucket: ${s3Problem(error)}`);
          return { output: { $metadata: {} }, response: undefined };
        }),
    { step: "initialize", name: "leftParts" },
  );
}

/**
 * A bucket with Object Lock takes no object without a checksum, and MD5 is the one that all servers know. A Node.js in
 * FIPS mode does not have it.
 */
function sendMd5({ middlewareStack }: S3Client): void {
  if (getFips() === 1) return;
  middlewareStack.add(
    (next) => (args) => {
      const { body, headers } = args.request as { body?: unknown; headers: Record<string, string> };
      if (body instanceof Uint8Array)
        headers["content-md5"] = createHash("md5").update(body).digest("base64");
      return next(args);
    },
    { step: "build", name: "contentMd5" },
  );
}

/** The policy of a bucket may refuse uploads that don't ask for encryption by the server. */
function askForEncryption({ middlewareStack }: S3Client, read: ReadVariable): void {
  const SSEKMSKeyId = read("RSTORE_S3_SSE_KMS_KEY_ID");
  const method = read("RSTORE_S3_SSE") ?? (SSEKMSKeyId === undefined ? undefined : "aws:kms");
  if (method === undefined) return;
  const allowed = SSEKMSKeyId === undefined ? (["AES256", ...kmsMethods] as const) : kmsMethods;
  const ServerSideEncryption = allowed.find((name) => name === method);
  if (ServerSideEncryption === undefined) {
    const cause = SSEKMSKeyId === undefined ? "" : " with RSTORE_S3_SSE_KMS_KEY_ID";
    const message = `RSTORE_S3_SSE is "${method}", but must be one of ${allowed.join(", ")}${cause}`;
    throw new CliError(exitCodes.usage, message);
  }
  middlewareStack.add(
    (next, { commandName }) =>
      (args) => {
        if (commandName !== "PutObjectCommand" && commandName !== "CreateMultipartUploadCommand")
          return next(args);
        return next({ ...args, input: { ...args.input, ServerSideEncryption, SSEKMSKeyId } });
      },
    { step: "initialize", name: "encryption" },
  );
}

function configFrom(
  read: ReadVariable,
  { silenceMaxMs: socketTimeout = SILENCE_MAX_MS, secretFolder }: S3ClientOptions,
): ClientConfig {
  const endpoint = read("AWS_ENDPOINT_URL_S3") ?? read("AWS_ENDPOINT_URL");
  if (endpoint !== undefined && !(/^https?:/i.test(endpoint) && URL.canParse(endpoint))) {
    const message = `AWS_ENDPOINT_URL_S3: "${maskedAddress(endpoint)}" is not a URL, such as https://minio.example:9000`;
    throw new CliError(exitCodes.usage, message);
  }
  const region =
    read("AWS_REGION") ?? read("AWS_DEFAULT_REGION") ?? (endpoint === undefined ? undefined : "us-east-1");
  const readKeys = () => keysFrom((name) => readSecret(secretFolder, name) ?? read(name));
  const pathStyle = read("RSTORE_S3_PATH_STYLE")?.toLowerCase();
  const httpsAgent = agentFor(endpoint, read, CONNECT_MAX_MS);
  return {
    maxAttempts: ATTEMPTS_MAX,
    followRegionRedirects: true,
    // Servers other than that of AWS often lack the newer checksums. Backups contain their own.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    ...(region !== undefined && { region }),
    ...(endpoint !== undefined && { endpoint }),
    // Without an endpoint here, the SDK may find one in its configuration file.
    forcePathStyle: endpoint === undefined ? pathStyle === "true" : pathStyle !== "false",
    // Expired at once, so that each request reads the keys anew.
    ...(readKeys() !== undefined && {
      credentials: async () => ({ ...readKeys()!, expiration: new Date() }),
    }),
    ignoreCache: readKeys() === undefined,
    requestHandler: {
      connectionTimeout: CONNECT_MAX_MS,
      socketTimeout,
      ...(httpsAgent !== undefined && { httpsAgent }),
    },
  };
}

function keysFrom(read: ReadVariable) {
  const accessKeyId = read(keyVariables.accessKeyId);
  const secretAccessKey = read(keyVariables.secretAccessKey);
  const sessionToken = read(keyVariables.sessionToken);
  if (accessKeyId === undefined || secretAccessKey === undefined) return undefined;
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

function readSecret(folder: string | undefined, name: string): string | undefined {
  if (folder === undefined) return undefined;
  try {
    return readFileSync(join(folder, name), "utf8").trim() || undefined;
  } catch {
    return undefined;
  }
}
