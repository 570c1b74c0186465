/** An address as messages show it: with `***` in place of a user and a password. The address may be invalid. */
export function maskedAddress(text: string): string {
  return text.replace(/^(\w+:\/\/)?.*@/s, "$1***@");
}
