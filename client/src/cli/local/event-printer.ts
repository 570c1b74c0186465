import {
  droppedOrigins,
  isSettled,
  type LocalStoreEvents,
  type Plan,
  type PlanInput,
  type Ports,
  type SlotAddress,
  type Step,
  type StoredResource,
  slotAddress,
  slotAddresses,
  storeFilePath,
} from "@rstore/operator/local";
import { plural } from "../plural.ts";
import type { LocalOutput } from "./local-output.ts";

/** Steps that are printed. The others are internal notes of the plan, or follow from findings that are printed. */
const printedSteps: ReadonlySet<Step["kind"]> = new Set([
  "stopSlots",
  "restartSlot",
  "deleteClaim",
  "bootstrap",
  "changeMembership",
  "transferLeadership",
  "resetMember",
]);

/** Whether the reason of the step refers to the replica as "it". */
function isAboutSlot(kind: Step["kind"]): boolean {
  return kind === "restartSlot" || kind === "resetMember" || kind === "deleteClaim";
}

/** Findings that the operator can't repair. Their messages say what the user can do. */
const alertReasons: ReadonlySet<string> = new Set([
  "MajorityLost",
  "BootstrapMemberLost",
  "TwoClusters",
  "DiskCopied",
  "LeaderOutdated",
]);

/** The line that follows the message of a log record `peer.lost`. */
const peerLost = '    msgId: "peer.lost"';

/** Prints what happens to the cluster, each event once. */
export class EventPrinter implements LocalStoreEvents {
  readonly #output: LocalOutput;
  readonly #ports: Ports;
  readonly #folder: string;
  #printed: ReadonlySet<string> = new Set();
  #steps: ReadonlySet<string> = new Set();
  #stepsOfTurn = new Set<string>();
  #failure = "";
  #leader = "";
  #isReady = false;
  #wasSettled = false;
  #isEnding = false;
  /** Slots whose current log record is not printed. */
  readonly #muted = new Set<number>();
  /** By slot, the message of a warning whose next line decides whether it is printed. */
  readonly #held = new Map<number, string>();

  constructor(output: LocalOutput, ports: Ports, folder: string) {
    this.#output = output;
    this.#ports = ports;
    this.#folder = folder;
  }

  printAddresses({ spec }: StoredResource, unused: readonly string[]): void {
    this.#output.printAddresses(slotAddresses(spec.replicas, this.#ports, this.#folder), this.#folder);
    this.#printUnused(spec, unused);
  }

  /** Errors after this call are not printed, because they result from the stopping replicas. */
  end(): void {
    this.#isEnding = true;
  }

  readonly onReplicaLine = (address: SlotAddress, line: string): void => {
    const { slot } = address;
    const held = this.#held.get(slot);
    this.#held.delete(slot);
    if (held !== undefined && line === peerLost) this.#muted.add(slot);
    else if (held !== undefined) this.#output.printReplicaLine(address, held);
    // The fields of a record follow on indented lines.
    if (!line.startsWith(" ")) this.#muted.delete(slot);
    if (this.#muted.has(slot)) return;
    if (this.#isEnding && /^\S+ WARN: /.test(line)) this.#held.set(slot, line);
    else this.#output.printReplicaLine(address, line);
  };

  readonly onReplicaNote = ({ name }: SlotAddress, text: string): void => {
    if (!this.#isEnding) this.#output.print(`${name} ${text}`);
  };

  /** A step that is repeated in the next turn is printed once. */
  readonly onStep = (step: Step): void => {
    if (!printedSteps.has(step.kind)) return;
    const { reason } = step;
    const isPrinted = this.#steps.has(reason) || this.#stepsOfTurn.has(reason) || this.#printed.has(reason);
    if (!isPrinted)
      this.#output.print("slot" in step && isAboutSlot(step.kind) ? `r${step.slot}: ${reason}` : reason);
    this.#stepsOfTurn.add(reason);
  };

  readonly onFailure = (why: string): void => {
    if (why !== this.#failure && !this.#isEnding) this.#output.print(`will try again: ${why}`);
    this.#failure = why;
  };

  readonly onSpecRefused = (problems: readonly string[]): void => {
    this.#output.printAlert(
      `${storeFilePath(this.#folder)} is invalid, so the previous settings stay in force: ${problems.join("; ")}`,
    );
  };

  readonly onSpecChanged = ({ metadata, spec }: StoredResource, unused: readonly string[]): void => {
    this.#output.print(
      `store.yaml was edited (generation ${metadata.generation}): ${spec.replicas} ${plural(spec.replicas, "replica")}`,
    );
    this.#wasSettled = false;
    this.#printUnused(spec, unused);
  };

  readonly onTurn = (resource: StoredResource, { findings, steps }: Plan, input: PlanInput): void => {
    this.#steps = this.#stepsOfTurn;
    this.#stepsOfTurn = new Set();
    if (steps.length === 0) this.#failure = "";
    this.#printLeader(input);
    const present = new Set<string>();
    for (const { level, reason, message } of findings) {
      present.add(message);
      if (this.#printed.has(message) || this.#steps.has(message)) continue;
      if (alertReasons.has(reason)) this.#output.printAlert(message);
      // After every start it takes a moment until there is a leader.
      else if (reason === "NotObserved" && !this.#isReady) {
        this.#output.print("waiting until a majority of the replicas answers");
      } else if (level === "trouble") this.#output.print(`${reason}: ${message}`);
      else this.#output.print(message);
    }
    this.#printed = present;
    this.#printSettled(resource);
  };

  #printLeader({ configuration }: PlanInput): void {
    const leader = configuration?.members.find(({ id }) => id === configuration.leader);
    const known = `${leader?.id}/${configuration?.term}`;
    if (leader === undefined || known === this.#leader) return;
    this.#leader = known;
    this.#output.print(`${leader.name} leads in term ${configuration!.term}`);
  }

  #printSettled(resource: StoredResource): void {
    const { replicas } = resource.spec;
    const settled = isSettled(resource);
    if (settled && !this.#isReady) {
      this.#isReady = true;
      this.#output.printReady(slotAddress(0, this.#ports, this.#folder), replicas, this.#folder);
    } else if (settled && !this.#wasSettled) {
      this.#output.print(
        `the change is complete: ${replicas} ${plural(replicas, "member")}, all alive and caught up`,
      );
    }
    this.#wasSettled = settled;
  }

  #printUnused({ allowedOrigins }: StoredResource["spec"], unused: readonly string[]): void {
    for (const origin of droppedOrigins(allowedOrigins)) {
      this.#output.printAlert(
        `the allowed origin ${origin} matches no page, because its host or port is invalid: list each origin in full`,
      );
    }
    if (unused.length > 0) this.#output.print(`ignored on one machine: ${unused.join(", ")}`);
  }
}
