/** The error message for a restore, a recovery or a salvage whose user may not access `path`. */
export function noAccessTo(path: string, right: "read" | "write" = "write"): string {
  return `this user has no access to ${path}: run the command as root, or as a user who may ${right} there`;
}
