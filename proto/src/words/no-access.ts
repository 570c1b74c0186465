/** The message of a restore or recovery that lacks a permission. The command line and the replica's tools share it. */
export function noAccessTo(path: string): string {
  return `this user has no access to ${path}: run the command as root, or as a user who may write there`;
}
