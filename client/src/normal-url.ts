/** The origin of a URL. A missing scheme becomes `http://`. Returns an empty string if the URL is invalid. */
export function normalUrl(text: string): string {
  // `new URL` skips slashes after the scheme, so the path "/api" would lead to the host "api".
  if (/^\s*\.{0,2}\/(?!\/)/.test(text)) return "";
  const withScheme = text.includes("://") ? text : `http://${text.trim()}`;
  // Older browsers have no `URL.canParse`.
  try {
    const url = new URL(withScheme);
    return url.protocol === "http:" || url.protocol === "https:" ? url.origin : "";
  } catch {
    return "";
  }
}

/**
 * The URL for a member that advertises `url`, if the user gave these endpoints. If all of them are https URLs, nothing is
 * sent in plain text: a replica that advertises an http URL may serve TLS on the same port.
 */
export function memberUrl(url: string, endpoints: readonly string[]): string {
  const normal = normalUrl(url);
  const isSecure = endpoints.length > 0 && endpoints.every((endpoint) => endpoint.startsWith("https:"));
  return isSecure && normal !== "" ? normalUrl(normal.replace(/^http:/, "https:")) : normal;
}
