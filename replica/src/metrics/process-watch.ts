import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { performance } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";
import type { ProcessReading } from "./reading.ts";

const intervalMs = 100;
/** Most observations after one block, in case the process was stopped for hours. */
const MISSED_TICKS_MAX = 100;
/** Without a limit, control groups of version 1 report about 2^63. */
const noLimitBytes = 2 ** 60;

/** What the system reports about this process. Only Linux has the values that may be undefined. */
export interface Resources {
  /** The total time in which the main thread could have run, but was throttled or found no free processor. */
  readonly cpuWaitMs: number | undefined;
  /** The limit of the control group or the memory of the machine, whichever is less. */
  readonly memoryBytes: number;
  readonly anonymousBytes: number | undefined;
}

/** Measures how long the event loop of this process is blocked, and reads its memory at each scrape. */
export class ProcessWatch {
  readonly #version: string;
  readonly #eventLoopDelay: { observe(seconds: number): void };
  readonly #limitFiles = memoryLimitFiles(textOf("/proc/self/cgroup") ?? "");
  #timer: NodeJS.Timeout | undefined;
  #dueMs = 0;

  constructor(version: string, eventLoopDelay: { observe(seconds: number): void }) {
    this.#version = version;
    this.#eventLoopDelay = eventLoopDelay;
  }

  start(): void {
    this.#dueMs = performance.now() + intervalMs;
    this.#timer = setInterval(() => this.#tick(), intervalMs);
    this.#timer.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** The files belong to the kernel, so reading them does not wait for a disk. */
  read(): Omit<ProcessReading, "certificates"> {
    return {
      version: this.#version,
      node: process.versions.node,
      loopActiveSeconds: performance.eventLoopUtilization().active / 1000,
      heapLimitBytes: getHeapStatistics().heap_size_limit,
      memoryLimitBytes: lowestLimit(this.#limitFiles),
      anonymousMemoryBytes: anonymousFrom(textOf("/proc/self/status")),
    };
  }

  resources(): Resources {
    const { memoryLimitBytes = Number.POSITIVE_INFINITY, anonymousMemoryBytes } = this.read();
    return {
      cpuWaitMs: cpuWaitFrom(textOf("/proc/self/schedstat")),
      memoryBytes: Math.min(memoryLimitBytes, totalmem()),
      anonymousBytes: anonymousMemoryBytes,
    };
  }

  #tick(): void {
    const nowMs = performance.now();
    let lateMs = Math.max(0, nowMs - this.#dueMs);
    // During a block only one tick runs. The missed ticks would have been late, too, so they are observed as well.
    for (let count = 0; count < MISSED_TICKS_MAX && lateMs >= 0; count++) {
      this.#eventLoopDelay.observe(lateMs / 1000);
      lateMs -= intervalMs;
    }
    this.#dueMs = nowMs + intervalMs;
  }
}

/**
 * The files of the control group and its parents, for version 2 and 1. In a container, the own group may be the root.
 * `groups` is the content of /proc/self/cgroup.
 */
export function memoryLimitFiles(groups: string): readonly string[] {
  const root = "/sys/fs/cgroup";
  const path = /^0::(.*)$/m.exec(groups)?.[1] ?? "";
  const versionOnePath = /^\d+:(?:[^:\n]+,)?memory(?:,[^:\n]+)?:(.*)$/m.exec(groups)?.[1] ?? "";
  return [
    ...withParents(path).map((group) => `${root}${group}/memory.max`),
    ...withParents(versionOnePath).map((group) => `${root}/memory${group}/memory.limit_in_bytes`),
  ];
}

function withParents(path: string): readonly string[] {
  const names = path.split("/");
  return names.map((_, up) => names.slice(0, names.length - up).join("/"));
}

function lowestLimit(files: readonly string[]): number | undefined {
  const limits = files.flatMap((file) => limitFrom(textOf(file)) ?? []);
  return limits.length === 0 ? undefined : Math.min(...limits);
}

export function limitFrom(text: string | undefined): number | undefined {
  const bytes = Number(text);
  return text === undefined || Number.isNaN(bytes) || bytes >= noLimitBytes ? undefined : bytes;
}

export function anonymousFrom(status: string | undefined): number | undefined {
  const kibibytes = /^RssAnon:\s+(\d+) kB$/m.exec(status ?? "")?.[1];
  return kibibytes === undefined ? undefined : Number(kibibytes) * 1024;
}

export function cpuWaitFrom(schedstat: string | undefined): number | undefined {
  const nanoseconds = schedstat?.split(" ")[1];
  return nanoseconds === undefined ? undefined : Number(nanoseconds) / 1e6;
}

function textOf(file: string): string | undefined {
  try {
    return readFileSync(file, "utf8");
  } catch {
    // The file does not exist on this system.
    return undefined;
  }
}
