import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { scratchDirectory } from "../../cluster/reaper.ts";

const run = promisify(execFile);
/** etcdctl's default of 2 s includes the login, which takes longer on a busy machine. */
const timeouts = { ETCDCTL_DIAL_TIMEOUT: "30s", ETCDCTL_COMMAND_TIMEOUT: "30s" };

/**
 * Runs the commands of a transcript, which are its lines after "$ ", in one shell. Resolves to the transcript with
 * their present output, without ids, addresses and times.
 */
export async function runTranscript(transcript: string, endpoint: string): Promise<string> {
  const commands = transcript.split("\n").filter((line) => line.startsWith("$ "));
  const script = commands.map((line) => `printf '%s\\n' ${quoted(line)}\n${line.slice(2)}`).join("\n");
  const { stdout } = await run("sh", ["-c", `exec 2>&1\n${script}`], {
    cwd: scratchDirectory("etcdctl"),
    env: { PATH: process.env.PATH, ETCDCTL_ENDPOINTS: endpoint, ...timeouts },
  });
  return stdout
    .replace(/^\{"level".*\n/gm, "")
    .replace(/\b[0-9a-f]{10,16}\b/g, "ID") // Etcd omits leading zeros in the key of a lock.
    .replace(/127\.0\.0\.1:\d+/g, "HOST")
    .replace(/(took(?: =)?) [\d.]+\S+s$/gm, "$1 TIME");
}

const quoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;
