import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

/** Programs that some tests need, and how to get them. */
const programs = {
  bash: "apt-get install bash",
  curl: "apt-get install curl",
  "docker-compose": "micromamba create -p FOLDER -c conda-forge docker-compose",
  etcd: "`.ci/etcd-programs FOLDER` builds it",
  etcdctl: "`.ci/etcd-programs FOLDER` builds it",
  etcdutl: "`.ci/etcd-programs FOLDER` builds it",
  go: "install Go",
  h2load: "apt-get install nghttp2-client",
  patroni: "apt-get install patroni",
  prometheus: "apt-get install prometheus",
  promtool: "apt-get install prometheus",
  python3: "apt-get install python3-venv",
  script: "apt-get install bsdutils",
  "sftp-server": "apt-get install openssh-sftp-server",
  sshfs: "apt-get install sshfs",
} as const;

type Program = keyof typeof programs;

const printed = new Set<string>();

/** The condition of every `skipIf`. With a reason it is true, and prints the reason once for each test file. */
export function announced(reason: string | false | undefined): boolean {
  if (!reason) return false;
  if (!printed.has(reason)) console.warn(`TESTS ARE SKIPPED: ${reason}`);
  printed.add(reason);
  return true;
}

/** The path of a program in the PATH, or in one of the other folders. */
export function findProgram(name: Program, otherFolders: readonly string[] = []): string | undefined {
  return [...(process.env.PATH ?? "").split(delimiter), ...otherFolders]
    .filter((folder) => folder !== "")
    .map((folder) => join(folder, name))
    .find(isExecutable);
}

/** Names the first program that is not in the PATH, and how to get it. Undefined if all are there. */
export function missingProgram(...names: readonly Program[]): string | undefined {
  const name = names.find((each) => findProgram(each) === undefined);
  return name && `${name} is not in the PATH (${programs[name]})`;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
