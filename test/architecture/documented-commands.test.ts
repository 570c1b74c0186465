import { readdirSync } from "node:fs";
import { join } from "node:path";
import { statusSchema, unseenStatus } from "@rstore/operator/internal/api/v1alpha1/status-schema";
import { configSchema, flagName } from "@rstore/replica/internal/runtime/config";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { unknownWord } from "./command-line.ts";
import { readRepositoryFile, repositoryRoot } from "./source-tree.ts";

const pagesIn = (folder: string): string[] =>
  readdirSync(join(repositoryRoot, folder))
    .filter((name) => name.endsWith(".md"))
    .map((name) => `${folder}/${name}`);

/** This page has labels of keys that begin with the product's name. */
const leftOut = "docs/reference/backup-format.md";
const pages = ["README.md", ...["docs/guide", "docs/runbooks", "docs/reference"].flatMap(pagesIn)];
const manual = pages.filter((path) => path !== leftOut);

/** Inline code, and the lines of blocks for a shell or for systemd. Continued lines are joined. */
function codeOf(text: string): string[] {
  const blocks = [...text.matchAll(/^ *```(?:sh|ini)\n([\s\S]*?)^ *```/gm)];
  const lines = blocks.flatMap(([, block]) => block!.replaceAll("\\\n", " ").split("\n"));
  const spans = text.replaceAll(/^ *```[\s\S]*?^ *```/gm, "").matchAll(/`([^`]+)`/g);
  return [...lines, ...[...spans].map(([, span]) => span!.replaceAll("\n", " "))];
}

/** The arguments of each call of a program, up to a pipe, a redirection, a comment or the next command. */
function* callsOf(name: string): Generator<{ readonly path: string; readonly words: readonly string[] }> {
  const call = new RegExp(`(?:^\\s*|npx |-- |[|;&(] ?|/bin/)${name} ([^|<>;&)#\\\\]*)`, "g");
  for (const path of manual) {
    for (const code of codeOf(readRepositoryFile(path))) {
      for (const [, rest] of code.matchAll(call))
        yield { path, words: rest!.match(/'[^']*'|"[^"]*"|\S+/g) ?? [] };
    }
  }
}

describe("the commands of the manual", () => {
  it("give `rstore` only commands and options that it has", () => {
    // "rstore is ready" is a line of output.
    const calls = [...callsOf("rstore")].filter(({ words }) => words[0] !== "is");
    expect(calls.length).toBeGreaterThan(200);
    const wrong = calls.filter(({ words }) => unknownWord(words) !== undefined);
    expect(wrong.map(({ path, words }) => `${path}: rstore ${words.join(" ")}`)).toEqual([]);
  });

  it("give `rstore-replica` only flags that it has", () => {
    const settings = Object.keys(configSchema.shape).map((key) => `--${flagName(key)}`);
    const known = ["--config", "--help", "--version", ...settings];
    const flags = [...callsOf("rstore-replica")].flatMap(({ path, words }) =>
      words.filter((word) => word.startsWith("--")).map((flag) => ({ path, flag })),
    );
    expect(flags.length).toBeGreaterThan(10);
    expect(flags.filter(({ flag }) => !known.includes(flag))).toEqual([]);
  });

  // Otherwise kubectl listens only on [::1] if the port is in use, and calls to 127.0.0.1 reach the store of `npm start`.
  it("let a port-forward fail if its port is in use", () => {
    const forwards = [...callsOf("kubectl")].filter(({ words }) => words[0] === "port-forward" && words[1]);
    expect(forwards.length).toBeGreaterThan(2);
    expect(forwards.filter(({ words }) => !words.join(" ").includes("--address 127.0.0.1"))).toEqual([]);
  });

  it("ask only for fields and conditions that the status of a store has", () => {
    const { conditions } = unseenStatus;
    const known = [...Object.keys(statusSchema.shape), ...conditions.map(({ type }) => type)];
    const named = [...callsOf("kubectl")]
      .filter(({ words }) => /^rstores?\b/.test(words[1] ?? ""))
      .flatMap(({ path, words }) =>
        [...words.join(" ").matchAll(/(?:\.status\.|condition=)(\w+)/g)].map(([, name]) => ({
          path,
          name: name!,
        })),
      );
    expect(named.length).toBeGreaterThan(10);
    expect(named.filter(({ name }) => !known.includes(name))).toEqual([]);
  });

  it("set only values that the chart has", () => {
    const values: unknown = parse(readRepositoryFile("charts/rstore/values.yaml"));
    const valueAt = (key: string): unknown =>
      key
        .split(".")
        .reduce((parent, name) => (parent as Record<string, unknown> | undefined)?.[name], values);
    const keys = manual.flatMap((path) =>
      [...readRepositoryFile(path).matchAll(/--set '?([\w.]+)/g)].map(([, key]) => ({ path, key: key! })),
    );
    expect(keys.length).toBeGreaterThan(5);
    expect(keys.filter(({ key }) => valueAt(key) === undefined)).toEqual([]);
  });
});
