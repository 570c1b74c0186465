import { once } from "node:events";
import type { RecoverRequest, ReplacedRequest, ReplacedResult } from "@rstore/proto/backup/restore-stream";
import type { SalvageRequest } from "@rstore/proto/backup/salvage-stream";
import { noAccessTo } from "@rstore/proto/words/no-access";
import { FatalError } from "../errors.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import { salvage } from "../salvage/salvage.ts";
import { clusterToJoin } from "./cluster-to-join.ts";
import { recover } from "./recover.ts";
import { finishReplacement, replaceDirectory } from "./replace-directory.ts";
import { restore } from "./restore.ts";
import { belongsToMember } from "./restore-mark.ts";
import { Survivor } from "./survivor.ts";

type Tool = (
  config: ReplicaConfig,
  input: AsyncIterable<Uint8Array>,
  failed: (error: FatalError) => void,
) => Promise<unknown>;

const tools: Readonly<Record<string, Tool>> = {
  restore,
  async recover(config, input, failed) {
    const request = await readJson<RecoverRequest>(input);
    const result = await recover(config, request, failed);
    const { from: old, replaces: memberId } = request;
    if (memberId !== undefined) await replaceDirectory({ old, recovered: config.dataDir, memberId });
    return result;
  },
  async replaced({ dataDir: old }, input): Promise<ReplacedResult> {
    return { isReplaced: await finishReplacement({ old, ...(await readJson<ReplacedRequest>(input)) }) };
  },
  async belongs(config) {
    if (await belongsToMember(config.dataDir)) return { isMember: true };
    return { isMember: false, joins: await clusterToJoin(config) };
  },
  async inspect({ dataDir }, _input, failed) {
    const survivor = await Survivor.open(dataDir, failed);
    const report = survivor.report();
    await survivor.close();
    return report;
  },
  async salvage({ dataDir }, input) {
    return salvage(dataDir, await readJson<SalvageRequest>(input), async (part) => {
      if (!process.stdout.write(`${JSON.stringify(part)}\n`)) await once(process.stdout, "drain");
    });
  },
};

/** Returns a job on data directories that no replica uses. Each reads standard input and returns JSON. */
export function toolNamed(name: string): Tool | undefined {
  const tool = tools[name];
  const right = name === "salvage" ? "read" : "write";
  return tool && ((...given) => tool(...given).catch((error) => throwWithAccessAdvice(error, right)));
}

/**
 * The usual error for a missing permission advises `chown -R`. That suits a replica that starts, but not an administrator
 * who has run a restore without `sudo`.
 */
function throwWithAccessAdvice(error: unknown, right: "read" | "write"): never {
  const cause = error instanceof FatalError && error.reason === "directoryUnusable" ? error.cause : error;
  const { code, path } = (cause ?? {}) as NodeJS.ErrnoException;
  if (code !== "EACCES" || path === undefined) throw error;
  const forRoot = process.getuid?.() === 0 ? ". In a container, root needs the capability DAC_OVERRIDE" : "";
  throw new FatalError("directoryUnusable", noAccessTo(path, right) + forRoot, { cause });
}

async function readJson<T>(input: AsyncIterable<Uint8Array>): Promise<T> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of input) chunks.push(chunk);
  return JSON.parse(Buffer.concat(chunks).toString()) as T;
}
