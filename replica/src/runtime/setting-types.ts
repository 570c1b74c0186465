/** The kinds of values that settings have, with the advice for a value that is refused. */
import * as z from "zod";

export const KIB = 1024;
export const MIB = 1024 * KIB;
export const GIB = 1024 * MIB;
const byteUnits: Record<string, number> = { "": 1, KiB: KIB, MiB: MIB, GiB: GIB };

/** A count of bytes: `1048576`, `1024KiB`, `64MiB`, `8GiB`. */
export const bytes = z.preprocess((value) => {
  const match = typeof value === "string" ? /^(\d+)\s*(KiB|MiB|GiB|)$/.exec(value) : null;
  return match ? Number(match[1]) * byteUnits[match[2]!]! : value;
}, z.number("give a number of bytes, such as 1048576 or 64MiB").int().nonnegative());

/** Formats a size as a setting accepts it. */
export function showBytes(count: number): string {
  const [name, unit] = Object.entries(byteUnits).findLast(([, size]) => count % size === 0)!;
  return `${count / unit}${name}`;
}

/** Other text stays text, which the schema refuses. */
export function numberFrom(value: unknown): unknown {
  if (typeof value !== "string") return value;
  const number = Number(value);
  return Number.isNaN(number) ? value : number;
}

export const count = z.preprocess(
  numberFrom,
  z.number("give a whole number without a unit, such as 1000").int().nonnegative(),
);
/** Longer timers of Node.js fire at once. */
export const TIMER_MAX_MS = 2 ** 31 - 1;
export const milliseconds = z.preprocess(
  numberFrom,
  z
    .number("give a whole number of milliseconds without a unit, such as 1000")
    .int()
    .positive()
    .max(TIMER_MAX_MS),
);
/** Users of etcd may give a list, because its options accept several addresses or URLs. */
const isList = (value: unknown) => typeof value === "string" && value.includes(",");
/** Whether an address, a URL or a list of URLs has an IPv6 address without brackets. */
const lacksBrackets = (value: unknown) =>
  typeof value === "string" && /(^|\/\/)[\da-f]*:[\da-f]*:/i.test(value);
/** The advice for an invalid URL, and a hint if it lacks brackets. */
const urlAdvice = (advice: string, input: unknown) =>
  lacksBrackets(input) ? `${advice}, with an IPv6 address in brackets, as in http://[2001:db8::1]` : advice;
/** The message for an invalid address. */
const addressError =
  (examplePort: number, exampleHost = "0.0.0.0") =>
  ({ input }: { readonly input?: unknown }) =>
    isList(input)
      ? `give one host:port, not a list; 0.0.0.0:${examplePort} stands for all IPv4 addresses of the host`
      : lacksBrackets(input)
        ? `give host:port with the IPv6 address in brackets, such as [::1]:${examplePort}`
        : `give host:port, such as ${exampleHost}:${examplePort}`;
export const address = (examplePort: number, exampleHost?: string) =>
  z
    .string()
    .regex(/^(\[[0-9a-fA-F:]+\]|[^:]+):\d{1,5}$/, {
      error: addressError(examplePort, exampleHost),
      abort: true,
    })
    .refine((text) => Number(text.slice(text.lastIndexOf(":") + 1)) <= 65_535, "a port is at most 65535");
/** Both schemas need the message. zod shows that of `address` for an invalid string, and that of the union for other types. */
export const addressOrEmpty = (examplePort: number, exampleHost: string) =>
  z.union([z.literal(""), address(examplePort, exampleHost)], {
    error: addressError(examplePort, exampleHost),
  });
/** Both schemas need the message, as in `addressOrEmpty`. */
function urlOrEmpty(protocol: RegExp, advice: string) {
  const error = ({ input }: { readonly input?: unknown }) =>
    isList(input) ? "give one URL, not a list" : urlAdvice(advice, input);
  return z.union([z.literal(""), z.url({ protocol, error })], { error });
}
export const url = urlOrEmpty(/^http$/, "give an http URL, also with TLS, such as http://a.example:4101");
export const peerUrls = z
  .string()
  .refine((text) => listFrom(text).every((one) => URL.parse(one)?.protocol === "http:"), {
    error: ({ input }) =>
      urlAdvice(
        "give http URLs, also with TLS, separated by commas, such as http://a.example:4101,http://b.example:4101",
        input,
      ),
  });
export const clientUrl = urlOrEmpty(/^https?$/, "give an http or https URL, such as http://a.example:4001");
/** zod refuses a backslash after the host. Version 0.1.0 took it for a slash, and the operator passes it on. */
export const traceUrl = z.preprocess(
  (value) => (typeof value === "string" && value.includes("\\") ? (URL.parse(value)?.href ?? value) : value),
  urlOrEmpty(/^https?$/, "give an http or https URL, such as http://collector:4318/v1/traces"),
);
export const origins = z
  .string()
  .refine(
    (text) => text.split(",").every((origin) => isOrigin(origin.trim())),
    "give origins separated by commas, such as https://app.example, or *",
  );
export const flag = z.union([z.boolean(), z.stringbool()], "give true or false");
/** One of the names, in any case. */
export const oneOf = <const Names extends readonly string[]>(names: Names) =>
  z.preprocess((value) => (typeof value === "string" ? value.toLowerCase() : value), z.enum(names));

/** The parts of a setting that is a list. */
export function listFrom(text: string): string[] {
  return text.split(",").flatMap((part) => part.trim() || []);
}

/** Whether browsers send this origin: a scheme, a host, and the port unless it is the default. */
function isOrigin(text: string): boolean {
  return text === "" || text === "*" || (URL.canParse(text) && new URL(text).origin === text);
}
