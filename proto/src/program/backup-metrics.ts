/** The names and help texts of the gauges that `rstore backup create --follow` serves. */
export const backupMetrics = {
  rstore_backup_newest_timestamp_seconds:
    "Up to when the backups have everything that was written; 0: no attempt of this process has succeeded.",
  rstore_backup_oldest_timestamp_seconds:
    "The time of the oldest full copy; 0: no attempt of this process has succeeded.",
  rstore_backup_revision: "The newest revision in the backups.",
  rstore_backup_failing: "1 if the last attempt failed or hangs, or if old backups can't be deleted.",
} as const;
