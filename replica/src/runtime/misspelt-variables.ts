import leven from "leven";
import { configSchema, environmentName } from "./config.ts";

const TYPOS_MAX = 2;

/** A variable's name in upper case, without separators and without a suffix such as _MS or _FILE. */
function stemOf(variable: string): string {
  return variable
    .toUpperCase()
    .replace(/_(MS|SECONDS|BYTES|FILE)$/, "")
    .replace(/[_-]/g, "");
}

/**
 * The variables that resemble the variable of a setting. Other unknown variables are no mistake: the command line, the
 * operator and Kubernetes also use the prefix.
 */
export function misspeltVariables(
  variables: readonly string[],
): { readonly variable: string; readonly similar: string }[] {
  const known = Object.keys(configSchema.shape).map(environmentName);
  const stems = known.map(stemOf);
  return variables
    .filter((variable) => /^RST/i.test(variable) && !known.includes(variable))
    .flatMap((variable) => {
      const distances = stems.map((stem) => leven(stemOf(variable), stem));
      const least = Math.min(...distances);
      return least <= TYPOS_MAX ? [{ variable, similar: known[distances.indexOf(least)]! }] : [];
    });
}
