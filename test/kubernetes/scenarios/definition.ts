import { join } from "node:path";
import { customResourceDefinition } from "@rstore/operator/internal/api/v1alpha1/custom-resource-definition";
import type { EventsV1Event, V1StatefulSet } from "@rstore/operator/internal/kube/objects";
import { expect } from "vitest";
import { eventually } from "../../cluster/eventually.ts";
import { checkOutReleased } from "../../cluster/released.ts";
import { helm } from "../chart.ts";
import type { OperatorProcess } from "../operator-process.ts";
import { Site, settleMs } from "../site.ts";
import type { World } from "../world.ts";

/**
 * The definition of 0.1.0, installed over a running store, hides `spec.tls`. The store keeps its TLS, also when the
 * operator starts anew, and the right definition brings the field back.
 */
export async function keepsWhatOldDefinitionHides(world: World): Promise<void> {
  await Site.use(world, "definition", {}, async (site) => {
    const operator = await site.startOperator();
    const spec = { replicas: 1, tls: { clients: "Optional" } } as const;
    await site.apply(spec);
    const { clusterId } = await site.settled(1);
    await site.write("before");
    const before = await statefulSetGeneration(world, site);

    const definitionIsBack = Promise.withResolvers<"pass">();
    await withReleasedDefinition(world, site, async () => {
      await refuses(operator);
      const events = await world.admin.list<EventsV1Event>("events", site.namespace);
      expect(events.find(({ reason }) => reason === "OldDefinition")?.note).toMatch(/hides spec\.tls\./);
      await operator.kill();
      await refuses(await site.startOperator("anew"));
      await holdDryRun(site, definitionIsBack.promise);
    });
    await eventually("the field to be back", async () => "tls" in (await site.read()).spec);
    // The operator now has a copy without the field, and its dry run meets the right definition.
    const { resourceVersion } = (await site.read()).metadata;
    definitionIsBack.resolve("pass");
    const isWritten = async () => (await site.read()).metadata.resourceVersion !== resourceVersion;
    await eventually("the operator to write the status", isWritten, { timeoutMs: 2 * settleMs });
    expect((await site.read()).status?.lostFields).toBeUndefined();
    expect(await statefulSetGeneration(world, site)).toBe(before);
    await site.apply({ ...spec, replicas: 3 });
    expect(await site.expectWhole(3)).toMatchObject({ clusterId });
  });
}

/**
 * Any write under the definition of 0.1.0 removes `spec.tls`, and the right definition then fills in `Disabled`. The
 * store keeps its TLS until its manifest is applied again.
 */
export async function pausesStoreThatLostFields(world: World): Promise<void> {
  await Site.use(world, "lost-fields", {}, async (site) => {
    await site.startOperator();
    const spec = { replicas: 1, tls: { clients: "Optional" }, auditLog: "Keys" } as const;
    await site.apply(spec);
    await site.settled(1);
    const before = await statefulSetGeneration(world, site);

    await withReleasedDefinition(world, site, async () => {
      await world.kubectl.run("annotate", "--namespace", site.namespace, "rstore", site.store, "note=edited");
    });
    const isReported = async () => (await site.read()).status?.summary === "OldDefinition";
    await eventually("the loss to be reported", isReported, { timeoutMs: settleMs });
    const { status } = await site.read();
    expect(status?.lostFields?.names).toEqual(["spec.auditLog", "spec.tls.clients"]);

    await site.apply(spec);
    expect((await site.settled(1)).lostFields).toBeUndefined();
    expect(await statefulSetGeneration(world, site)).toBe(before);
  });
}

/** Runs `use` while the definition of 0.1.0 is installed and hides `spec.tls` of the store. */
async function withReleasedDefinition(
  { kubectl }: World,
  site: Site,
  use: () => Promise<void>,
): Promise<void> {
  const released = checkOutReleased();
  if (released === undefined) throw new Error("this checkout has no history: fetch all commits");
  const old = await helm(
    "template",
    "old",
    join(released, "charts/rstore"),
    "--show-only=templates/crd.yaml",
  );
  site.audit.mayBeWrong = /fieldValidation=Strict/;
  await kubectl.applyText(old);
  try {
    await eventually("the API server to hide the field", async () => !("tls" in (await site.read()).spec));
    await use();
  } finally {
    await kubectl.apply(customResourceDefinition());
  }
}

/** Waits for the operator's next dry run, with which it tests the definition. That call is forwarded when `end` resolves. */
async function holdDryRun(site: Site, end: Promise<"pass">): Promise<void> {
  let isHeld = false;
  site.audit.interference = {
    before: ({ path }) => {
      if (!path.includes("dryRun")) return "pass";
      isHeld = true;
      return end;
    },
  };
  await eventually("a dry run of the operator", () => isHeld, { timeoutMs: settleMs });
}

async function statefulSetGeneration(
  { admin }: World,
  { namespace, store: name }: Site,
): Promise<number | undefined> {
  return (await admin.read<V1StatefulSet>("statefulsets", { namespace, name }))?.metadata?.generation;
}

/** Waits until the operator has said that it leaves the store as it is. */
function refuses(operator: OperatorProcess): Promise<unknown> {
  const isTold = () =>
    operator.lines.some(({ msg }) => /hides spec\.tls\. The operator leaves/.test(msg ?? ""));
  return eventually("the operator to say what is hidden", isTold, { timeoutMs: settleMs });
}
