import { defineConfig } from "vitest/config";
import { prepareTests, sharedSettings } from "./testing/prepare-tests.ts";

prepareTests();

export default defineConfig({ test: sharedSettings });
