import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { prepareTests, sharedSettings } from "../proto/testing/prepare-tests.ts";

prepareTests();

export default defineConfig({
  test: {
    ...sharedSettings,
    // The slowest files wait for timeouts, and use a processor for only a tenth of their time.
    maxWorkers: Math.max(4, availableParallelism()),
  },
});
