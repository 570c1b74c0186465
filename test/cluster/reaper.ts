import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * Cleans up after this process, however it ends. A shell reads the resources from a pipe. When the pipe closes, it
 * kills the processes and deletes the namespaces and directories. It checks the command line of each process first,
 * because its id may have been reused. It also kills processes whose command line contains one of the directories.
 * Otherwise a replica that was suspended with SIGSTOP would outlive a killed test run. The directories are the shell's
 * arguments, because their paths may have spaces.
 */
const script = `
pids=""; namespaces=""
while read -r what value; do
  case "$what" in
    +) pids="$pids $value" ;;
    -) kept=""; for pid in $pids; do [ "$pid" = "$value" ] || kept="$kept $pid"; done; pids="$kept" ;;
    d) set -- "$@" "$value" ;;
    n) namespaces="$namespaces $value" ;;
  esac
done
for pid in $pids; do
  if tr '\\0' ' ' < "/proc/$pid/cmdline" 2>/dev/null | grep -q rstore; then kill -9 "$pid" 2>/dev/null; fi
done
for dir in "$@"; do
  for pid in $(printf '%s\\n' "$dir" | grep -lsF -f - /proc/[0-9]*/cmdline | cut -d / -f 3); do kill -9 "$pid" 2>/dev/null; done
done
for namespace in $namespaces; do ip netns del "$namespace" 2>/dev/null; done
rm -rf "$@"
`;

let shell: ChildProcess | undefined;

function tell(line: string): void {
  if (shell === undefined) {
    shell = spawn("sh", ["-c", script], { stdio: ["pipe", "ignore", "ignore"], detached: true });
    shell.stdin!.on("error", () => {});
    shell.unref();
    (shell.stdin as unknown as { unref(): void }).unref();
  }
  shell.stdin!.write(`${line}\n`);
}

/** Kills the process when this one ends. */
export function watchProcess(pid: number): void {
  tell(`+ ${pid}`);
}

export function forgetProcess(pid: number): void {
  tell(`- ${pid}`);
}

/** Deletes the network namespace when this process ends. It may be deleted earlier. */
export function watchNamespace(name: string): void {
  tell(`n ${name}`);
}

/** Creates an empty directory that is deleted when this process ends, unless RSTORE_TEST_KEEP is set. */
export function scratchDirectory(name: string): string {
  const path = mkdtempSync(join(tmpdir(), `rstore-test-${name}-`));
  if (process.env.RSTORE_TEST_KEEP === undefined) tell(`d ${path}`);
  return path;
}

export function removeScratch(path: string): void {
  if (process.env.RSTORE_TEST_KEEP === undefined) rmSync(path, { recursive: true, force: true });
}
