import { expect, it } from "vitest";
import type { V1Pod } from "../../kube/objects.ts";
import { nextMemberTls } from "./member-tls.ts";
import type { StoreObjects } from "./read-store-objects.ts";
import { type TlsMode, tlsVariables } from "./tls-mode.ts";

const specOf = (mode: TlsMode) => ({
  containers: [{ name: "replica", env: mode === "off" ? [] : [{ name: tlsVariables.members, value: mode }] }],
});

interface World {
  /** Absent: the spec does not say it. */
  readonly wants?: "Disabled" | "Required";
  /** That the spec names. */
  readonly image?: string;
  /** Of the StatefulSet; absent: there is none. */
  readonly template?: TlsMode;
  readonly pods?: readonly TlsMode[];
  /** Slots whose peer port speaks TLS. */
  readonly secure?: readonly number[];
}

function next({ wants, image, template, pods = [], secure = [] }: World): TlsMode {
  const statefulSet = template && { spec: { replicas: 3, template: { spec: specOf(template) } } };
  const running = pods.map((mode, slot): [number, V1Pod] => [
    slot,
    { metadata: { uid: `pod-${slot}` }, spec: specOf(mode) },
  ]);
  return nextMemberTls(
    { spec: { image, tls: { members: wants } } } as Parameters<typeof nextMemberTls>[0],
    { statefulSet, pods: new Map(running) } as Pick<StoreObjects, "statefulSet" | "pods">,
    image ?? "rstore-replica:0.2.0",
    new Set(secure.map((slot) => `pod-${slot}`)),
  );
}

it.each<[string, World, TlsMode]>([
  ["a new store requires it at once", { wants: "Required" }, "required"],
  [
    "a plain store first gets certificates",
    { wants: "Required", template: "off", pods: ["off", "off", "off"] },
    "optional",
  ],
  [
    "while a pod has none, TLS stays optional",
    { wants: "Required", template: "optional", pods: ["off", "optional", "optional"], secure: [1, 2] },
    "optional",
  ],
  [
    "an image without TLS keeps it optional",
    { wants: "Required", template: "optional", pods: ["optional", "optional", "optional"], secure: [1, 2] },
    "optional",
  ],
  [
    "a missing pod keeps it optional",
    { wants: "Required", template: "optional", pods: ["optional", "optional"], secure: [0, 1] },
    "optional",
  ],
  [
    "when all pods speak it, it is required",
    {
      wants: "Required",
      template: "optional",
      pods: ["optional", "optional", "optional"],
      secure: [0, 1, 2],
    },
    "required",
  ],
  [
    "it stays required when pods are silent, and after a restart of the operator",
    { wants: "Required", template: "required", pods: ["optional", "required", "optional"] },
    "required",
  ],
  [
    "on the way back it is optional while a pod requires it",
    { wants: "Disabled", template: "required", pods: ["required", "required", "required"] },
    "optional",
  ],
  [
    "and then off",
    { wants: "Disabled", template: "optional", pods: ["optional", "optional", "optional"] },
    "off",
  ],
  [
    "a plain store stays as it is",
    { wants: "Disabled", template: "off", pods: ["off", "off", "off"] },
    "off",
  ],
  ["a new store requires it without being asked", {}, "required"],
  ["a new store whose image may be too old does not", { image: "registry.example/mine:stable" }, "off"],
  ["nor does one of 0.1.0, even if it is asked", { wants: "Required", image: "rstore-replica:0.1.0" }, "off"],
  ["a store that began without it stays so", { template: "off", pods: ["off", "off", "off"] }, "off"],
  [
    "a store that began with it stays so, whatever image it gets",
    { template: "required", pods: ["required", "required"], image: "registry.example/mine:stable" },
    "required",
  ],
  [
    "plain pods without their StatefulSet get it as optional first",
    { wants: "Required", pods: ["off"] },
    "optional",
  ],
  ["pods without their StatefulSet keep requiring it", { pods: ["required"] }, "required"],
  [
    "a plain store without pods gets it as optional first",
    { wants: "Required", template: "off" },
    "optional",
  ],
  ["pods without their StatefulSet decide as well", { pods: ["off", "off", "off"] }, "off"],
  [
    "a change that nobody asks for any more is finished",
    { template: "optional", pods: ["optional"] },
    "optional",
  ],
])("%s", (_, world, expected) => {
  expect(next(world)).toBe(expected);
});
