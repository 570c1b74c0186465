import type { ChildProcess } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { get } from "node:http";
import { get as getSecurely } from "node:https";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { V1Container, V1Pod } from "@rstore/operator/internal/kube/objects";
import { runCommandLine, spawnLogged } from "./command-line.ts";

export interface ReplicaPodOptions {
  readonly pod: V1Pod;
  readonly ip: string;
  /** Replaces the pod's volume. */
  readonly dataFolder: string;
  /** The replica as one JavaScript file. */
  readonly program: string;
  /** Keeps V8's compiled code, for faster starts. */
  readonly cacheFolder: string;
  /** File with the names and addresses of pods. */
  readonly names: string;
  /** Replaces the volume with backups. */
  readonly backups: string;
  readonly logFile: string;
  /** Folders of the Secrets that the pod mounts, by mount path. */
  readonly secrets: ReadonlyMap<string, string>;
}

const hook = fileURLToPath(new URL("./pod-names.ts", import.meta.url));
const restartMinMs = 300;
const restartMaxMs = 5000;
/** A ready pod is probed at the shortest period that Kubernetes allows, and other pods in each round. */
const probePeriodMs = 1000;

/** A pod's container: a real replica that is restarted when it ends, like by a kubelet. */
export class ReplicaPod {
  readonly ip: string;
  readonly #options: ReplicaPodOptions;
  /** As last seen. Each container gets its annotations when it starts. */
  #pod: V1Pod;
  #child: ChildProcess | undefined;
  #exitCode: number | undefined;
  #restarts = 0;
  /** The first container has ended with success, if there is one. */
  #isInitialized: boolean;
  /** The last output of the first container. */
  #said = "";
  /** The ports are open. */
  #started = false;
  #readyUntilMs = 0;
  #startAtMs = 0;
  #ending = false;

  constructor(options: ReplicaPodOptions) {
    this.#options = options;
    this.#pod = options.pod;
    this.ip = options.ip;
    this.#isInitialized = options.pod.spec?.initContainers === undefined;
  }

  get uid(): string {
    return this.#options.pod.metadata?.uid ?? "";
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Starts the process if it is due. */
  keep(pod: V1Pod, nowMs: number): void {
    this.#pod = pod;
    if (this.#child !== undefined || this.#ending || nowMs < this.#startAtMs) return;
    const { dataFolder } = this.#options;
    mkdirSync(dataFolder, { recursive: true });
    const child = this.#isInitialized ? this.#spawnReplica() : this.#spawnInitializer();
    child.once("exit", (code, signal) => {
      this.#child = undefined;
      if (!this.#isInitialized && code === 0) {
        this.#isInitialized = true;
        return;
      }
      this.#started = false;
      this.#readyUntilMs = 0;
      this.#exitCode = code ?? (signal === null ? 0 : 137);
      this.#startAtMs = performance.now() + Math.min(restartMaxMs, restartMinMs * 2 ** this.#restarts);
      this.#restarts += 1;
    });
    this.#child = child;
  }

  #spawnInitializer(): ChildProcess {
    const [container] = this.#options.pod.spec!.initContainers!;
    const child = runCommandLine(container!, { ...this.#options, env: this.#environment(container!) });
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.#said = text;
    });
    return child;
  }

  #spawnReplica(): ChildProcess {
    const { pod, program, cacheFolder, logFile } = this.#options;
    const own = this.#environment(pod.spec!.containers[0]!);
    const env = { UV_THREADPOOL_SIZE: "8", NODE_COMPILE_CACHE: cacheFolder, ...own };
    return spawnLogged([process.execPath, "--import", hook, program], { env, logFile });
  }

  /** Status and conditions of the container, as a kubelet writes them. */
  async status(): Promise<object> {
    const isRunning = this.#child !== undefined;
    this.#started ||= isRunning && (await this.#answers("/livez"));
    const ready = this.#started && (await this.#isReady());
    const exitCode = this.#exitCode ?? 0;
    const terminated = this.#isInitialized ? { exitCode } : { exitCode, message: this.#said };
    const state = isRunning ? { running: {} } : { waiting: { reason: "CrashLoopBackOff" } };
    const container = {
      name: this.#isInitialized ? "replica" : "restore",
      image: this.#options.pod.spec?.containers[0]?.image ?? "",
      imageID: "",
      ready,
      started: this.#started,
      restartCount: this.#restarts,
      state,
      ...(this.#exitCode === undefined ? {} : { lastState: { terminated } }),
    };
    const condition = (type: string, holds: boolean) => ({ type, status: holds ? "True" : "False" });
    return {
      phase: "Running",
      podIP: this.ip,
      podIPs: [{ ip: this.ip }],
      ...(this.#isInitialized
        ? { containerStatuses: [container], initContainerStatuses: null }
        : { initContainerStatuses: [container] }),
      conditions: [
        condition("PodScheduled", true),
        condition("Initialized", true),
        condition("ContainersReady", ready),
        condition("Ready", ready),
      ],
    };
  }

  /** Kills the process like a power failure. When the node is back, the pod starts again with its first container. */
  crash(): void {
    this.#isInitialized = this.#pod.spec?.initContainers === undefined;
    this.#child?.kill("SIGKILL");
  }

  /** Like a restart of a machine whose local disk does not keep its files. */
  crashAndEmptyVolume(): void {
    this.crash();
    rmSync(this.#options.dataFolder, { recursive: true, maxRetries: 3 });
  }

  /** Stops the process. Returns whether it has ended. */
  end(signal: NodeJS.Signals): boolean {
    this.#ending = true;
    this.#child?.kill(signal);
    return this.#child === undefined;
  }

  async #isReady(): Promise<boolean> {
    const nowMs = performance.now();
    if (nowMs >= this.#readyUntilMs && (await this.#answers("/readyz")))
      this.#readyUntilMs = nowMs + probePeriodMs;
    return nowMs < this.#readyUntilMs;
  }

  #answers(path: string): Promise<boolean> {
    return new Promise((resolve) => {
      const { scheme } = this.#options.pod.spec?.containers[0]?.livenessProbe?.httpGet ?? {};
      const [ask, protocol] = scheme === "HTTPS" ? [getSecurely, "https"] : [get, "http"];
      const options = { timeout: 2000, rejectUnauthorized: false };
      const call = ask(`${protocol}://${this.ip}:4201${path}`, options, (answer) => {
        answer.resume();
        resolve(answer.statusCode === 200);
      });
      call.on("timeout", () => call.destroy());
      call.on("error", () => resolve(false));
    });
  }

  /** Environment of the container, with the pod's address and folder. */
  #environment({ env = [] }: V1Container): Record<string, string> {
    const { ip, dataFolder, names, secrets } = this.#options;
    const values: Record<string, string> = {};
    for (const { name, value, valueFrom } of env) {
      const text = value ?? fieldOf(this.#pod, valueFrom?.fieldRef?.fieldPath);
      values[name] = (text ?? "").replace(/\$\((\w+)\)/g, (whole, other: string) => values[other] ?? whole);
    }
    for (const [name, value] of Object.entries(values)) {
      const [mount, folder] = [...secrets].find(([path]) => value.startsWith(`${path}/`)) ?? ["", ""];
      values[name] = value.replace(/^0\.0\.0\.0:/, `${ip}:`).replace(mount, folder);
    }
    return { ...values, RSTORE_DATA_DIR: join(dataFolder, "data"), RSTORE_TEST_POD_NAMES: names };
  }
}

/** The fields of the downward API that the operator uses. */
function fieldOf({ metadata }: V1Pod, path = ""): string | undefined {
  if (path === "metadata.name") return metadata?.name;
  return metadata?.annotations?.[path.match(/^metadata\.annotations\['(.+)'\]$/)?.[1] ?? ""];
}
