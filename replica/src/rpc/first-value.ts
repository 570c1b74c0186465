/** Commas join the values of a repeated header. etcd takes the first one, and python-etcd3 sends its token twice. */
export function firstValue(header: unknown): string | undefined {
  return typeof header === "string" ? header.split(",", 1)[0] : undefined;
}
