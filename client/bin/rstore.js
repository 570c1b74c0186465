#!/usr/bin/env node
import { launch } from "../../replica/bin/launch.js";

await launch({
  script: import.meta.url,
  source: new URL("../src/cli/main.ts", import.meta.url),
  compiled: new URL("../dist/main.js", import.meta.url),
});
