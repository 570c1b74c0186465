// The entry point of the image. The first process of a container ignores signals without a handler, and Node.js loads
// all static imports before it runs the first line.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.on(signal, () => {
    if (process.listenerCount(signal) === 1) process.exit();
  });
}
await import("./main.ts");
