import { isIPv6 } from "node:net";

export function httpUrl(host: string, port: number): string {
  return `http://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/** Names the option that must change. */
export function explainListenError({ code, message }: NodeJS.ErrnoException): string {
  const isOfPort = code === "EADDRINUSE" || code === "EACCES" || code === "ERR_SOCKET_BAD_PORT";
  const advice = isOfPort
    ? "choose another --port"
    : "--host must be an address of this machine, without brackets, scheme or port";
  return `${message}: ${advice}`;
}
