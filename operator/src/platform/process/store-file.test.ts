import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import {
  parseStoreFile,
  readStoreFile,
  storeFilePath,
  writeNewStoreFile,
  writeReplicas,
} from "./store-file.ts";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "rstore-store-file-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

const head = "apiVersion: rstore.dev/v1alpha1\nkind: ReplicatedStore\n";

function problemsOf(text: string): readonly string[] {
  const file = parseStoreFile(text);
  return file.kind === "refused" ? file.problems : [];
}

test("the first store.yaml is a valid resource", () => {
  writeNewStoreFile(folder, { replicas: 5 });
  const file = readStoreFile(folder);
  expect(file.kind === "valid" && file.spec.replicas).toBe(5);
  expect(file.kind === "valid" && file.unused).toEqual([]);
});

test.each([
  ["spec:\n  replicas: 0", "spec.replicas: Too small: expected number to be >=1 (it is 0)"],
  [
    "spec:\n  replicas: three",
    'spec.replicas: Invalid input: expected number, received string (it is "three")',
  ],
  [
    "spec:\n  allowedOrigins: [http://localhost:5173/]",
    'spec.allowedOrigins.0: must be * or an http or https origin such as https://app.example, without a path or a final slash (it is "http://localhost:5173/")',
  ],
  ["spec:\n  replcas: 3", "spec.replcas: unknown field"],
  ["spec:\n  storage: { whenScale: Retain }", "spec.storage.whenScale: unknown field"],
  ["spec:\n  storage: { size: big }", "spec.storage.size: big is no quantity such as 10Gi"],
  ["spec:\n  limits: { storeQuota: '0' }", "spec.limits.storeQuota: must be at least 1Mi"],
  ["spec:\n  limits: { requestMax: 65Mi }", "spec.limits.requestMax: must be at most 64Mi"],
  [
    "spec:\n  raft: { heartbeatIntervalSeconds: 1 }",
    "spec.raft.electionTimeoutSeconds: 1 is less than five times heartbeatIntervalSeconds",
  ],
  ...["http://collector:4318:v1/traces", "http://collector:$(PORT)/v1/traces"].map((endpoint) => [
    `spec:\n  tracing: { endpoint: '${endpoint}' }`,
    "spec.tracing.endpoint: must be a URL with a valid host and port, such as http://collector:4318/v1/traces",
  ]),
  ["spec: 3", "spec: must be a map of fields"],
  ["spec: {}\nstatus: {}", "status: unknown field"],
])("an invalid spec is refused with the name of the field: %j", (rest, problem) => {
  expect(problemsOf(`${head}${rest}\n`)).toEqual([problem]);
});

test.each([
  ["*.example.com", /alias.*\.example\.com/],
  ["&a [*a]", /circular/],
])("the unusable alias in %s is refused, so that the store keeps running", (value, problem) => {
  expect(problemsOf(`${head}spec:\n  replicas: ${value}\n`)).toEqual([expect.stringMatching(problem)]);
});

test("a field without a value has its default", () => {
  const file = parseStoreFile(`${head}spec:\n  replicas:\n  raft:\n    electionTimeoutSeconds:\n`);
  expect(file.kind === "valid" && [file.spec.replicas, file.spec.raft.electionTimeoutSeconds]).toEqual([
    3, 1,
  ]);
});

test.each([
  ["lone carriage returns", (text: string) => Buffer.from(text.replaceAll("\n", "\r"))],
  ["UTF-16, as Notepad saves Unicode", (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le")],
])("a file with %s can be read and scaled", (_name, encode) => {
  writeFileSync(storeFilePath(folder), encode(`${head}spec:\n  replicas: 5\n`));
  expect(readStoreFile(folder)).toMatchObject({ kind: "valid", spec: { replicas: 5 } });
  writeReplicas(folder, 7);
  expect(readStoreFile(folder)).toMatchObject({ kind: "valid", spec: { replicas: 7 } });
});

test("text that is not UTF-8 is refused in fields and allowed in comments", () => {
  const save = (spec: string): void =>
    writeFileSync(storeFilePath(folder), Buffer.from(`${head}# données\nspec:\n  ${spec}\n`, "latin1"));
  save("replicas: 5");
  expect(readStoreFile(folder).kind).toBe("valid");
  save("tracing: { endpoint: http://é/ }");
  expect(readStoreFile(folder)).toEqual({
    kind: "refused",
    problems: ['spec.tracing.endpoint: "http://\uFFFD/" is not UTF-8'],
  });
});

test("invalid YAML, other types and other kinds are refused", () => {
  expect(problemsOf("a: [")).toHaveLength(1);
  expect(problemsOf("a: [")[0]).toMatch(/line 1/);
  expect(problemsOf("")).toEqual([expect.stringContaining("must have a ReplicatedStore")]);
  expect(problemsOf("apiVersion: apps/v1\nkind: Pod\nspec: {}\n")).toEqual([
    "apiVersion: must be rstore.dev/v1alpha1",
    "kind: must be ReplicatedStore",
  ]);
});

test("fields without an effect on one machine are accepted and listed", () => {
  const file = parseStoreFile(`${head}spec:\n  image: a\n  storage: { size: 1Gi, storageClassName: fast }\n`);
  expect(file.kind === "valid" && file.unused).toEqual(["spec.image", "spec.storage.storageClassName"]);
  const other = parseStoreFile(
    `${head}spec:\n  clusterVersionMax: 2\n  recover: { plan: 56a5aea2a8764c43-3-90412 }\n`,
  );
  expect(other.kind === "valid" && other.unused).toEqual(["spec.recover"]);
});

test("scaling changes the number only, and keeps comments", () => {
  const text = `# mine\n${head}spec:\n  # why three\n  replicas: 3 # voters\n  paused: false\n`;
  writeFileSync(storeFilePath(folder), text);
  writeReplicas(folder, 5);
  expect(readFileSync(storeFilePath(folder), "utf8")).toBe(text.replace("replicas: 3", "replicas: 5"));
});

test("a file whose comments would be destroyed is not scaled", () => {
  const latin1 = Buffer.from(`# f\u00fcr uns\n${head}spec:\n  replicas: 3\n`, "latin1");
  writeFileSync(storeFilePath(folder), latin1);
  expect(() => writeReplicas(folder, 5)).toThrow("has a comment that is not UTF-8");
  expect(readFileSync(storeFilePath(folder))).toEqual(latin1);
});

test("an invalid file is not scaled, and the problem is named", () => {
  writeFileSync(storeFilePath(folder), `${head}spec:\n  replcas: 3\n`);
  expect(() => writeReplicas(folder, 5)).toThrow(/correct .* first: spec.replcas/);
});
