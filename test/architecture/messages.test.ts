import { messages as operatorMessages } from "@rstore/operator/internal/messages/messages";
import type { Message } from "@rstore/proto/program/message";
import { messages as replicaMessages } from "@rstore/replica/internal/messages/messages";
import { describe, expect, it } from "vitest";
import { logsReference, messageChapters } from "./logs-reference.ts";
import { isTest, loadSources, readRepositoryFile } from "./source-tree.ts";

const programs: readonly { readonly name: string; readonly table: Readonly<Record<string, Message>> }[] = [
  { name: "replica", table: replicaMessages },
  { name: "operator", table: operatorMessages },
];

const idForm = /^[a-z]+(\.[a-z]+)+$/;

/** The ids of the messages that a program records. The id is a string in the call, or is chosen shortly before it. */
function recorded(program: string): Set<string> {
  const ids = new Set<string>();
  for (const { path, code, strings } of loadSources([`${program}/src`])) {
    if (isTest(path) || /\/(messages|console)\//.test(path)) continue;
    const choosesBefore = /\brecord\(id,/.test(code);
    for (const { value, start } of strings) {
      const isRecorded = /\brecord\(\s*$/.test(code.slice(Math.max(0, start - 40), start));
      if (isRecorded || (choosesBefore && idForm.test(value))) ids.add(value);
    }
  }
  return ids;
}

describe.each(programs)("the messages of the $name", ({ name, table }) => {
  const entries = Object.entries(table);

  it("are all recorded, and every recorded message is defined", () => {
    expect([...recorded(name)].sort()).toEqual(Object.keys(table).sort());
  });

  it("refer only to their own fields", () => {
    for (const [id, { text, fields, repeats }] of entries) {
      const used = [...[...text.matchAll(/\{(\w+)\}/g)].map(([, field]) => field!), ...(repeats?.by ?? [])];
      expect(Object.keys(fields), id).toEqual(expect.arrayContaining(used));
      // The stack trace of an error belongs only into the log.
      expect(used, id).not.toContain("err");
    }
  });

  it("have a valid id, a meaning and an action", () => {
    for (const [id, { meaning, action, fields }] of entries) {
      expect(id).toMatch(idForm);
      expect(meaning, id).toMatch(/^[A-Z`].*\.$/s);
      expect(action, id).toMatch(/\.$/);
      for (const forbidden of ["key", "value"]) expect(Object.keys(fields), id).not.toContain(forbidden);
    }
  });

  it("have a limit if they are warnings that may repeat", () => {
    const once = [
      "operator.lines.lost",
      "replica.hidden",
      "replica.leave.failed",
      "replica.lines.lost",
      "replica.loopback",
      "replica.origin.wildcard",
      "replica.removed",
      "replica.reset",
      "replica.peer.unlisted",
      "replica.url.unlisted",
      "replica.variable.misspelt",
      "replica.volume.unnamed",
      "storage.repaired",
      "store.lost",
      "disk.low",
      "disk.full",
    ];
    const ends = ["raft.failed", "connection.cut", "peer.address.invalid", "operator.ends"];
    const free = entries.filter(
      ([, { level, repeats }]) => /warn|error/.test(level) && repeats === undefined,
    );
    const unlimited = free.map(([id]) => id).filter((id) => ![...once, ...ends].includes(id));
    expect(unlimited).toEqual([]);
  });
});

it("docs/reference/logs.md is up to date (npm run generate -w @rstore/test)", () => {
  expect(readRepositoryFile("docs/reference/logs.md")).toBe(logsReference());
});

it("every message is in the reference", () => {
  const documented = messageChapters.flatMap(({ table }) => Object.keys(table));
  const all = programs.flatMap(({ table }) => Object.keys(table));
  expect(documented.sort()).toEqual(all.sort());
});
