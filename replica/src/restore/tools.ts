import type { RecoverRequest, ReplacedRequest, ReplacedResult } from "@rstore/proto/backup/restore-stream";
import type { FatalError } from "../errors.ts";
import type { ReplicaConfig } from "../runtime/config.ts";
import { clusterToJoin } from "./cluster-to-join.ts";
import { recover } from "./recover.ts";
import { finishReplacement, replaceDirectory } from "./replace-directory.ts";
import { restore } from "./restore.ts";
import { belongsToMember } from "./restore-mark.ts";
import { Survivor } from "./survivor.ts";
import { withAccessAdvice } from "./with-access-advice.ts";

type Tool = (
  config: ReplicaConfig,
  input: AsyncIterable<Uint8Array>,
  failed: (error: FatalError) => void,
) => Promise<unknown>;

const jobs: Readonly<Record<string, Tool>> = {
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
};

/** Jobs on data directories that no replica uses. Each reads standard input and returns JSON. */
export const tools: Readonly<Record<string, Tool>> = Object.fromEntries(
  Object.entries(jobs).map(([name, job]): [string, Tool] => [
    name,
    (...given) => job(...given).catch((error: unknown) => Promise.reject(withAccessAdvice(error))),
  ]),
);

async function readJson<T>(input: AsyncIterable<Uint8Array>): Promise<T> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of input) chunks.push(chunk);
  return JSON.parse(Buffer.concat(chunks).toString()) as T;
}
