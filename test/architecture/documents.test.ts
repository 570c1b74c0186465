import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { checkSpec } from "@rstore/operator/internal/platform/process/check-spec";
import { exitCodes } from "@rstore/replica/internal/errors";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { etcdReference } from "../etcd/reference.ts";
import {
  checkLinks,
  checkNamedPaths,
  checkPanels,
  checkScripts,
  checkTables,
  type Document,
} from "./check-documents.ts";
import { settingsReference } from "./settings-reference.ts";
import {
  describeViolations,
  loadSources,
  readRepositoryFile,
  repositoryRoot,
  type Violation,
} from "./source-tree.ts";

const documents = [...markdownIn("")].map((path): Document => ({ path, text: readRepositoryFile(path) }));

function* markdownIn(folder: string): Generator<string> {
  for (const entry of readdirSync(join(repositoryRoot, folder), { withFileTypes: true })) {
    if (entry.name.startsWith(".") || ["node_modules", "dist", "coverage"].includes(entry.name)) continue;
    const path = folder === "" ? entry.name : `${folder}/${entry.name}`;
    if (entry.isDirectory()) yield* markdownIn(path);
    else if (entry.name.endsWith(".md")) yield path;
  }
}

const exists = (path: string): boolean => existsSync(join(repositoryRoot, path));

/** The titles of a dashboard's panels. The dashboard is given by its name in the documents. */
function panelsOf(dashboard: string): ReadonlySet<string> {
  const file = { Fleet: "fleet", Store: "store", Operator: "operator", "Node.js process": "nodejs" }[
    dashboard
  ];
  interface Panel {
    readonly title: string;
    readonly panels?: readonly Panel[];
  }
  const { panels } = JSON.parse(readRepositoryFile(`charts/rstore/dashboards/${file}.json`)) as {
    panels: readonly Panel[];
  };
  return new Set(panels.flatMap((panel) => [panel, ...(panel.panels ?? [])]).map(({ title }) => title));
}

/** In a merge patch, null removes a field. */
function withoutRemoved(_key: unknown, value: unknown): unknown {
  return value === null ? undefined : value;
}

/** The specs of resources in YAML and of `kubectl patch --type=merge -p`. */
function specsIn(text: string): Record<string, unknown>[] {
  const resources = text.matchAll(/^apiVersion: rstore\.dev\/.*\n(?:.*\n)*?(?=EOF|```)/gm);
  const patches = text.matchAll(/kubectl patch rstore .*--type=merge -p '([^']+)'/g);
  return [...[...resources].map(([yaml]) => yaml), ...[...patches].map(([, patch]) => patch!)].map(
    (source) => (parse(source, withoutRemoved) as { spec: Record<string, unknown> }).spec,
  );
}

function expectNone(violations: readonly Violation[]): void {
  expect(describeViolations(violations)).toBe("");
}

it("documents and packages name the same minimum version of Node.js", () => {
  const named = documents.flatMap(({ text }) => [...text.matchAll(/Node\.js (\d+)\s+(?:or|and)\s+newer/g)]);
  const lock = JSON.parse(readRepositoryFile("package-lock.json")) as {
    readonly packages: Readonly<Record<string, { readonly engines?: { readonly node?: string } }>>;
  };
  const own = ["", "proto", "replica", "client", "operator", "charts", "test"];
  const packages = own.flatMap((folder) => [
    (JSON.parse(readRepositoryFile(join(folder, "package.json"))) as (typeof lock.packages)[""]).engines
      ?.node,
    lock.packages[folder]?.engines?.node,
  ]);
  expect(named.length).toBeGreaterThan(2);
  expect([...new Set([...packages, ...named.map(([, major]) => `>=${major}`)])]).toHaveLength(1);
});

it("packages, chart and the images in documents have one version", () => {
  const packages = ["", "proto", "replica", "client", "operator", "charts", "test"].map(
    (folder) => (JSON.parse(readRepositoryFile(join(folder, "package.json"))) as { version: string }).version,
  );
  const { appVersion } = parse(readRepositoryFile("charts/rstore/Chart.yaml")) as { appVersion: string };
  const tags = documents.flatMap(({ text }) => [
    ...text.matchAll(/rstore-(?:replica|operator):(\d+\.\d+\.\d+)/g),
  ]);
  expect(tags.length).toBeGreaterThan(2);
  expect([...new Set([...packages, appVersion, ...tags.map(([, tag]) => tag)])]).toHaveLength(1);
});

it("docs/reference/exit-codes.md has a row for each exit code of a replica", () => {
  const rows = readRepositoryFile("docs/reference/exit-codes.md").matchAll(/^\| (\d+) \| `(\w+)` \|/gm);
  expect(Object.fromEntries([...rows].map(([, code, name]) => [name, Number(code)]))).toEqual(exitCodes);
});

it("no page is above 512 KiB, where GitHub stops rendering Markdown", () => {
  const large = documents.filter(({ text }) => Buffer.byteLength(text) > 512 * 1024);
  expect(large.map(({ path }) => path)).toEqual([]);
});

describe("references in the documents", () => {
  it("every relative link and anchor resolves", () => expectNone(checkLinks(documents, exists)));
  it("every table has a header with all its columns", () => expectNone(checkTables(documents)));
  it("every path in backticks exists", () => expectNone(checkNamedPaths(documents, exists)));
  it("ARCHITECTURE.md has a line for each folder of proto, replica and operator", () => {
    // After a change of branch, Git leaves a folder behind if it contains an ignored file, such as .DS_Store.
    const hasSources = (room: string) =>
      readdirSync(join(repositoryRoot, room), { recursive: true, encoding: "utf8" }).some((name) =>
        name.endsWith(".ts"),
      );
    const rooms = ["proto/src", "replica/src", "operator/src"].flatMap((folder) =>
      readdirSync(join(repositoryRoot, folder), { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map(({ name }) => `${folder}/${name}`)
        .filter(hasSources),
    );
    const text = readRepositoryFile("ARCHITECTURE.md");
    expect(rooms.filter((room) => !text.includes(`\`${room}\``))).toEqual([]);
  });
  it("ARCHITECTURE.md names only existing modules", () => {
    const named = [...readRepositoryFile("ARCHITECTURE.md").matchAll(/\*\*([\w-]+\/[\w/-]*)\*\*/g)];
    const isThere = ([, module]: RegExpExecArray): boolean =>
      ["", "replica/src/", "operator/src/"].some(
        (root) => exists(`${root}${module}.ts`) || exists(`${root}${module}`),
      );
    expect(named.length).toBeGreaterThan(20);
    expect(named.filter((name) => !isThere(name)).map(([name]) => name)).toEqual([]);
  });
  it("every `npm run` names an existing script", () => {
    const { scripts } = JSON.parse(readRepositoryFile("package.json")) as { scripts: object };
    expectNone(checkScripts(documents, new Set(Object.keys(scripts))));
  });
  it("a command that deletes by labels selects only objects of rstore", () => {
    // A Helm release or an Argo CD application with the store's name puts the same instance label on its own volumes.
    const selectors = documents.flatMap(({ text }) =>
      [...text.matchAll(/kubectl delete [^`\n]*(?:-l|--selector)[ =]([^\s`]+)/g)].map(
        ([, labels]) => labels!,
      ),
    );
    expect(selectors.length).toBeGreaterThan(0);
    expect(selectors.filter((labels) => !labels.includes("app.kubernetes.io/name=rstore"))).toEqual([]);
  });
  it("a rollback of the operator names its revision", () => {
    // Each change of a value is a revision, so the previous revision often has the same operator.
    const revisions = documents.flatMap(({ text }) =>
      [...text.matchAll(/helm rollback rstore ?([^\s`]*)/g)].map(([, revision]) => revision),
    );
    expect([...new Set(revisions)]).toEqual(["REVISION"]);
  });
  it("the way back to operator 0.1.0 switches TLS off on every port", () => {
    expect(specsIn(readRepositoryFile("docs/guide/install.md"))).toContainEqual({
      tls: { members: "Disabled", clients: "Disabled", metrics: "Disabled" },
    });
  });
  it("the way back to operator 0.1.0 names the port that the Services lose", () => {
    const sections = readRepositoryFile("docs/guide/install.md").split(/^#+ /m);
    expect(sections.find((text) => text.startsWith("Back to operator 0.1.0"))).toContain("port 2379");
  });
  it("docs/faults.md has one row for every fault id that code, tests and decisions use", () => {
    const texts = [
      ...loadSources(["replica", "operator", "client", "charts", "test"]),
      ...documents.filter(({ path }) => path.startsWith("docs/adr/")),
    ].map(({ text }) => text);
    // The ids appear as "(A4, B6)" in text, and as `faults: ["A4"]` in the museum.
    const cited = texts.flatMap((text) =>
      [...text.matchAll(/(?<=[("]|[A-E]\d{1,2}, )[A-E]\d{1,2}(?=[,)"])/g)].map(([id]) => id),
    );
    const rows = [...readRepositoryFile("docs/faults.md").matchAll(/^\| ([A-E]\d+) \|/gm)].map(
      ([, id]) => id!,
    );
    expect(new Set(cited).size).toBeGreaterThan(50);
    expect([...new Set(cited)].filter((id) => !rows.includes(id))).toEqual([]);
    const repeated = rows.filter((id, at) => rows.indexOf(id) !== at);
    expect(repeated, "ids with a second row; take the next free one").toEqual([]);
  });
  it("the API server accepts every ReplicatedStore and every patch in the documents", () => {
    const specs = documents.flatMap(({ path, text }) => specsIn(text).map((spec) => ({ path, spec })));
    expect(specs.length).toBeGreaterThan(5);
    const refused = specs.filter(({ spec }) => checkSpec(spec).kind === "refused");
    expect(refused).toEqual([]);
  });
  it("guides and runbooks name only existing panels and metrics", () => {
    const reference = readRepositoryFile("docs/reference/metrics.md");
    for (const { path, text } of documents) {
      if (!/^docs\/(?:guide|runbooks)/.test(path)) continue;
      expect(checkPanels(text, panelsOf), path).toEqual([]);
      const named = [...text.matchAll(/\b(?:rstore|process|nodejs)_\w+/g)].map(([name]) =>
        name.replace(/_(?:bucket|sum|count)$/, ""),
      );
      expect(named.filter((name) => !reference.includes(`\`${name}\``))).toEqual([]);
    }
  });
  it("docs/reference/settings.md is up to date (npm run generate -w @rstore/test)", () => {
    expect(readRepositoryFile("docs/reference/settings.md")).toBe(settingsReference());
  });

  it("docs/reference/etcd.md names every call and difference (npm run generate -w @rstore/test)", () => {
    expect(readRepositoryFile("docs/reference/etcd.md")).toBe(etcdReference());
  });
});

describe("the checks of documents", () => {
  const there = new Set(["README.md", "docs", "docs/a.md", "docs/b.md", "replica", "replica/src/raft"]);
  const has = (path: string): boolean => there.has(path);
  const broken = (text: string, rule: typeof checkLinks, path = "docs/a.md"): string[] =>
    rule(
      [
        { path, text },
        { path: "docs/b.md", text: "# B\n## What `x` is, and isn't\n## Again\n## Again" },
      ],
      has,
    ).map(({ file, line }) => `${file}:${line}`);

  it.each([
    "[gone](c.md)",
    "\n[gone](../docs/c.md)".trim(),
    "[no heading](b.md#c)",
    "[own](#none)",
    "[x]: c.md",
    '<img src="c.png">',
  ])("refused: %s", (text) => expect(broken(text, checkLinks)).toEqual(["docs/a.md:1"]));

  it.each([
    "[b](b.md)",
    "[b](./b.md#what-x-is-and-isnt)",
    "[b](b.md#again-1)",
    "[up](../README.md)",
    "[folder](../docs/)",
    "[out](https://example.org/c.md)",
    "`[code](c.md)`",
    "```sh\n[block](c.md)\n```",
    "# Own\n[own](#own)",
  ])("allowed: %s", (text) => expect(broken(text, checkLinks)).toEqual([]));

  it("refuses a path that does not exist in the repository", () => {
    expect(broken("`replica/src/none`", checkNamedPaths)).toEqual(["docs/a.md:1"]);
    expect(broken("`replica/none/*.ts`", checkNamedPaths)).toEqual(["docs/a.md:1"]);
  });

  it("allows an existing path, and text that is not a path", () => {
    const text = "`replica/src/raft/` `replica/src/raft/*.txt` `a/b` `and/or` `npm run replica/x y`";
    expect(broken(text, checkNamedPaths)).toEqual([]);
  });

  it("refuses a panel that the dashboard does not have", () => {
    const panels = (dashboard: string) => new Set(dashboard === "Store" ? ["Leader", "Commit"] : []);
    expect(checkPanels("| *Store* › **Leader**, **Commit** | **bold** |", panels)).toEqual([]);
    expect(checkPanels("*Store* › **Leader**, **Gone**; *Fleet* › **Leader**", panels)).toEqual([
      "Store › Gone",
      "Fleet › Leader",
    ]);
  });

  it("refuses rows after a paragraph, and a bar that splits a cell", () => {
    const text = "| a | b |\n|---|---|\n| `x \\| y` | 1 |\n| `x | y` | 2 |\n\nText.\n| c | d |\n| e | f |\n";
    expect(checkTables([{ path: "a.md", text }]).map(({ line }) => line)).toEqual([4, 7]);
  });

  it("refuses a script that package.json does not have", () => {
    const check = (text: string) => checkScripts([{ path: "a.md", text }], new Set(["sim"]));
    expect(check("`npm run sam`")).toHaveLength(1);
    expect(check("`npm run sim -- --help`; npm run mutations -w @rstore/test")).toEqual([]);
  });
});
