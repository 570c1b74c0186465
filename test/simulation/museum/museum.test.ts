import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { applyMutation } from "./apply-mutation.ts";
import { isBrokenCode } from "./is-broken-code.ts";
import { museum } from "./museum.ts";
import { sourceOf } from "./mutation.ts";

describe("the bug museum", () => {
  it.each(museum)("$name matches the source", (mutation) => {
    const source = readFileSync(sourceOf(mutation), "utf8");
    expect(applyMutation(mutation, source)).not.toBe(source);
  });

  it("have unique names", () => {
    expect(new Set(museum.map(({ name }) => name)).size).toBe(museum.length);
  });

  it("are refused unless they match exactly once", () => {
    const mutation = { name: "x", faults: [], file: "a.ts", search: "guard();", replace: "" };
    expect(applyMutation(mutation, "a(); guard(); b();")).toBe("a();  b();");
    expect(() => applyMutation(mutation, "a();")).toThrow("occurs 0 times");
    expect(() => applyMutation(mutation, "guard(); guard();")).toThrow("occurs 2 times");
  });

  it.each([
    ["op4: TypeError: Cannot read properties of undefined (reading 'id')", true],
    ["r0 ended itself: internal: gone is not defined\nReferenceError: gone is not defined", true],
    ["r0 ended itself: corruptLog: the log lacks entry 7", false],
  ])("does not take an error of the language for a violation: %j", (message, isBroken) => {
    expect(isBrokenCode({ message })).toBe(isBroken);
  });

  it.each([
    ["run-museum.ts", "--list --only read-token votse", "--only votse matches no mutation"],
    ["run-museum.ts", "--list --only chunk-without-its-checksum", "is left to the tests of its package"],
    ["run-museum.ts", "--list --quick --seconds 5", "cannot be used with"],
    ["../../scripts/run-mutations.ts", "--only read-token votse", "--only votse matches no mutation"],
    ["../../scripts/run-mutations.ts", "--only votse --only read-token", "--only votse matches no mutation"],
    ["../../scripts/run-mutations.ts", "--onyl votes", "unknown option '--onyl'"],
    ["../../scripts/run-mutations.ts", "--seconds 30s", "use a whole number"],
  ])("%s refuses %s", (path, args, message) => {
    const program = fileURLToPath(new URL(path, import.meta.url));
    const { status, stderr } = spawnSync(process.execPath, [program, ...args.split(" ")], {
      encoding: "utf8",
    });
    expect(stderr).toContain(message);
    expect(status).toBe(64);
  });
});
