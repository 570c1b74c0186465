import type { Command } from "commander";

/** What other stores and shells call the commands of this program. */
const commands: Readonly<Record<string, string>> = {
  set: "put",
  add: "put",
  write: "put",
  read: "get",
  cat: "get",
  show: "get",
  list: "range",
  ls: "range",
  keys: "range",
  scan: "range",
  rm: "del",
  remove: "del",
  unset: "del",
  members: "member list",
  snapshot: "backup create, or restore",
  endpoint: "status, health or hash",
  alarm: "status",
  auth: "access",
};

/** Options of etcdctl and of other commands of this program, each with the options that can replace it. */
const synonyms: Readonly<Record<string, readonly string[]>> = {
  "--cacert": ["--ca-file"],
  "--cert": ["--cert-file"],
  "-w": ["--output"],
  "--write-out": ["--output"],
  "--command-timeout": ["--timeout"],
  "--dial-timeout": ["--timeout"],
  "--rev": ["--revision", "--from", "--if-revision"],
  "--revision": ["--from", "--if-revision"],
  "--consistency": ["--serializable"],
  "--count-only": ["--count"],
  "--order": ["--reverse"],
  "--from-key": ["--to-end"],
  "--prev-kv": ["--previous"],
  "--ignore-lease": ["--keep-lease"],
  "--ignore-value": ["--keep-value"],
};

/** Names the command that a user of another store looked for, in place of one that is spelled alike. */
function hintUnknownCommand(message: string): string {
  return message.replace(/(unknown command '(\w+)')(\n\(Did you mean [^)]*\))?/, (all, error, name) =>
    Object.hasOwn(commands, name) ? `${error}\n(Did you mean ${commands[name]}?)` : all,
  );
}

/** A negative number or a certificate looks like an option. */
function hintDashedValue(message: string): string {
  const hint = "(a key or a value that begins with - needs -- before the key: `rstore put -- KEY VALUE`)";
  return message.startsWith("error: unknown option") ? `${message}${hint}\n` : message;
}

/** etcdctl reads several keys by `get --prefix`. */
function hintRange(message: string): string {
  return message.replace(/^(error: unknown option '--prefix')/, "$1\n(Did you mean rstore range --prefix?)");
}

/** Users write `range users/ --prefix`, because `del`, `watch` and etcdctl take a prefix in that order. */
function hintPrefix(message: string): string {
  const hint = "(the prefix follows the option, as in: rstore range --prefix users/)";
  return message.startsWith("error: option '--prefix") ? `${message}${hint}\n` : message;
}

/** Replaces the guess for an unknown option with the hint for that option, if there is one. */
function hintOption(message: string, hintFor: (flag: string) => string | undefined): string {
  const unknown = /^(error: unknown option '(-[\w-]+)(?:=.*)?')(\n\(Did you mean [^)]*\))?/;
  return message.replace(unknown, (all, error, flag) => {
    const hint = hintFor(flag);
    return hint === undefined ? all : `${error}\n(${hint})`;
  });
}

function hintOptions(hints: Readonly<Record<string, string>>): (message: string) => string {
  return (message) => hintOption(message, (flag) => hints[flag]);
}

/** Names the option of this command that has the meaning of an unknown one. */
function hintSynonym(message: string, command: Command): string {
  return hintOption(message, (flag) => {
    const synonym = synonyms[flag]?.find((long) => hasOption(command, long));
    return synonym && `Did you mean ${synonym}?`;
  });
}

function hasOption({ options, parent }: Command, long: string): boolean {
  return options.some((option) => option.long === long) || (parent !== null && hasOption(parent, long));
}

/** The user may also have meant a key of the store, or the key that encrypts a backup. */
const hintTlsKey = hintOptions({ "--key": "Did you mean --key-file, the private key for TLS?" });

/** Users give etcdctl's flags for TLS to `rstore import`, which connects to both an etcd and rstore. */
const hintEtcdFlag = hintOptions({
  "--cacert": "Did you mean --etcd-cacert for the etcd, or --ca-file for rstore?",
  "--cert": "Did you mean --etcd-cert for the etcd, or --cert-file for rstore?",
  "--key": "Did you mean --etcd-key for the etcd, or --key-file for rstore?",
});

/** Users give the flags of `etcdutl snapshot restore` to `rstore restore`. */
const hintRestoreFlag = hintOptions({
  "--bump-revision": "Did you mean --raise-revision?",
  "--initial-advertise-peer-urls": "Did you mean --peer-advertise?",
  "--initial-cluster":
    "unlike with etcd, restore on one host only: the others join with empty data directories",
  "--initial-cluster-token": "leave it out: each restore makes a new cluster id",
  "--mark-compacted": "leave it out: a restore always compacts the history",
  "--skip-hash-check": "leave it out: a restore always checks the file",
  "--wal-dir": "leave it out: the log is in the data directory",
});

/** Further hints, by the name of a top-level command. */
const commandHints = new Map([
  ["put", hintDashedValue],
  ["get", hintRange],
  ["range", hintPrefix],
  ["import", hintEtcdFlag],
  ["restore", hintRestoreFlag],
]);

function ownHintOf(command: Command): ((message: string) => string) | undefined {
  if (command.parent === null) return hintUnknownCommand;
  return command.parent.parent === null ? commandHints.get(command.name()) : undefined;
}

/** Adds hints to the usage errors of a command and of its subcommands. */
export function addHints(command: Command): void {
  const ownHint = ownHintOf(command);
  command.configureOutput({
    outputError(message, write) {
      const hinted = hintTlsKey(hintSynonym(message, command));
      write(ownHint?.(hinted) ?? hinted);
    },
  });
  for (const subcommand of command.commands) addHints(subcommand);
}
