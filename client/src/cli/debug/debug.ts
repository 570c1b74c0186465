import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { maskedAddress } from "../../masked-address.ts";
import { normalUrl } from "../../normal-url.ts";
import { version } from "../../version.ts";
import type { CommandContext } from "../context.ts";
import { CliError, exitCodes } from "../exit-codes.ts";
import { bytesText } from "../output.ts";
import { writeNewFiles } from "../write-new-files.ts";
import { type Collected, collect } from "./collect.ts";
import { type ArchivedFile, makeArchive } from "./make-archive.ts";
import { readmeText } from "./readme-text.ts";

export interface DebugOptions {
  /** Undefined: a name with the current time. `-`: standard output. */
  readonly file: string | undefined;
  readonly peers: readonly string[];
  /** The data folder of `rstore local`. */
  readonly data: string;
}

const localFiles = ["status.json", "processes.json"];

/** Writes the archive. Fails only if no replica answered. */
export async function debug(context: CommandContext, { file, peers, data }: DebugOptions): Promise<void> {
  const { io, endpoints, options } = context;
  if (file === "-" && io.stdout.isTTY === true) {
    throw new CliError(
      exitCodes.usage,
      "the archive is binary: write it to a file or a pipe, not to a terminal. With `kubectl exec` or `docker exec`, leave out -t",
    );
  }
  if (file === "") throw new CliError(exitCodes.usage, "--file is empty");
  const madeAt = new Date();
  const collected = await collect({
    endpoints,
    // The archive names each peer, and must not contain a password.
    peers: peers.map((peer) => normalUrl(peer) || maskedAddress(peer)),
    timeoutMs: options.timeout,
    identity: await context.identity(),
    peerTls: context.peerTls,
    memberUrl: (url) => context.memberUrl(url),
    progress: (line) => context.progress(line),
  });
  const name = `rstore-debug-${madeAt.toISOString().replace(/[-:]|\.\d+/g, "")}`;
  const files = [...collected.files, ...filesOfLocal(resolve(io.cwd, data))];
  const all = [...described({ ...collected, files }, madeAt), ...files];
  const archive = await makeArchive(all, name, madeAt);
  if (file === "-") {
    await new Promise<unknown>((resolve) => io.stdout.write(archive, resolve));
  } else {
    const path = resolve(io.cwd, file ?? `${name}.tar.gz`);
    await writeArchive(path, archive);
    await context.print({ file: path, files: all.length, bytes: archive.length }, () => {
      return `wrote ${path}: ${all.length} files, ${bytesText(BigInt(archive.length))}`;
    });
  }
  if (!collected.asked.some(({ answered }) => answered)) {
    throw new CliError(exitCodes.unavailable, "no replica answered: summary.json in the archive says why");
  }
}

/**
 * Only the owner may read the archive, because it contains addresses and settings. An existing file is never
 * overwritten.
 */
async function writeArchive(path: string, archive: Buffer): Promise<void> {
  try {
    await writeNewFiles([{ path, content: archive, mode: 0o600 }]);
  } catch (error) {
    const isThere = (error as NodeJS.ErrnoException).code === "EEXIST";
    const message = isThere ? `${path} exists already` : `can't write ${path}: ${(error as Error).message}`;
    throw new CliError(exitCodes.error, message, { cause: error });
  }
}

function described(collected: Collected, madeAt: Date): ArchivedFile[] {
  const { asked, membersProblem } = collected;
  const summary = { madeAt: madeAt.toISOString(), version, asked, membersProblem };
  return [
    { path: "README.txt", content: readmeText(collected, madeAt, version) },
    { path: "summary.json", content: `${JSON.stringify(summary, undefined, 2)}\n` },
  ];
}

function filesOfLocal(folder: string): ArchivedFile[] {
  return localFiles.flatMap((name) => {
    try {
      return [{ path: `local/${name}`, content: readFileSync(join(folder, name), "utf8") }];
    } catch {
      return [];
    }
  });
}
