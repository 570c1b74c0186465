import { describe, expect, it } from "vitest";
import { type Command, program, unknownWord } from "./command-line.ts";
import { isTest, loadSources, readRepositoryFile } from "./source-tree.ts";

/** Parses a command line without running it. */
async function usageError(words: readonly string[]): Promise<string | undefined> {
  const parser = program();
  const idle = (command: Command): void => {
    if (command.commands.length === 0) command.action(() => {});
    command.commands.forEach(idle);
  };
  idle(parser);
  return parser.parseAsync(words, { from: "user" }).then(
    () => undefined,
    (error: Error) => error.message,
  );
}

/** Commands that a file names without advising them, or that it completes after the closing quote. */
const onlyNamed: Readonly<Record<string, readonly string[]>> = {
  "client/src/cli/backup/recover-command.ts": ["recover"],
  "client/src/cli/certificates/make-certificates.ts": ["bootstrap"],
  "client/src/cli/exit-codes.ts": ["bootstrap"],
  "replica/src/main.ts": ["bootstrap", "member add", "restore", "recover", "salvage"],
  "replica/src/restore/restore-mark.ts": ["restore", "recover"],
};

/** Sentences that begin with the product's name. */
const prose = /^(?:call|is)\b/;

/** Commands in quotes, in backticks or after a prompt, both in comments and in messages. */
function* commandsIn(text: string): Generator<string> {
  for (const [, words] of text.matchAll(/(?:["`]|\$ |-- )rstore ([a-z-][^"`\\\n|<>;&)]*)/g)) {
    if (!prose.test(words!)) yield words!.trim();
  }
}

const programs = ["client/src", "operator/src", "replica/src"];
const sources = loadSources(programs).filter(({ path }) => !isTest(path) && !path.includes("/testing/"));

describe("advice", () => {
  it.each(programs)("in the messages of %s contains only existing commands and options", (folder) => {
    const named = sources
      .filter(({ path }) => path.startsWith(folder))
      .flatMap(({ path }) => [...commandsIn(readRepositoryFile(path))].map((command) => ({ path, command })));
    expect(named.length).toBeGreaterThan(2);
    const wrong = named.filter(({ command }) => unknownWord(command.split(/\s+/)) !== undefined);
    expect(wrong).toEqual([]);
  });

  it("in messages has every argument and option that the command requires", async () => {
    const incomplete: string[] = [];
    for (const { path } of sources) {
      const code = readRepositoryFile(path).replace(/^\s*(?:\/\/|\/?\*).*$/gm, "");
      for (const command of commandsIn(code.replace(/\$\{[^}]*\}/g, "$$"))) {
        if (onlyNamed[path]?.includes(command)) continue;
        const error = await usageError(command.split(/\s+/));
        if (/required|missing/.test(error ?? "")) incomplete.push(`${path}: rstore ${command}: ${error}`);
      }
    }
    expect(incomplete).toEqual([]);
  });

  it("never runs an unrelated package of this name from npm's registry", () => {
    const fetching = sources.filter(({ path }) =>
      /(?<!\/\/.*|\* .*)npx rstore/.test(readRepositoryFile(path)),
    );
    expect(fetching.map(({ path }) => path)).toEqual([]);
  });

  it("in the help of a command is accepted by the command line, including the last argument", async () => {
    const examples: string[] = [];
    const visit = (command: Command): void => {
      let help = "";
      command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
      examples.push(
        ...[...help.matchAll(/^ {2}\$ (?:kubectl .* -- )?rstore (.*)$/gm)].map(([, words]) => words!),
      );
      command.commands.forEach(visit);
    };
    visit(program());
    expect(examples.length).toBeGreaterThan(25);
    for (const example of examples) {
      const words = example.replace(/ (?:[<>]|&&) .*$/, "").split(" ");
      expect(await usageError(words), example).toBeUndefined();
    }
  });
});
