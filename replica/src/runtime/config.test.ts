import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { FatalError } from "../errors.ts";
import { type ConfigKey, configSchema, environmentName, flagName } from "./config.ts";
import { loadConfig } from "./load-config.ts";
import { showBytes } from "./setting-types.ts";

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "rstore-config-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

function file(text: string | Buffer): string {
  const path = join(folder, "replica.yaml");
  writeFileSync(path, text);
  return path;
}

function problem(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    expect(error).toBeInstanceOf(FatalError);
    expect((error as FatalError).reason).toBe("invalidConfiguration");
    return (error as FatalError).message;
  }
  throw new Error("nothing was refused");
}

describe("settings", () => {
  test("flags take precedence over the environment, that over the file, and that over defaults", () => {
    const path = file("name: from-file\nquotaBytes: 2GiB\nheartbeatIntervalMs: 50\n");
    const environment = { RSTORE_NAME: "from-env", RSTORE_QUOTA_BYTES: "1GiB" };
    const config = loadConfig({ name: "from-flag" }, environment, path);
    expect(config.name).toBe("from-flag");
    expect(config.quotaBytes).toBe(1024 ** 3);
    expect(config.heartbeatIntervalMs).toBe(50);
    expect(config.electionTimeoutMs).toBe(1000);
  });

  test("a mapped port may be advertised at all addresses of this machine", () => {
    const advertised = { clientAdvertise: "http://0.0.0.0:8001", peerAdvertise: "http://[::]:8101" };
    const config = loadConfig({ clientListen: "0.0.0.0:4001", peerListen: "[::]:4101", ...advertised }, {});
    expect(config).toMatchObject(advertised);
  });

  test("the advertised URLs default to the listening addresses", () => {
    const config = loadConfig({ clientListen: "127.0.0.1:9000" }, {});
    expect(config.clientAdvertise).toBe("http://127.0.0.1:9000");
  });

  test.each([
    [0, "0GiB"],
    [1000, "1000"],
    [1536 * 1024, "1536KiB"],
    [64 * 1024 ** 2, "64MiB"],
    [8 * 1024 ** 3, "8GiB"],
  ])("%d bytes are shown as they may be written", (bytes, shown) => {
    expect(showBytes(bytes)).toBe(shown);
    expect(loadConfig({ reserveBytes: shown }, {}).reserveBytes).toBe(bytes);
  });

  test("every setting has a description, a flag and a variable", () => {
    for (const [key, schema] of Object.entries(configSchema.shape)) {
      expect(schema.description, key).toBeTruthy();
      expect(flagName(key)).toMatch(/^[a-z]+(-[a-z]+)*$/);
      expect(environmentName(key)).toMatch(/^RSTORE_[A-Z_]+$/);
    }
  });
});

describe("a setting has the same meaning in the file, the environment and a flag", () => {
  const keys = Object.keys(configSchema.shape) as ConfigKey[];
  const defaults = loadConfig({}, {});

  /** The setting given in each of the three ways. `shown` is its text in YAML. */
  function everyWay(key: ConfigKey, text: string, shown = text): unknown[] {
    return [
      loadConfig({ [key]: text }, {})[key],
      loadConfig({}, { [environmentName(key)]: text })[key],
      loadConfig({}, {}, file(`${key}: ${shown}\n`))[key],
    ];
  }

  test.each(keys.filter((key) => key !== "dataDir"))("an empty %s is its default", (key) => {
    expect(everyWay(key, "")).toEqual(Array(3).fill(defaults[key]));
  });

  test("an empty value takes precedence over a value in the file", () => {
    expect(loadConfig({}, { RSTORE_NAME: "" }, file("name: b\n")).name).toBe(defaults.name);
  });

  test.each(keys.filter((key) => typeof defaults[key] === "number"))(
    "%s may have quotes in the file and spaces around it",
    (key) => {
      const value = defaults[key];
      expect(everyWay(key, ` ${value}\r`, `"${value}"`)).toEqual([value, value, value]);
    },
  );

  test.each([
    [["true", "TRUE", "yes", "on", "1"], true],
    [["false", "False", "no", "off", "0"], false],
  ])("%o are %s", (words, value) => {
    for (const word of words) expect(everyWay("supervised", word), word).toEqual([value, value, value]);
  });

  test("a name may consist of digits, and a level may have capitals", () => {
    expect(everyWay("name", "007")).toEqual(["007", "007", "007"]);
    expect(everyWay("logLevel", "WARN")).toEqual(["warn", "warn", "warn"]);
  });

  test.each(["utf16le", "utf8"] as const)("a file in %s with a byte-order mark is read", (encoding) => {
    const text = "\uFEFFname: Zoë\r\nquotaBytes: 1GiB\r\n";
    const config = loadConfig({}, {}, file(Buffer.from(text, encoding)));
    expect([config.name, config.quotaBytes]).toEqual(["Zoë", 1024 ** 3]);
  });

  test("a file with only carriage returns keeps every setting", () => {
    const config = loadConfig({}, {}, file("# a comment\rname: a\rquotaBytes: 1GiB\r"));
    expect([config.name, config.quotaBytes]).toEqual(["a", 1024 ** 3]);
  });
});

describe("a data directory with an ambiguous name is refused if it does not exist", () => {
  const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");

  test("invalid UTF-8 is refused with file, line and setting, except in a comment", () => {
    const path = file(latin1("# données\nname: a\ndataDir: /nowhere/données\n"));
    expect(problem(() => loadConfig({}, {}, path))).toBe(
      `${path}, line 3: dataDir: "/nowhere/donn\uFFFDes" is not valid UTF-8: encode it in UTF-8`,
    );
    expect(loadConfig({}, {}, file(latin1("# données\nname: a\n"))).name).toBe("a");
    expect(problem(() => loadConfig({}, {}, file(latin1("name: Zoë\n"))))).toMatch(/line 1: name: .*UTF-8/);
  });

  test.each([
    "donn\uFFFDes",
    '"/data"',
    "/nowhere/data\r",
    " /nowhere/data",
    "~/data",
    "$HOME/data",
    "/nowhere/data # the second disk",
    "/nowhere/data #second disk",
    "/nowhere/data # was /var/lib/rstore",
    "",
    " ",
  ])("%j", (dataDir) => {
    expect(problem(() => loadConfig({ dataDir }, {}))).toMatch(/^--data-dir: /);
    expect(problem(() => loadConfig({}, { RSTORE_DATA_DIR: dataDir }))).toMatch(/^RSTORE_DATA_DIR: /);
  });

  test.each(["/nowhere/replica #1", "/nowhere/C# data"])("the # in %j begins no comment", (dataDir) => {
    expect(loadConfig({ dataDir }, {}).dataDir).toBe(dataDir);
  });

  test("an existing directory is accepted", () => {
    const dataDir = join(folder, "donn\uFFFDes ");
    mkdirSync(dataDir);
    expect(loadConfig({ dataDir }, {}).dataDir).toBe(dataDir);
  });
});

describe("invalid settings are refused with the setting and the limit", () => {
  test.each([
    [{ electionTimeoutMs: "400" }, /--election-timeout-ms \(400\) must be at least five heartbeats/],
    [{ missedHeartbeats: "1" }, /--missed-heartbeats must be at least 2/],
    [
      { missedHeartbeats: "10000" },
      /--missed-heartbeats \(10000\) times --heartbeat-interval-ms \(100\) must be/,
    ],
    [{ quotaBytes: "12 bananas" }, /--quota-bytes: give a number of bytes/],
    [{ clientListen: "4001" }, /--client-listen: give host:port/],
    [{ peerListen: "http://0.0.0.0:2380" }, /--peer-listen: give host:port, such as 0.0.0.0:4101/],
    [{ metricsListen: "http://0.0.0.0:2381" }, /--metrics-listen: give host:port, such as 0.0.0.0:4201/],
    [{ etcdListen: "0.0.0.0" }, /--etcd-listen: give host:port, such as [\d.:]+$/],
    [{ clientListen: "127.0.0.1:99999" }, /--client-listen: a port is at most 65535/],
    [{ diskDeadlineMs: "3000000000" }, /--disk-deadline-ms/],
    [{ responseMaxBytes: "0" }, /--response-max-bytes must be at least 1/],
    [{ clusterVersionMax: "9999999999" }, /--cluster-version-max must be at most 4294967295: .* 0/],
    [{ connectionsMax: "0" }, /--connections-max must be at least 1/],
    [{ etcdApi: "false", etcdListen: "127.0.0.1:2379" }, /--etcd-listen .* --etcd-api switches off/],
    [{ inflightMaxRequests: "0" }, /--inflight-max-requests must be at least 1/],
    [{ logLevel: "loud" }, /--log-level/],
    [{ supervised: "perhaps" }, /--supervised: give true or false/],
    [{ slowRequestMs: "5s" }, /--slow-request-ms: give a whole number of milliseconds/],
    [{ logRetainedEntries: "1_000" }, /--log-retained-entries: give a whole number/],
    [{ logRetainedEntries: true }, /--log-retained-entries: give a whole number/],
    [
      { inflightMaxBytes: "1MiB" },
      /--inflight-max-bytes \(1MiB\) must be at least --request-max-bytes \(1536KiB\)/,
    ],
    [{ watchesMax: "5000" }, /--watches-per-stream-max \(10000\) must be at most --watches-max \(5000\)/],
    [{ watchesPerStreamMax: "0" }, /--watches-per-stream-max must be at least 1/],
    [
      { requestTimeoutMs: "90000" },
      /--request-timeout-ms \(90000\) must be at most --request-max-timeout-ms \(60000\)/,
    ],
    [{ clientListen: "0.0.0.0:4001" }, /set --client-advertise/],
    [{ peerListen: "[::]:4101" }, /set --peer-advertise/],
    [{ peerAdvertise: "https://a:4101" }, /--peer-advertise: give an http URL, also with TLS, .*:4101/],
    [{ peerAdvertise: "http://a:4101,http://b:4101" }, /--peer-advertise: give one URL, not a list/],
    [{ clientAdvertise: "http://a:4001,http://b:4001" }, /--client-advertise: give one URL, not a list/],
    [
      { clientListen: "10.0.0.1:4001,127.0.0.1:4001" },
      /--client-listen: give one .* 0.0.0.0:4001 stands for all/,
    ],
    [
      { etcdListen: "10.0.0.1:2379,127.0.0.1:2379" },
      /--etcd-listen: give one .* 0.0.0.0:2379 stands for all/,
    ],
    [{ etcdListen: "2379" }, /--etcd-listen: give host:port, such as 127.0.0.1:2379/],
    [{ join: "https://a:4101" }, /--join: give http URLs, also with TLS/],
    [{ clientAdvertise: "a:4001" }, /--client-advertise: give an http or https URL/],
    [{ clientListen: ":::4001" }, /--client-listen: .* IPv6 address in brackets, such as \[::1\]:4001/],
    [{ etcdListen: "::1:2379" }, /--etcd-listen: .* IPv6 address in brackets, such as \[::1\]:2379/],
    [{ peerAdvertise: "http://2001:db8::1:4101" }, /--peer-advertise: .* IPv6 address in brackets/],
    [{ clientAdvertise: "https://fd00:0:0:0:0:0:0:1:4001" }, /--client-advertise: .* IPv6 .* brackets/],
    [{ join: "http://[::1]:4101,http://fd00::2:4101" }, /--join: .* IPv6 address in brackets/],
    [{ join: "https://a:4101,https://[fd00::2]:4101" }, /--join: give http URLs.*:4101$/],
    [{ traceEndpoint: "collector:4318" }, /--trace-endpoint: give an http or https URL/],
  ])("%o", (flags, message) => {
    expect(problem(() => loadConfig(flags, {}))).toMatch(message);
  });

  test("an unknown key of the file", () => {
    expect(problem(() => loadConfig({}, {}, file("quota: 1\n")))).toMatch(/there is no setting "quota"/);
  });

  test("the source of an invalid value is named", () => {
    const path = file("name: a\n\nslowFlushMs: soon\n");
    expect(problem(() => loadConfig({}, {}, path))).toMatch(`${path}, line 3: slowFlushMs: give a whole`);
    expect(problem(() => loadConfig({}, { RSTORE_SLOW_FLUSH_MS: "soon" }))).toMatch(
      /^RSTORE_SLOW_FLUSH_MS: /,
    );
  });

  test("a value that YAML takes for an alias", () => {
    const path = file("allowedOrigins: *.example.com");
    expect(problem(() => loadConfig({}, {}, path))).toMatch(/cannot be read: .*alias.*\.example\.com/);
  });

  test("a missing file", () => {
    expect(problem(() => loadConfig({}, {}, "/nowhere/x.yaml"))).toMatch(/\/nowhere\/x.yaml cannot be read/);
  });
});

describe("TLS", () => {
  const files = { clientTlsCertFile: "server.crt", clientTlsKeyFile: "server.key" };

  test("is off by default, and advertises https when it is required", () => {
    expect(loadConfig({}, {})).toMatchObject({ clientTls: "off", metricsTls: "off" });
    expect(loadConfig({ clientTls: "optional", ...files }, {}).clientAdvertise).toBe("http://127.0.0.1:4001");
    expect(loadConfig({ clientTls: "Required", ...files }, {}).clientAdvertise).toBe(
      "https://127.0.0.1:4001",
    );
    const clientAdvertise = "https://a.example:4001";
    expect(loadConfig({ clientAdvertise }, {}).clientAdvertise).toBe(clientAdvertise);
  });

  test.each([
    [{ clientTls: "optional" }, "--client-tls needs --client-tls-cert-file and --client-tls-key-file"],
    [{ metricsTls: "required", metricsTlsCertFile: "a" }, "--metrics-tls needs --metrics-tls-cert-file"],
    [files, "--client-tls is off: set it to optional or required"],
    [{ clientTls: "on" }, "--client-tls: "],
    [
      { peerTls: "optional", peerTlsCertFile: "a", peerTlsKeyFile: "b" },
      "--peer-tls needs --peer-tls-ca-file",
    ],
    [{ peerTlsCaFile: "a" }, "--peer-tls is off"],
    [{ ...files, clientTls: "optional", clientTlsKeyFile: "~/key" }, "write the full path"],
    [
      { ...files, clientTls: "required", clientAdvertise: "http://a.example:4001" },
      "--client-advertise must be an https URL",
    ],
  ])("refuses %j", (flags, expected) => {
    expect(problem(() => loadConfig(flags, {}))).toContain(expected);
  });
});

test.each(["", "\n"])("a key in place of its path is refused and not printed (ending with %j)", (end) => {
  const key = `-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----${end}`;
  const flags = { clientTls: "required", clientTlsCertFile: "a.crt" };
  expect(() => loadConfig(flags, { RSTORE_CLIENT_TLS_KEY_FILE: key })).toThrow(
    /^RSTORE_CLIENT_TLS_KEY_FILE: the value is a key or certificate, not the path of a file: write it to a file, and give the path$/,
  );
});

test("a URL for traces may have backslashes, as in version 0.1.0 and in the operator's check", () => {
  const { traceEndpoint } = configSchema.parse({ traceEndpoint: "http://collector:4318\\v1\\traces" });
  expect(traceEndpoint).toBe("http://collector:4318/v1/traces");
});
