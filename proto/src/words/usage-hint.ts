/** The last line that `rstore` prints after an error of usage. It does not name the cause. */
export const usageHint = "(add --help for the usage)";
