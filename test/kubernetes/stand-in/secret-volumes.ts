import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { V1Pod, V1Secret } from "@rstore/operator/internal/kube/objects";
import { replaceFile } from "../../cluster/replace-file.ts";
import type { AdminApi } from "../admin-api.ts";

/**
 * Writes the Secrets that a pod mounts into folders, unless they are there already, and returns the folder of each mount path. undefined: a Secret does not
 * exist yet.
 */
export async function writeSecrets(
  api: AdminApi,
  { metadata, spec }: V1Pod,
  folder: string,
): Promise<ReadonlyMap<string, string> | undefined> {
  const folders = new Map<string, string>();
  for (const { name, secret } of spec?.volumes ?? []) {
    if (secret?.secretName === undefined) continue;
    const place = { namespace: metadata?.namespace, name: secret.secretName };
    const found = await api.read<V1Secret>("secrets", place);
    if (found === undefined) return undefined;
    const target = join(folder, metadata?.uid ?? "", name);
    mkdirSync(target, { recursive: true });
    for (const [file, text] of Object.entries(found.data ?? {})) {
      const [path, content] = [join(target, file), Buffer.from(text, "base64")];
      if (!existsSync(path) || !readFileSync(path).equals(content)) replaceFile(path, content);
    }
    const mounts = spec?.containers[0]?.volumeMounts ?? [];
    folders.set(mounts.find((mount) => mount.name === name)?.mountPath ?? "", target);
  }
  return folders;
}
