import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, closeSync, globSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { freePort } from "@rstore/proto/testing/ports";
import { processesOf } from "../../cluster/processes-of.ts";
import { removeScratch, scratchDirectory } from "../../cluster/reaper.ts";

export interface PatroniStatus {
  readonly role: string;
  readonly state: string;
  readonly timeline?: number;
  /** When Patroni last heard from the store, in seconds since 1970. */
  readonly dcs_last_seen: number;
  /** Of the leader: the PostgreSQLs that follow it. */
  readonly replication?: readonly { readonly state: string }[];
}

/** PostgreSQL refuses to run as root: then it runs as nobody. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** The folder of PostgreSQL's programs, which Debian does not have in PATH. */
export function findPostgres(): string | undefined {
  // Patroni needs this one as well, and some machines have only `postgres` in PATH.
  const name = "pg_controldata";
  const inPath = (process.env.PATH ?? "").split(delimiter).map((folder) => join(folder, name));
  const [program] = globSync([...inPath, `/usr/lib/postgresql/*/bin/${name}`]);
  return program === undefined ? undefined : dirname(program);
}

/** A PostgreSQL on the loopback that Patroni manages by an etcd. */
export class PatroniMember {
  readonly #folder: string;
  readonly #statusUrl: string;
  readonly #process: ChildProcess;

  private constructor(folder: string, statusUrl: string, child: ChildProcess) {
    this.#folder = folder;
    this.#statusUrl = statusUrl;
    this.#process = child;
  }

  static async start(
    name: string,
    {
      patroni,
      postgres,
      hosts,
    }: { readonly patroni: string; readonly postgres: string; readonly hosts: string },
  ): Promise<PatroniMember> {
    const folder = scratchDirectory("patroni");
    const status = `127.0.0.1:${await freePort()}`;
    const settings = {
      scope: "test",
      name,
      etcd3: { hosts },
      restapi: { listen: status, connect_address: status },
      bootstrap: {
        // Newer versions raise the TTL to 20 s.
        dcs: { ttl: 21, loop_wait: 1, retry_timeout: 10 },
        initdb: [{ encoding: "UTF8" }, { auth: "trust" }, "no-sync"],
      },
      postgresql: postgresSettings(folder, postgres, `127.0.0.1:${await freePort()}`),
    };
    const file = join(folder, "patroni.yml");
    // YAML includes JSON.
    writeFileSync(file, JSON.stringify(settings));
    if (user !== undefined) chownSync(folder, user.uid, user.gid);
    const log = openSync(join(folder, "log"), "a");
    const env = { PATH: process.env.PATH, HOME: folder };
    const child = spawn(patroni, [file], { ...user, env, stdio: ["ignore", log, log] });
    closeSync(log);
    return new PatroniMember(folder, `http://${status}/patroni`, child);
  }

  /** Rejects while Patroni does not run. */
  async status(): Promise<PatroniStatus> {
    return (await fetch(this.#statusUrl, { signal: AbortSignal.timeout(5_000) })).json();
  }

  async leads(): Promise<boolean> {
    return ["master", "primary"].includes((await this.status()).role);
  }

  log(): string {
    return readFileSync(join(this.#folder, "log"), "utf8");
  }

  /** SIGKILL for Patroni and its PostgreSQL. */
  async kill(): Promise<void> {
    if (this.#process.exitCode === null && this.#process.signalCode === null) {
      this.#process.kill("SIGKILL");
      await once(this.#process, "exit");
    }
    for (const { pid } of processesOf(this.#folder)) killIfRunning(pid);
  }

  async dispose(): Promise<void> {
    await this.kill();
    removeScratch(this.#folder);
  }
}

function postgresSettings(folder: string, programs: string, address: string): object {
  return {
    listen: address,
    connect_address: address,
    data_dir: join(folder, "data"),
    bin_dir: programs,
    pgpass: join(folder, "pgpass"),
    authentication: { superuser: { username: "postgres" }, replication: { username: "postgres" } },
    parameters: { unix_socket_directories: folder, fsync: "off", shared_buffers: "16MB" },
    pg_hba: ["local all all trust", "host all,replication all 127.0.0.1/32 trust"],
  };
}

function killIfRunning(pid: number): void {
  try {
    process.kill(pid, "SIGKILL");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
