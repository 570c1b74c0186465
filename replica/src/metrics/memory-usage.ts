/** Undefined if Node.js can't read /proc: in a chroot without it, or when the process has too many open files. */
export function memoryUsage(): NodeJS.MemoryUsage | undefined {
  try {
    return process.memoryUsage();
  } catch {
    return undefined;
  }
}
