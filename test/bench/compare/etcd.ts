import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "@rstore/proto/testing/ports";
import { eventually } from "../../cluster/eventually.ts";
import { removeScratch, scratchDirectory } from "../../cluster/reaper.ts";
import type { Workload } from "../throughput.ts";
import type { Contender, KeyAndValue } from "./contender.ts";
import type { GrpcCall } from "./grpc-call.ts";

/** Field numbers in etcd's public `rpc.proto`. */
const putFields = { key: 1, value: 2 } as const;
const rangeFields = { key: 1, serializable: 7 } as const;

interface Member {
  readonly name: string;
  readonly clientUrl: string;
  readonly flags: readonly string[];
  process: ChildProcess | undefined;
}

/** An etcd cluster on the loopback interface with default settings, apart from `flags`. */
export class EtcdCluster implements Contender {
  readonly #members: readonly Member[];
  readonly #directory: string;
  readonly #program: string;
  readonly #record: KeyAndValue;

  private constructor(parts: {
    members: readonly Member[];
    directory: string;
    program: string;
    record: KeyAndValue;
  }) {
    this.#members = parts.members;
    this.#directory = parts.directory;
    this.#program = parts.program;
    this.#record = parts.record;
  }

  static async boot(
    program: string,
    count: number,
    record: KeyAndValue,
    flags: readonly string[] = [],
  ): Promise<EtcdCluster> {
    const directory = scratchDirectory("etcd");
    const members: { name: string; clientUrl: string; peerUrl: string }[] = [];
    for (let at = 0; at < count; at++) {
      const [clientUrl, peerUrl] = [await freeUrl(), await freeUrl()];
      members.push({ name: `e${at + 1}`, clientUrl, peerUrl });
    }
    const initialCluster = members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(",");
    const cluster = new EtcdCluster({
      members: members.map(({ name, clientUrl, peerUrl }) => ({
        name,
        clientUrl,
        process: undefined,
        flags: [
          `--name=${name}`,
          `--data-dir=${join(directory, name)}`,
          `--listen-client-urls=${clientUrl}`,
          `--advertise-client-urls=${clientUrl}`,
          `--listen-peer-urls=${peerUrl}`,
          `--initial-advertise-peer-urls=${peerUrl}`,
          `--initial-cluster=${initialCluster}`,
          "--log-level=error",
          ...flags,
        ],
      })),
      directory,
      program,
      record,
    });
    for (const member of cluster.#members) cluster.#start(member);
    await cluster.leaderUrl();
    return cluster;
  }

  #start(member: Member): void {
    const log = openSync(join(this.#directory, `${member.name}.log`), "a");
    member.process = spawn(this.#program, member.flags, { stdio: ["ignore", log, log] });
    member.process.on("error", (error) => {
      throw new Error(`can't run ${this.#program}: ${error.message}`);
    });
  }

  get pids(): number[] {
    return this.#members.flatMap(({ process }) => process?.pid ?? []);
  }

  get urls(): string[] {
    return this.#members.map(({ clientUrl }) => clientUrl);
  }

  async leaderUrl(): Promise<string> {
    return (await this.#leader()).clientUrl;
  }

  #leader(): Promise<Member> {
    return eventually("etcd has a leader", async () => {
      for (const member of this.#members) {
        if (member.process === undefined) continue;
        const answer = await fetch(`${member.clientUrl}/v3/maintenance/status`, {
          method: "POST",
          body: "{}",
        });
        const { leader, header } = (await answer.json()) as {
          leader?: string;
          header: { member_id: string };
        };
        if (leader === header.member_id) return member;
      }
      return undefined;
    });
  }

  callFor(workload: Workload): GrpcCall {
    const { key, value } = this.#record;
    if (workload === "put") {
      const message = [...bytesField(putFields.key, key), ...bytesField(putFields.value, value)];
      return { path: "/etcdserverpb.KV/Put", message: Uint8Array.from(message) };
    }
    const serializable = workload === "serializable-get" ? [rangeFields.serializable << 3, 1] : [];
    const message = [...bytesField(rangeFields.key, key), ...serializable];
    return { path: "/etcdserverpb.KV/Range", message: Uint8Array.from(message) };
  }

  async killLeader(): Promise<{ others: string[]; restart: () => Promise<void> }> {
    const leader = await this.#leader();
    const others = this.#members.filter((member) => member !== leader).map(({ clientUrl }) => clientUrl);
    await end(leader);
    const restart = async (): Promise<void> => {
      this.#start(leader);
      await eventually("the killed member is healthy", async () => {
        return (await fetch(`${leader.clientUrl}/health`)).ok;
      });
    };
    return { others, restart };
  }

  async dispose(): Promise<void> {
    await Promise.all(this.#members.map(end));
    removeScratch(this.#directory);
  }
}

async function end(member: Member): Promise<void> {
  const { process } = member;
  member.process = undefined;
  if (process === undefined) return;
  const exit = once(process, "exit");
  process.kill("SIGKILL");
  await exit;
}

async function freeUrl(): Promise<string> {
  return `http://127.0.0.1:${await freePort()}`;
}

/** A length-delimited field of Protobuf. */
function bytesField(field: number, bytes: Uint8Array): number[] {
  const length: number[] = [];
  let rest = bytes.length;
  for (; rest > 0x7f; rest >>>= 7) length.push((rest & 0x7f) | 0x80);
  return [(field << 3) | 2, ...length, rest, ...bytes];
}
