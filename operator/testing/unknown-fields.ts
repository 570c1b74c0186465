import { statusSchema } from "../src/api/v1alpha1/status-schema.ts";
import type { ClaimPolicy, ReplacementMode } from "../src/api/v1alpha1/types.ts";
import type { PlanSpec, WaitingReason } from "../src/plan/observation.ts";
import type { ConfigurationScenario, Scenario, SlotScenario } from "./scenario.ts";

type Fields<T> = Readonly<Record<keyof T, true>>;

const scenario: Fields<Scenario> = {
  now: true,
  generation: true,
  namespace: true,
  deleting: true,
  spec: true,
  status: true,
  slots: true,
  configuration: true,
  template: true,
  handovers: true,
  refused: true,
  budget: true,
  obstacles: true,
  drift: true,
};

const spec: Fields<PlanSpec> = {
  replicas: true,
  paused: true,
  whenScaled: true,
  whenDeleted: true,
  replacementMode: true,
  replaceAfterSeconds: true,
  catchUpDeadlineSeconds: true,
  drainsMayInterruptService: true,
  restores: true,
  recover: true,
};

const slot: Fields<SlotScenario> = {
  says: true,
  disconnected: true,
  configured: true,
  problems: true,
  kept: true,
  claim: true,
  deleted: true,
  local: true,
  missingClass: true,
  missingLabels: true,
  replica: true,
  ready: true,
  readinessObstacle: true,
  restores: true,
  hash: true,
  made: true,
  warning: true,
  detail: true,
  node: true,
  on: true,
};

const configuration: Fields<ConfigurationScenario> = {
  index: true,
  voters: true,
  outgoing: true,
  learners: true,
  leader: true,
  silentLeader: true,
  dead: true,
  behind: true,
  joint: true,
  committed: true,
  removed: true,
};

const template: Fields<NonNullable<Scenario["template"]>> = { wanted: true, current: true };

/** Finds misspelled fields in a scenario from YAML, which the compiler does not check. */
export function unknownFields(given: Scenario): string[] {
  const check = (path: string, part: object | null | undefined, known: object): string[] =>
    Object.keys(part ?? {})
      .filter((name) => !(name in known))
      .map((name) => `${path}${name}`);
  return [
    ...check("", given, scenario),
    ...check("spec.", given.spec, spec),
    ...check("status.", given.status, statusSchema.shape),
    ...check("configuration.", given.configuration, configuration),
    ...check("template.", given.template, template),
    ...(given.slots ?? []).flatMap((part, index) => check(`slots.${index}.`, part, slot)),
  ];
}

type Values<T extends string> = Readonly<Record<T, true>>;

const policies: Values<ClaimPolicy> = { Retain: true, Delete: true };
const modes: Values<ReplacementMode> = { Automatic: true, Manual: true };
const waiting: Values<WaitingReason> = {
  ImagePull: true,
  CrashLoop: true,
  Unschedulable: true,
  ConfigurationError: true,
  Starting: true,
};

const oneOf = (values: object): string => Object.keys(values).join("|");

/** Finds misspelled values, with which a case would test another state than its title says. */
export function unknownValues({ spec, slots, configuration }: Scenario): string[] {
  const check = (path: string, value: string | undefined, allowed: string): string[] =>
    value === undefined || new RegExp(`^(${allowed})$`).test(value)
      ? []
      : [`${path}: ${value} is not ${allowed}`];
  const { voters, outgoing, learners } = configuration ?? {};
  const members = [voters, outgoing, learners].flatMap((ids) => ids?.split(" ") ?? []).join("|");
  return [
    ...check("spec.whenScaled", spec?.whenScaled, oneOf(policies)),
    ...check("spec.whenDeleted", spec?.whenDeleted, oneOf(policies)),
    ...check("spec.replacementMode", spec?.replacementMode, oneOf(modes)),
    ...(["leader", "dead", "behind"] as const).flatMap((field) =>
      (configuration?.[field]?.split(" ") ?? []).flatMap((id) =>
        check(`configuration.${field}`, id, members),
      ),
    ),
    ...(slots ?? []).flatMap((slot, index) => [
      ...check(`slots.${index}.claim`, slot?.claim, "none|deleting|lost|unbound|new|restored|kept-\\d"),
      ...check(`slots.${index}.replica`, slot?.replica, `none|deleting|(deleting )?(${oneOf(waiting)})`),
      ...check(
        `slots.${index}.node`,
        slot?.node,
        "ok|gone|out-of-service( tolerated)?|unknown|unreachable \\d+",
      ),
    ]),
  ];
}
