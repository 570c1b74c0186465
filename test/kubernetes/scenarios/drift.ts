import type { KubernetesObject, V1StatefulSet } from "@rstore/operator/internal/kube/objects";
import { expect } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { scrape } from "../../metrics/exposition.ts";
import type { Resource } from "../admin-api.ts";
import { isOfStatus } from "../api-proxy.ts";
import type { OperatorProcess } from "../operator-process.ts";
import { Site, settleMs } from "../site.ts";
import type { World } from "../world.ts";

interface Owned {
  readonly resource: Resource;
  readonly name: string;
  /** A merge patch by another client. */
  readonly edit: object;
}

const owned: readonly Owned[] = [
  { resource: "statefulsets", name: "demo", edit: { spec: { replicas: 4, minReadySeconds: 7 } } },
  {
    resource: "services",
    name: "demo",
    edit: { spec: { selector: { "app.kubernetes.io/instance": "other" } } },
  },
  { resource: "services", name: "demo-peers", edit: { spec: { publishNotReadyAddresses: false } } },
  { resource: "serviceaccounts", name: "demo", edit: { automountServiceAccountToken: true } },
  { resource: "poddisruptionbudgets", name: "demo", edit: { spec: { minAvailable: 0 } } },
  {
    resource: "poddisruptionbudgets",
    name: "demo",
    edit: { spec: { unhealthyPodEvictionPolicy: "AlwaysAllow" } },
  },
  { resource: "networkpolicies", name: "demo", edit: { spec: { ingress: [] } } },
];

type Body = Record<string, unknown>;

/** Objects are corrected when somebody edits or deletes them. Fields that others add are kept. */
export function putsDriftRight(world: World): Promise<void> {
  return Site.use(world, "drift", {}, async (site) => {
    const operator = await site.startOperator();
    await site.apply({ replicas: 3 });
    await site.settled(3);
    await site.write("before");
    await expectRest(site, operator);
    const { namespace } = site;
    const read = ({ resource, name }: Owned) =>
      world.admin.read<KubernetesObject & Body>(resource, { namespace, name });
    for (const object of owned) {
      const before = contentOf(await read(object));
      const { resource, name } = object;
      const metadata = {
        labels: { "someone.example/team": "blue" },
        annotations: { "someone.example/note": "x" },
      };
      // A restore of the namespace from a backup removes the owner, too.
      const patch = { ...object.edit, metadata: { ...metadata, ownerReferences: null } };
      await world.admin.patch(resource, { namespace, name }, patch);
      await eventually(
        `${resource}/${name} to be as before it was edited`,
        async () => {
          expect(contentOf(await read(object))).toEqual(withOthers(object, before));
          return true;
        },
        { timeoutMs: settleMs, intervalMs: 100 },
      );
      expect((await read(object))?.metadata).toMatchObject(metadata);
      const { uid } = (await read(object))?.metadata ?? {};
      // Keeps the pods, whose loss is another test.
      const options = resource === "statefulsets" ? { propagationPolicy: "Orphan" } : {};
      await world.admin.remove(resource, { namespace, name }, options);
      await eventually(
        `${resource}/${name} to be made again`,
        async () => {
          const now = await read(object);
          expect(contentOf(now)).toEqual(before);
          return now?.metadata?.uid !== uid;
        },
        { timeoutMs: settleMs, intervalMs: 100 },
      );
    }
    await expectUndoUndone(world, namespace);
    await site.expectWhole(3);
    await site.apply({ replicas: 3, networkPolicy: { enabled: false } });
    await eventually(
      "the NetworkPolicy that is not wanted any more to be gone",
      async () => (await world.admin.read("networkpolicies", { namespace, name: site.store })) === undefined,
      { timeoutMs: settleMs, intervalMs: 100 },
    );
  });
}

/** `kubectl rollout undo` puts an earlier template in place, which may have fields that the spec no longer asks for. */
async function expectUndoUndone({ admin }: World, namespace: string): Promise<void> {
  const place = { namespace, name: "demo" };
  const read = async () => (await admin.read<V1StatefulSet>("statefulsets", place))?.spec?.template;
  const before = await read();
  const metadata = {
    labels: { "rstore.dev/template-hash": "earlier" },
    annotations: { "rstore.dev/template-meaning": "earlier" },
  };
  await admin.patch("statefulsets", place, {
    spec: { template: { metadata, spec: { nodeSelector: { disk: "ssd" } } } },
  });
  await eventually(
    "the template to be as before the undo",
    async () => {
      expect(await read()).toEqual(before);
      return true;
    },
    { timeoutMs: settleMs, intervalMs: 100 },
  );
}

/** An idle store costs no calls to the API server but a rare write of status. */
async function expectRest(site: Site, { listen }: OperatorProcess): Promise<void> {
  const calls: string[] = [];
  site.audit.interference = {
    before({ method, path, isWatch }) {
      if (!isWatch && !isOfStatus(path)) calls.push(`${method} ${path}`);
      return "pass";
    },
  };
  const countLooks = async (): Promise<number> =>
    (await scrape(`http://${listen}`)).value("rstore_operator_reconciles_total", { result: "ok" }) ?? 0;
  let from = await countLooks();
  await eventually(
    "three looks in a row without a call",
    async () => {
      const looks = await countLooks();
      // The first reconciles may still correct objects.
      if (calls.splice(0).length > 0) from = looks;
      return looks >= from + 3;
    },
    { timeoutMs: settleMs, intervalMs: 500 },
  );
  site.audit.interference = {};
}

/** Fields that the operator does not set belong to others. */
function withOthers({ name, resource }: Owned, before: Body): Body {
  if (resource !== "statefulsets" || name !== "demo") return before;
  return { ...before, spec: { ...(before.spec as Body), minReadySeconds: 7 } };
}

function contentOf(object: (KubernetesObject & Body) | undefined): Body {
  if (object === undefined) throw new Error("it is gone");
  const { metadata, status: _status, ...content } = structuredClone(object);
  const spec = content.spec as Record<string, unknown> | undefined;
  // The API server chooses new ones for each Service.
  if (spec !== undefined)
    for (const drawn of ["clusterIP", "clusterIPs"]) if (spec[drawn] !== "None") delete spec[drawn];
  const labels = Object.entries(metadata?.labels ?? {}).filter(([key]) => !key.startsWith("someone"));
  return { ...content, labels: Object.fromEntries(labels), owners: metadata?.ownerReferences };
}
