import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { BackupError } from "../backup-error.ts";
import { isDatabase } from "./etcd-snapshot.ts";

/** The search for a snapshot opens at most this many files of the folder. */
const FILES_READ = 100;

/** Throws a BackupError with advice if a folder without backups has the data directory or a snapshot of an etcd. */
export async function refuseEtcdFolder(folder: string): Promise<void> {
  // The user may have named etcd's data directory, or its subfolder `member` or `member/snap`.
  for (const database of ["member/snap/db", "snap/db", "db"]) {
    if (!(await isDatabaseFile(join(folder, database)))) continue;
    throw new BackupError(
      `${folder} has no backup, but the files of an etcd. Save a snapshot of the running etcd with \`etcdctl snapshot save snapshot.db\`, and restore that file. If the etcd has lost its majority, first start \`etcd --force-new-cluster\` on a copy of a voting member's data directory, and of its \`--wal-dir\` if it has one. That etcd may lack the last writes`,
    );
  }
  const names = await readdir(folder).catch(() => []);
  for (const name of names.sort().slice(0, FILES_READ)) {
    if (!(await isDatabaseFile(join(folder, name)))) continue;
    throw new BackupError(
      `${folder} has no backup, but ${name} looks like a snapshot of etcd. Restore a snapshot by its own path, not by its folder: \`rstore restore FILE --data-dir FOLDER\``,
    );
  }
}

/** Reads only regular files, because opening a named pipe blocks until another process writes to it. */
function isDatabaseFile(path: string): Promise<boolean> {
  return stat(path)
    .then((found) => found.isFile() && isDatabase(path))
    .catch(() => false);
}
