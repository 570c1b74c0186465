// The entry point of the image. Process 1 of a container ignores signals that have no handler. So this file installs
// handlers first, and only then loads the gateway.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.on(signal, () => {
    if (process.listenerCount(signal) === 1) process.exit();
  });
}
await import("./main.ts");
