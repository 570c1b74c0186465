import { closeSync, constants, fstatSync, openSync } from "node:fs";
import { isatty } from "node:tty";

/**
 * Whether this process must outlive its terminal. `nohup` makes a process ignore SIGHUP, but Node.js resets that at its
 * start. So `nohup` is recognized by its other effects: the process has a terminal, no standard stream leads there, and
 * messages go to a file. A service has no terminal, and its SIGHUP may ask a command under a lock to reload.
 */
export const isUnderNohup: boolean =
  ![0, 1, 2].some((fd) => isatty(fd)) && !isPipe(2) && hasControllingTerminal();

/** Node.js gives its child processes sockets as pipes. */
function isPipe(fd: number): boolean {
  const stats = fstatSync(fd);
  return stats.isFIFO() || stats.isSocket();
}

function hasControllingTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", constants.O_RDONLY | constants.O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}
