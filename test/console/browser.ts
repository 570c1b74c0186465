import { existsSync } from "node:fs";
import { type Browser, chromium } from "playwright-core";

const programs = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];

/** The path in RSTORE_CHROMIUM, or Debian's Chromium. Undefined if there is none. */
const chromiumPath: string | undefined =
  process.env.RSTORE_CHROMIUM ?? programs.find((path) => existsSync(path));

const advice = "Chromium is not installed (apt-get install chromium)";

export const missingChromium: string | false = chromiumPath === undefined && advice;

/** Chromium calls its maker's servers by itself, for example for updates. These flags keep it on this machine. */
const offline = [
  "--no-proxy-server",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.*",
];

/** Starts the browser without a window. Its sandbox does not work for root. */
export function launchBrowser(): Promise<Browser> {
  if (chromiumPath === undefined) throw new Error(advice);
  const isRoot = process.getuid?.() === 0;
  return chromium.launch({
    executablePath: chromiumPath,
    // Chromium creates a Unix socket in TMPDIR, and the path of a socket may have only about 100 bytes.
    env: { ...process.env, TMPDIR: "/tmp" },
    args: isRoot ? [...offline, "--no-sandbox"] : offline,
  });
}
