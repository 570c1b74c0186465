import { defineConfig } from "vitest/config";
import { prepareTests, sharedSettings } from "../proto/testing/prepare-tests.ts";

prepareTests();

export default defineConfig({ test: sharedSettings });
