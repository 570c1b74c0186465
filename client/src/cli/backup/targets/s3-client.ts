import { createHash, getFips } from "node:crypto";
import { readFileSync } from "node:fs";
import { Agent } from "node:https";
import { join } from "node:path";
import { S3Client, type S3ClientConfig } from "@aws-sdk/client-s3";
import { serverNameOf } from "@rstore/proto/http2/server-name";
import { decodePem, firstCertificate } from "@rstore/proto/program/pem-files";
import { maskedAddress } from "../../../masked-address.ts";
import type { CliIo } from "../../context.ts";
import { CliError, exitCodes } from "../../exit-codes.ts";
import { checkAnswers } from "./s3-answers.ts";
import { type AttemptOptions, superviseAttempts } from "./s3-attempts.ts";
import { s3Problem, statusOf } from "./s3-problem.ts";

/** Attempts for each request, with growing pauses between them. */
const ATTEMPTS_MAX = 8;

/** A server that neither answers nor takes data for this long counts as failed. */
const SILENCE_MAX_MS = 120_000;

const CONNECT_MAX_MS = 10_000;

const keyFields = ["accessKeyId", "secretAccessKey", "sessionToken"] as const;

export interface S3ClientOptions extends AttemptOptions {
  readonly silenceMaxMs?: number;
  /** Files with the names of variables take precedence: they change with their Secret, the variables of a pod don't. */
  readonly secretFolder?: string;
}

/** Names of the variables are those of the AWS command line. What is not set here comes from the SDK's own sources. */
export function openS3Client(env: CliIo["env"], options: S3ClientOptions): S3Client {
  const client = new S3Client(configFrom(env, options));
  sendMd5(client);
  superviseAttempts(client, options);
  checkAnswers(client);
  repeatWithNewKeys(client);
  warnOfLeftParts(client, options.say);
  return client;
}

/**
 * The SDK keeps the keys of an AWS credentials file for ever, but a program such as Vault's agent replaces them there.
 * Servers refuse old keys with different codes, so the keys are read again after every refusal.
 */
function repeatWithNewKeys({ middlewareStack, config }: S3Client): void {
  middlewareStack.add(
    (next) => async (args) => {
      const used = await config.credentials();
      try {
        return await next(args);
      } catch (error) {
        if (![400, 401, 403, 404].includes(statusOf(error) ?? 0)) throw error;
        const present = await config.credentials({ forceRefresh: true }).catch(() => used);
        if (keyFields.every((field) => present[field] === used[field])) throw error;
        return next(args);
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

function configFrom(
  env: CliIo["env"],
  { silenceMaxMs: socketTimeout = SILENCE_MAX_MS, secretFolder }: S3ClientOptions,
): S3ClientConfig {
  // Compose files leave variables empty, and keys from a file end with a line feed.
  const read = (name: string): string | undefined => env[name]?.trim() || undefined;
  const endpoint = read("AWS_ENDPOINT_URL_S3") ?? read("AWS_ENDPOINT_URL");
  if (endpoint !== undefined && !(/^https?:/i.test(endpoint) && URL.canParse(endpoint))) {
    const message = `AWS_ENDPOINT_URL_S3: "${maskedAddress(endpoint)}" is not a URL, such as https://minio.example:9000`;
    throw new CliError(exitCodes.usage, message);
  }
  const region =
    read("AWS_REGION") ?? read("AWS_DEFAULT_REGION") ?? (endpoint === undefined ? undefined : "us-east-1");
  const readKeys = () => keysFrom((name) => readSecret(secretFolder, name) ?? read(name));
  const pathStyle = read("RSTORE_S3_PATH_STYLE")?.toLowerCase();
  const httpsAgent = agentFor(endpoint, read("AWS_CA_BUNDLE"));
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
    // The SDK passes this on to its reader of the AWS configuration files.
    ...(readKeys() === undefined && { ignoreCache: true }),
    requestHandler: {
      connectionTimeout: CONNECT_MAX_MS,
      socketTimeout,
      ...(httpsAgent !== undefined && { httpsAgent }),
    },
  };
}

function keysFrom(read: (name: string) => string | undefined) {
  const accessKeyId = read("AWS_ACCESS_KEY_ID");
  const secretAccessKey = read("AWS_SECRET_ACCESS_KEY");
  const sessionToken = read("AWS_SESSION_TOKEN");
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

/** Undefined if the SDK's own agent is sufficient. */
function agentFor(endpoint: string | undefined, bundle: string | undefined): Agent | undefined {
  if (bundle !== undefined) return new BundleAgent(bundle);
  return endpoint !== undefined && new URL(endpoint).hostname.endsWith(".") ? new NamingAgent() : undefined;
}

/** Sends the TLS server name without a final dot, which TLS does not allow. */
class NamingAgent extends Agent {
  override createConnection(...[options, callback]: Parameters<Agent["createConnection"]>) {
    return super.createConnection({ ...options, servername: serverNameOf(options.host ?? "") }, callback);
  }
}

/** Reads the authority of the server for each connection, since its file may be replaced. */
class BundleAgent extends NamingAgent {
  readonly #path: string;
  #authority: Buffer;

  constructor(path: string) {
    super();
    this.#path = path;
    try {
      this.#authority = decodePem(readFileSync(path));
      firstCertificate(this.#authority, path);
    } catch (cause) {
      throw new CliError(exitCodes.usage, `AWS_CA_BUNDLE: ${(cause as Error).message}`, { cause });
    }
  }

  override createConnection(...[options, callback]: Parameters<Agent["createConnection"]>) {
    try {
      this.#authority = decodePem(readFileSync(this.#path));
    } catch {
      // The file is being replaced.
    }
    return super.createConnection({ ...options, ca: this.#authority }, callback);
  }
}
