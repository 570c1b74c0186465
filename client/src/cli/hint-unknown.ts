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
};

/** Names the command that a user of another store looked for, in place of one that is spelled alike. */
export function hintUnknownCommand(message: string): string {
  return message.replace(/(unknown command '(\w+)')(\n\(Did you mean [^)]*\))?/, (all, error, name) =>
    Object.hasOwn(commands, name) ? `${error}\n(Did you mean ${commands[name]}?)` : all,
  );
}

/** A negative number or a certificate looks like an option. */
export function hintDashedValue(message: string): string {
  const hint = "(a key or a value that begins with - needs -- before the key: `rstore put -- KEY VALUE`)";
  return message.startsWith("error: unknown option") ? `${message}${hint}\n` : message;
}

/** etcdctl reads several keys by `get --prefix`. */
export function hintRange(message: string): string {
  return message.replace(/^(error: unknown option '--prefix')/, "$1\n(Did you mean rstore range --prefix?)");
}

/** Users write `range users/ --prefix`, because `del`, `watch` and etcdctl take a prefix in that order. */
export function hintPrefix(message: string): string {
  const hint = "(the prefix follows the option, as in: rstore range --prefix users/)";
  return message.startsWith("error: option '--prefix") ? `${message}${hint}\n` : message;
}

/** Replaces the parser's guess for an unknown option with the hint for that option, if there is one. */
function hintOptions(hints: Readonly<Record<string, string>>): (message: string) => string {
  const unknown = /^(error: unknown option '--([\w-]+)(?:=.*)?')(\n\(Did you mean [^)]*\))?/;
  return (message) =>
    message.replace(unknown, (all, error, name) =>
      Object.hasOwn(hints, name) ? `${error}\n(${hints[name]})` : all,
    );
}

/** Users give etcdctl's flags for TLS to `rstore import`, which connects to both an etcd and rstore. */
export const hintEtcdFlag = hintOptions({
  cacert: "Did you mean --etcd-cacert for the etcd, or --ca-file for rstore?",
  cert: "Did you mean --etcd-cert for the etcd, or --cert-file for rstore?",
  key: "Did you mean --etcd-key for the etcd, or --key-file for rstore?",
});

/** Users give the flags of `etcdutl snapshot restore` to `rstore restore`. */
export const hintRestoreFlag = hintOptions({
  "bump-revision": "Did you mean --raise-revision?",
  "initial-advertise-peer-urls": "Did you mean --peer-advertise?",
  "initial-cluster":
    "unlike with etcd, restore on one host only: the others join with empty data directories",
  "initial-cluster-token": "leave it out: each restore makes a new cluster id",
  "mark-compacted": "leave it out: a restore always compacts the history",
  "skip-hash-check": "leave it out: a restore always checks the file",
  "wal-dir": "leave it out: the log is in the data directory",
});
