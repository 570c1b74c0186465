/** What this file needs of a command of commander. */
export interface Parser {
  readonly options: readonly {
    readonly required: boolean;
    readonly long?: string | undefined;
    readonly short?: string | undefined;
    readonly argChoices?: readonly string[] | undefined;
  }[];
  error(message: string): never;
}

/** The parser does not list these among its options. */
const helpOptions = ["--help", "-h"];

/**
 * Refuses an option as the value of another, in a program without commands. In `--data-dir $EMPTY --leave`, the parser would take
 * `--leave` for the folder.
 */
export function checkOptionValues(program: Parser, argv: readonly string[]): void {
  for (const [at, word] of argv.entries()) {
    const before = argv[at - 1];
    if (takesValue(program, before)) checkOptionValue(program, before, word);
  }
}

/** Refuses an option of `parser`, or the `--` that ends the options, as the value of `option`. */
export function checkOptionValue(parser: Parser, option: string, word: string): void {
  if (word !== "--" && !hasOption(parser, word)) return;
  // The message leaves out the text after `=`, which can be a password.
  parser.error(`error: option '${option}' needs a value before ${nameOf(word)}`);
}

export function takesValue({ options }: Parser, word: string | undefined): word is string {
  return (
    word !== undefined &&
    options.some(({ required, long, short }) => required && [long, short].includes(word))
  );
}

/** Whether the word names an option of the parser, such as `-o`, `-ojson`, `--limit` or `--limit=5`. */
export function hasOption({ options }: Parser, word: string): boolean {
  return (
    helpOptions.includes(word) ||
    options.some(
      ({ long, short, argChoices = [] }) =>
        long === nameOf(word) ||
        (short !== undefined && ["", ...argChoices].some((value) => short + value === word)),
    )
  );
}

function nameOf(word: string): string {
  return word.split("=")[0]!;
}
