import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { createCommand, settingsFrom } from "./settings.ts";

afterEach(() => vi.unstubAllEnvs());

const variables = createCommand().options.flatMap(({ envVar }) => envVar ?? []);
const defaults = settingsFrom(["node", "operator"]);

it.each(variables)("%s without a value has its default", (variable) => {
  vi.stubEnv(variable, " ");
  expect(settingsFrom(["node", "operator"])).toEqual(defaults);
});

it("white space around a value is ignored, and a level may have capitals", () => {
  vi.stubEnv("RSTORE_WORKERS", " 8\r");
  vi.stubEnv("RSTORE_LISTEN", "[::]:9000\r");
  vi.stubEnv("RSTORE_LOG_LEVEL", "WARN");
  vi.stubEnv("RSTORE_LEASE_NAME", " a ");
  const listen = { host: "::", port: 9000 };
  expect(settingsFrom(["node", "operator"])).toMatchObject({
    workers: 8,
    listen,
    logLevel: "warn",
    leaseName: "a",
  });
});

it.each([
  ["--workers", "4_0", "give a whole number from 1 to 64"],
  ["--workers", "", "give a whole number from 1 to 64"],
  ["--lease-seconds", "15s", "give a whole number from 3 to 3600"],
  ["--log-level", "loud", "give one of debug, info, warn, error"],
  ["--namespaces", "--no-leader-elect", "needs a value before --no-leader-elect"],
  ["--lease-name", "caf\uFFFD", "it is not UTF-8"],
])("%s %j is refused with the name of the flag", (flag, value, why) => {
  const exit = vi.spyOn(process, "exit").mockImplementation((code) => {
    throw new Error(`exit ${code}`);
  });
  const written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  try {
    expect(() => settingsFrom(["node", "operator", flag, value])).toThrow("exit 64");
    expect(written.mock.calls.join("")).toMatch(new RegExp(`${flag}.*${why}`));
  } finally {
    exit.mockRestore();
    written.mockRestore();
  }
});

it("the image exposes the default port", () => {
  const [dockerfile, settings] = ["../Dockerfile", "settings.ts"].map((name) =>
    readFileSync(join(import.meta.dirname, name), "utf8"),
  );
  const exposed = /^EXPOSE (.*)$/m.exec(dockerfile!)?.[1];
  expect(settings).toContain(`"[::]:${exposed}"`);
});
