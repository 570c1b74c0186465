import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createClient, type Transport } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { Auth, KV, Lease } from "@rstore/proto/etcd/rpc";
import { freePort } from "@rstore/proto/testing/ports";
import { eventually } from "../cluster/eventually.ts";
import { removeScratch, scratchDirectory } from "../cluster/reaper.ts";

const all = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
const pageKeys = 200n;

/** The etcd API of a server, which may be a real etcd or rstore. */
export class EtcdApi {
  readonly url: string;
  readonly #transport: Transport;

  constructor(url: string, tls: object = {}) {
    this.url = url;
    this.#transport = createGrpcTransport({ baseUrl: url, nodeOptions: tls });
  }

  get kv() {
    return createClient(KV, this.#transport);
  }

  get lease() {
    return createClient(Lease, this.#transport);
  }

  get auth() {
    return createClient(Auth, this.#transport);
  }

  put(key: string | Buffer, value: string | Buffer = "", lease = 0n) {
    return this.kv.put({ key: Buffer.from(key), value: Buffer.from(value), lease });
  }

  async revision(): Promise<bigint> {
    return (await this.kv.range({ key: Buffer.of(0) })).header!.revision;
  }

  /** Every key with its value and lease, as text. */
  async contents(): Promise<string[]> {
    const lines: string[] = [];
    for (let { key } = all; ;) {
      const { kvs, more } = await this.kv.range({ ...all, key, limit: pageKeys });
      for (const kv of kvs) {
        const [name, value] = [kv.key, kv.value].map((bytes) => Buffer.from(bytes).toString("latin1"));
        lines.push(`${name} = ${value} ${kv.lease}`);
      }
      const last = kvs.at(-1);
      if (!more || last === undefined) return lines;
      key = Buffer.concat([last.key, Buffer.of(0)]);
    }
  }
}

/** A real etcd of one member on the loopback. */
export class EtcdServer {
  readonly url: string;
  readonly #directory: string;
  readonly #process: ChildProcess;

  private constructor(url: string, directory: string, process: ChildProcess) {
    this.url = url;
    this.#directory = directory;
    this.#process = process;
  }

  static async start(program: string, scheme = "http", flags: readonly string[] = []): Promise<EtcdServer> {
    const directory = scratchDirectory("etcd");
    const [clientUrl, peerUrl] = [
      `${scheme}://127.0.0.1:${await freePort()}`,
      `http://127.0.0.1:${await freePort()}`,
    ];
    const logPath = join(directory, "log");
    const log = openSync(logPath, "a");
    const all = [
      `--data-dir=${join(directory, "data")}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
      "--unsafe-no-fsync",
      ...flags,
    ];
    const process = spawn(program, all, { stdio: ["ignore", log, log] });
    await eventually("etcd serves clients", () => {
      if (process.exitCode !== null) throw new Error(readFileSync(logPath, "utf8"));
      return readFileSync(logPath, "utf8").includes("ready to serve client requests");
    });
    return new EtcdServer(clientUrl, directory, process);
  }

  async stop(): Promise<void> {
    const exit = once(this.#process, "exit");
    this.#process.kill("SIGKILL");
    await exit;
    removeScratch(this.#directory);
  }
}
