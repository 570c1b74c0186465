import { fileURLToPath } from "node:url";
import type { Cluster } from "../cluster/cluster.ts";
import { eventually } from "../cluster/eventually.ts";
import { Program } from "../etcd/clients/run-program.ts";

const main = fileURLToPath(new URL("../../examples/sharded/main.ts", import.meta.url));

interface Status {
  readonly stores: Readonly<Record<string, number>>;
  readonly toMove: number;
}

/** A gateway of examples/sharded. */
export class ShardedGateway {
  readonly url: string;
  readonly #program: Program;

  private constructor(url: string, program: Program) {
    this.url = url;
    this.#program = program;
  }

  static async start(map: Cluster, atEnd: (kill: () => void) => void): Promise<ShardedGateway> {
    // If the test run is killed, the reaper finds the process by the folder in its title.
    const title = `--title=${map.directory}/sharded`;
    const command = [process.execPath, title, main, "--map", map.replica(0).clientUrl, "--port", "0"];
    const program = new Program(command, atEnd);
    await program.printed(/The gateway is at http/);
    return new ShardedGateway(/The gateway is at (\S+)/.exec(program.output)![1]!, program);
  }

  /** Waits until these stores have all shards. */
  async settled(stores: readonly string[]): Promise<void> {
    await eventually("all shards are where they belong", async () => {
      const status = await this.status();
      const used = Object.keys(status.stores).filter((store) => status.stores[store]! > 0);
      if (status.toMove === 0 && used.sort().join() === [...stores].sort().join()) return true;
      throw new Error(JSON.stringify(status));
    });
  }

  async status(): Promise<Status> {
    return (await (await fetch(`${this.url}/status`)).json()) as Status;
  }

  signal(signal: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
    this.#program.signal(signal);
  }

  /** Resolves to the exit code after SIGTERM. */
  async stop(): Promise<number | null> {
    this.#program.signal("SIGTERM");
    return this.#program.end();
  }
}
