import { expect, test } from "vitest";
import { configSchema, environmentName } from "./config.ts";
import { misspeltVariables } from "./misspelt-variables.ts";

test.each([
  ["RSTORE_PEER_TSL", "RSTORE_PEER_TLS"],
  ["RSTOER_DATA_DIR", "RSTORE_DATA_DIR"],
  ["rstore_data_dir", "RSTORE_DATA_DIR"],
  ["RSTORE_CLUSTERVERSIONMAX", "RSTORE_CLUSTER_VERSION_MAX"],
  ["RSTORE_QUOTA", "RSTORE_QUOTA_BYTES"],
  ["RSTORE_PEER_TLS_CERT", "RSTORE_PEER_TLS_CERT_FILE"],
  ["RSTORE_ELECTION_TIMEOUT_SECONDS", "RSTORE_ELECTION_TIMEOUT_MS"],
])("%s is reported as a misspelling of %s", (variable, similar) => {
  expect(misspeltVariables([variable])).toEqual([{ variable, similar }]);
});

test("the variables of settings and of other programs are not reported", () => {
  const own = Object.keys(configSchema.shape).map(environmentName);
  const others =
    "ENDPOINTS USER PASSWORD TIMEOUT CA_FILE CERT_FILE KEY_FILE TOKEN_FILE DEBUG IMAGE LISTEN PORT"
      .split(" ")
      .map((name) => `RSTORE_${name}`);
  expect(misspeltVariables([...own, ...others, "PATH", "HOSTNAME", "STORE_NAME"])).toEqual([]);
});
