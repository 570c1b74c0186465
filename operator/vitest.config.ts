import { defineConfig } from "vitest/config";
import { prepareTests, sharedSettings } from "../proto/testing/prepare-tests.ts";

prepareTests();

export default defineConfig({
  test: {
    ...sharedSettings,
    // Test files share the loaded modules, whose import took three quarters of the processor time. So a test must undo what
    // it changes outside of itself.
    isolate: false,
  },
});
