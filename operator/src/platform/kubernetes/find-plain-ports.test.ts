import { expect, it } from "vitest";
import { findPlainPorts } from "./find-plain-ports.ts";
import { storeFrom } from "./store.ts";

const env = [{ name: "RSTORE_CLIENT_TLS", value: "required" }];

it.each([
  ["an image of 0.1.0 that should have TLS", {}, env, 2, ["ImageWithoutTls"]],
  ["an image of 0.1.0 that was not given the settings", { clients: "Required" }, [], 2, ["ImageWithoutTls"]],
  ["an image with TLS", { members: "Required" }, env, 3, []],
  ["an image of 0.1.0 in a store without TLS", {}, [], 2, []],
  ["a port for members that is open without being asked for", {}, [], 3, ["FullStrength"]],
  ["one that shall be open", { members: "Disabled" }, [], 3, []],
] as const)("reports %s", (_, tls, variables, clusterVersionSupported, reasons) => {
  const store = storeFrom({ metadata: { name: "demo" }, spec: { tls } } as never);
  const pod = {
    metadata: { name: "demo-0" },
    spec: { containers: [{ name: "replica", env: [...variables] }] },
  };
  const status = { clusterVersionSupported };
  const found = findPlainPorts(
    store,
    { pods: new Map([[0, pod]]), statefulSet: undefined },
    new Map([[0, { status }]]),
  );
  expect(found.map(({ reason }) => reason)).toEqual(reasons);
});

it.each([
  ["example.org/store:0.1.3", "Required", ["ImageWithoutTls"]],
  ["example.org/store:0.1.3", "Disabled", []],
  ["example.org/store:1.0.3", "Required", []],
] as const)("reports TLS that is left out for the tag of %s, with clients: %s", (image, clients, reasons) => {
  const tls = { members: "Disabled", clients };
  const store = storeFrom({ metadata: { name: "demo" }, spec: { image, tls } } as never);
  const pod = { metadata: { name: "demo-0" }, spec: { containers: [{ name: "replica", image }] } };
  const status = { clusterVersionSupported: 3 };
  const found = findPlainPorts(
    store,
    { pods: new Map([[0, pod]]), statefulSet: undefined },
    new Map([[0, { status }]]),
  );
  expect(found.map(({ reason }) => reason)).toEqual(reasons);
});

it.each([
  ["rstore-replica:0.2.0", 2, "wait until all pods run rstore-replica:0.2.0"],
  ["rstore-replica:0.2.0", undefined, "wait until all pods run rstore-replica:0.2.0"],
  ["rstore-replica:0.1.1", 2, "choose a newer version"],
  ["rstore-replica:0.1.0", undefined, "choose a newer version"],
] as const)(
  "advises on a pod of 0.1.0 if the template has %s and the replica reports %s: %s",
  (image, supported, advice) => {
    const store = storeFrom({ metadata: { name: "demo" }, spec: { tls: { clients: "Required" } } } as never);
    const podWith = (image: string) => ({ spec: { containers: [{ name: "replica", image }] } });
    const pods = new Map([[0, { metadata: { name: "demo-0" }, ...podWith("rstore-replica:0.1.0") }]]);
    const statefulSet = { spec: { selector: {}, template: podWith(image) } };
    const status = supported && { clusterVersionSupported: supported };
    const [found] = findPlainPorts(store, { pods, statefulSet }, new Map([[0, { status }]]));
    expect(found?.message).toContain(advice);
  },
);
