/**
 * Call this first in a program. At SIGUSR1, Node.js opens a debugger on a local port, through which every user of the host
 * can run code in the process. Scripts for other servers send that signal to rotate logs or to dump metrics.
 */
export function ignoreDebuggerSignal(): void {
  process.on("SIGUSR1", () => {});
}
