import type * as z from "zod";
import type { specSchema } from "./spec-schema.ts";

/** `spec` with all defaults. */
export type EffectiveSpec = z.output<typeof specSchema>;
