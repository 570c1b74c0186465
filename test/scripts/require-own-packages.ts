/** Ends a tool that would run the code of another checkout. Import it before anything else. */
import { resolve } from "node:path";
// Not by the name of the package, which would lead to the other checkout.
import { missingOwnPackages } from "../../proto/testing/own-packages.ts";

const missing = missingOwnPackages(resolve(import.meta.dirname, "../.."));
if (missing !== undefined) {
  console.error(`error: ${missing}`);
  process.exit(64);
}
