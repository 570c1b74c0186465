/** The error message for a restore or a recovery whose user may not access `path`. */
export function noAccessTo(path: string): string {
  return `this user has no access to ${path}: run the command as root, or as a user who may write there`;
}
