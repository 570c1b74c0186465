/** `rstore` prints this line after the error message for wrong arguments. The operator skips it when it quotes the error. */
export const usageHint = "(add --help for the usage)";
