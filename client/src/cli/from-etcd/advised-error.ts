import { CliError } from "../exit-codes.ts";

/** A failure of an import whose message says whether and how to repeat the import. */
export class AdvisedError extends CliError {}
