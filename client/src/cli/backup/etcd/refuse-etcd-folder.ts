import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { BackupError } from "../backup-error.ts";
import { isDatabase } from "./etcd-snapshot.ts";

/** A folder with many other files is not read to its end. */
const FILES_READ = 100;

/** Throws a BackupError with advice if a folder without backups has the data directory or a snapshot of an etcd. */
export async function refuseEtcdFolder(folder: string): Promise<void> {
  // The folder may be the data directory, or its `member` or `member/snap`.
  for (const database of ["member/snap/db", "snap/db", "db"]) {
    if (!(await isDatabaseFile(join(folder, database)))) continue;
    throw new BackupError(
      `${folder} has no backup, but the files of an etcd. Save a snapshot of the running etcd with \`etcdctl snapshot save snapshot.db\`, and restore that file. If the etcd has lost its majority, first start \`etcd --force-new-cluster\` on a copy of a member's data directory. That etcd may lack the last writes`,
    );
  }
  const names = await readdir(folder).catch(() => []);
  for (const name of names.sort().slice(0, FILES_READ)) {
    if (!(await isDatabaseFile(join(folder, name)))) continue;
    throw new BackupError(
      `${folder} has no backup, but ${name} looks like a snapshot of etcd. Give the path of the snapshot that you want to restore, not its folder`,
    );
  }
}

/** Opening a pipe would wait for a writer, so only regular files are read. */
function isDatabaseFile(path: string): Promise<boolean> {
  return stat(path)
    .then((found) => found.isFile() && isDatabase(path))
    .catch(() => false);
}
