import { misreadPath, secretAsPath } from "@rstore/proto/program/misread-path";
import { FatalError } from "../errors.ts";
import { type ConfigKey, configSchema, environmentName, flagName, type ReplicaConfig } from "./config.ts";
import { readConfigFile } from "./config-file.ts";
import { brokenRules } from "./config-rules.ts";

function invalidConfiguration(message: string): FatalError {
  return new FatalError("invalidConfiguration", message);
}

/** The value of a setting and its source: a flag, a variable, or a line of the file. */
interface Given {
  readonly value: unknown;
  readonly place: string;
}

function fromFile(path: string): Map<string, Given> {
  const given = new Map<string, Given>();
  for (const [key, { value, text, line }] of readConfigFile(path)) {
    if (!(key in configSchema.shape)) {
      throw invalidConfiguration(`configuration file ${path}, line ${line}: there is no setting "${key}"`);
    }
    // YAML reads `name: 007` as a number.
    const isText = value !== null && !configSchema.shape[key as ConfigKey].safeParse(value).success;
    given.set(key, { value: isText ? (text ?? value) : value, place: `${path}, line ${line}: ${key}` });
  }
  return given;
}

/**
 * The value for the schema. An empty value selects the default, even if a source of lower priority has another value.
 */
function readValue(key: string, { value, place }: Given): unknown {
  if (key === "dataDir") {
    const problem = typeof value === "string" || value === null ? misreadPath(value ?? "") : undefined;
    if (problem !== undefined) throw invalidConfiguration(`${place}: ${problem}`);
    return value;
  }
  if (value === null) return undefined;
  if (typeof value !== "string") return value;
  const secret = key.endsWith("File") ? secretAsPath(value) : undefined;
  if (secret !== undefined) throw invalidConfiguration(`${place}: ${secret}`);
  if (value.includes("\uFFFD")) throw invalidConfiguration(`${place}: ${JSON.stringify(value)} is not UTF-8`);
  const problem = key.endsWith("File") && value.trim() !== "" ? misreadPath(value) : undefined;
  if (problem !== undefined) throw invalidConfiguration(`${place}: ${problem}`);
  return value.trim() || undefined;
}

/**
 * Flags take precedence over the environment, that over the file, and that over defaults. Throws FatalError
 * invalidConfiguration, which names the setting.
 */
export function loadConfig(
  flags: Partial<Record<string, unknown>>,
  environment: Record<string, string | undefined>,
  file?: string,
): ReplicaConfig {
  const given = file === undefined ? new Map<string, Given>() : fromFile(file);
  for (const key of Object.keys(configSchema.shape)) {
    const variable = environmentName(key);
    if (flags[key] !== undefined) given.set(key, { value: flags[key], place: `--${flagName(key)}` });
    else if (environment[variable] !== undefined)
      given.set(key, { value: environment[variable], place: variable });
  }
  const settings = Object.fromEntries([...given].map(([key, one]) => [key, readValue(key, one)]));
  const result = configSchema.safeParse(settings);
  if (!result.success) {
    const problems = result.error.issues.map(
      ({ path, message }) => `${given.get(String(path[0]))?.place}: ${message}`,
    );
    throw invalidConfiguration(problems.join("; "));
  }
  const config = result.data;
  const derived = {
    ...config,
    clientAdvertise:
      config.clientAdvertise ||
      `${config.clientTls === "required" ? "https" : "http"}://${config.clientListen}`,
    peerAdvertise: config.peerAdvertise || `http://${config.peerListen}`,
  };
  const broken = brokenRules(derived);
  if (broken.length > 0) throw invalidConfiguration(broken.join("; "));
  return derived;
}
