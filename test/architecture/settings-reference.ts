import { createCommand } from "@rstore/operator/internal/settings";
import {
  type ConfigKey,
  configSchema,
  environmentName,
  flagName,
} from "@rstore/replica/internal/runtime/config";
import { showBytes } from "@rstore/replica/internal/runtime/setting-types";
import { isMap, isScalar, type Pair, parseDocument, type YAMLMap } from "yaml";
import { readRepositoryFile } from "./source-tree.ts";

const withoutField = `### Settings without a field on Kubernetes

The resource has no field for some limits, such as \`--request-max-timeout-ms\`, \`--disk-deadline-ms\` and \`--log-pinned-max-bytes\`.
Add the variable to the store's StatefulSet, and [restart the pods](../guide/running.md#restart-the-pods):

\`\`\`sh
kubectl set env statefulset/example RSTORE_REQUEST_MAX_TIMEOUT_MS=600000
kubectl rollout restart statefulset/example
\`\`\`

- With an invalid value, the first new pod does not start, and \`Degraded\` says why. A store of one or two is then down. Correct the value, and run both commands again.
- **The variable is lost when you change \`spec.storage.size\`** or create the store again. After a change of the size, running pods keep it
  until they are replaced. Set it again when \`kubectl events --for rstore/example\` shows the Warning \`VariablesLost\`: if you set it while volumes still grow, it is lost again.
- To remove the variable, give its name with a \`-\` at the end, and no value.`;

/** Generates docs/reference/settings.md from the code and from the chart's values. */
export function settingsReference(): string {
  return `${[
    "# Settings",
    "<!-- Made by `npm run generate` from replica/src/runtime/config.ts, operator/src/settings.ts and charts/rstore/values.yaml. -->",
    "On Kubernetes, stores are configured by their resource: see [replicatedstore.md](replicatedstore.md). The operator derives the replicas' settings from it and sets them as environment variables. You can [set the others yourself](#settings-without-a-field-on-kubernetes). The flags of the command line are in [cli.md](cli.md).",
    "## Replica",
    "`rstore-replica` accepts each setting as a flag, as an environment variable, and as a key of the YAML file in `--config`. Flags have priority over variables, and variables over the file. The key is the flag in camelCase: `--data-dir` becomes `dataDir`. Sizes are in bytes or have a unit: `64MiB`. An empty value means the default. An unknown environment variable is ignored, with a warning if its name resembles that of a setting. If a flag or a key is unknown, or a setting is invalid or contradicts another one, the process exits with code 64 and a message that names the setting. It also exits if the data directory does not exist and its name is probably a mistake: not UTF-8, in quotation marks, with white space around it, with a `# comment` at its end, or with a `~` or `$` for a shell.",
    table(["flag", "variable", "default", ""], replicaRows()),
    withoutField,
    "## Operator",
    "The chart sets these flags from its values. With an invalid flag, the process exits with code 64.",
    table(["flag", "variable", "default", ""], operatorRows()),
    "## Chart",
    "Values of `charts/rstore`; `helm show values charts/rstore` prints them as a file. Values that are not in the schema are refused.",
    table(["value", "default", ""], chartRows()),
  ].join("\n\n")}\n`;
}

function replicaRows(): string[][] {
  const rows = Object.entries(configSchema.shape).map(([key, schema]) => [
    code(`--${flagName(key)}`),
    code(environmentName(key)),
    replicaDefault(key as ConfigKey),
    schema.description ?? "",
  ]);
  return [["`--config`", "", "", "YAML file of settings"], ...rows];
}

function replicaDefault(key: ConfigKey): string {
  const fallback = configSchema.shape[key].safeParse(undefined).data;
  // The description already contains the default.
  if (key === "name" || fallback === "") return "";
  return code(key.endsWith("Bytes") ? showBytes(Number(fallback)) : String(fallback));
}

function operatorRows(): string[][] {
  const own = createCommand().options.filter(({ long }) => long !== "--version");
  return own.map((option) => {
    const shown = option.defaultValueDescription ?? option.defaultValue;
    return [
      code(option.long ?? option.flags),
      option.envVar === undefined ? "" : code(option.envVar),
      option.negate || shown === "" || shown === undefined ? "" : code(String(shown)),
      [option.description, option.argChoices === undefined ? "" : `one of ${option.argChoices.join(", ")}`]
        .filter((text) => text !== "")
        .join("; "),
    ];
  });
}

/** Every leaf of values.yaml with the comment above it. */
function chartRows(): string[][] {
  const { contents } = parseDocument(readRepositoryFile("charts/rstore/values.yaml"));
  if (!isMap(contents)) throw new Error("charts/rstore/values.yaml is not a map");
  return leavesOf(contents as YAMLMap, "");
}

function leavesOf(map: YAMLMap, prefix: string): string[][] {
  // A comment above the first key of a map describes the map.
  const first = map.commentBefore ?? undefined;
  return map.items.flatMap((item, at) => {
    const { key, value } = item as Pair<{ value: string; commentBefore?: string }, unknown>;
    const name = `${prefix}${key.value}`;
    const comment = [at === 0 ? first : undefined, key.commentBefore]
      .filter((text) => text != null)
      .join("\n");
    if (isMap(value) && value.items.length > 0) {
      const inner = leavesOf(value as YAMLMap, `${name}.`);
      return comment === "" ? inner : [[code(name), "", proseOf(comment)], ...inner];
    }
    const json = isScalar(value) ? value.value : (value as { toJSON(): unknown }).toJSON();
    return [[code(name), json === null ? "" : code(JSON.stringify(json)), proseOf(comment)]];
  });
}

function proseOf(comment: string): string {
  return comment
    .split("\n")
    .map((line) => line.trim())
    .join(" ")
    .trim();
}

/** Escapes angle brackets, because Markdown treats them as HTML. */
function escaped(cell: string): string {
  return cell.replaceAll("|", "\\|").replaceAll("\n", " ").replaceAll("<", "&lt;");
}

function code(text: string): string {
  return `\`${text}\``;
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.map((cell) => escaped(cell)).join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}
