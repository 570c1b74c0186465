/**
 * The reason why other machines cannot reach a server at this URL. `nowhere`: the host is missing or stands for all
 * addresses of a machine. `local`: the host is the machine's own name for itself. Undefined if they may reach it.
 */
export function unreachableBy(advertised: string): "nowhere" | "local" | undefined {
  const host = URL.parse(advertised)?.hostname ?? "";
  if (["", "0.0.0.0", "[::]"].includes(host)) return "nowhere";
  return /^(127\.[\d.]+|\[::1\]|(.+\.)?localhost)$/.test(host) ? "local" : undefined;
}

/**
 * Returns the address of a host name that resolves to loopback. On Debian, the machine's own name resolves to 127.0.1.1.
 * Undefined if the address is not loopback, or if the host is `localhost` or a loopback address itself.
 */
export async function loopbackBehind(
  host: string,
  lookup: (host: string) => Promise<{ readonly address: string }>,
): Promise<string | undefined> {
  if (isLoopback(host)) return undefined;
  const { address } = await lookup(host);
  return isLoopback(address) ? address : undefined;
}

function isLoopback(host: string): boolean {
  return unreachableBy(`http://${host.includes(":") ? `[${host}]` : host}`) === "local";
}
