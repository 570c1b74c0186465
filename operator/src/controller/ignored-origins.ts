import type { StepEvent } from "../platform/kubernetes/act-context.ts";
import { originsSetting } from "../platform/origins-setting.ts";

/** A Warning about allowed origins that match no page. It is no condition, because the store works. */
export function ignoredOriginsEvent(origins: readonly string[] = []): StepEvent | undefined {
  const ignored = origins.filter(
    (origin) => origin !== "*" && (origin.includes("*") || originsSetting([origin]) === undefined),
  );
  if (ignored.length === 0) return undefined;
  const note = `these entries of spec.allowedOrigins match no page: ${ignored.join(", ")}. List each origin in full, with a valid host and port, and without *`;
  return { type: "Warning", reason: "OriginsIgnored", note };
}
