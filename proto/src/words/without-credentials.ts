/** A URL without user, password, query and fragment. An invalid URL is omitted, because any part of it may be a secret. */
export function withoutCredentials(text: string): string {
  const url = URL.parse(text);
  return url === null ? "(omitted)" : `${url.origin}${url.pathname}`;
}
