import { afterAll, beforeAll, describe, it } from "vitest";
import { sampleTests } from "../cluster/sample-tests.ts";
import { comesBackFromBackups } from "./scenarios/backups.ts";
import {
  everyValueCounts,
  isAccepted,
  lintsClean,
  refusesValues,
  stopsOperatorWithoutElection,
  warnsOfDroppedNamespaces,
  worksAsDependency,
  wrongValues,
} from "./scenarios/chart.ts";
import { keepsClaimsFromOthers } from "./scenarios/claims.ts";
import { changesOverToTls, survivesItsOperators } from "./scenarios/crashes.ts";
import { keepsWhatOldDefinitionHides, pausesStoreThatLostFields } from "./scenarios/definition.ts";
import { comesBackOnKeptVolumes, letsNamespaceGo, letsOwnNamespaceGo } from "./scenarios/deletion.ts";
import { putsDriftRight } from "./scenarios/drift.ts";
import { followsEditsUnderWay } from "./scenarios/edits.ts";
import { handsOverFromTheFrozen } from "./scenarios/election.ts";
import { allowsNoEvictionTooMany, keepsVotersWithoutLeader } from "./scenarios/evictions.ts";
import { holdsUpOnlyWhatIsNeeded } from "./scenarios/finalizer.ts";
import { scalesAndBack } from "./scenarios/lifecycle.ts";
import { showsWhatItDoes } from "./scenarios/metrics.ts";
import { leavesNamesOfOthers } from "./scenarios/names.ts";
import { getsThroughFaults, seesThePast } from "./scenarios/network.ts";
import {
  deletesStoreOfLostNode,
  leavesAloneWhoCameBack,
  replacesLostNode,
  saysThatItMayNotReadNodes,
} from "./scenarios/nodes.ts";
import { goesOnWithOneDisk } from "./scenarios/recovery.ts";
import { saysWhatIsRejected } from "./scenarios/rejected.ts";
import {
  acceptsOtherSizeOfNewVolumes,
  finishesRenewalWhilePaused,
  leavesNoPodsOfDeletedStore,
} from "./scenarios/renewal.ts";
import { everyRightIsUsed, nothingElseIsAllowed } from "./scenarios/rights.ts";
import { healsRefusedPods, restartsWhenAsked, rollsTemplateThrough } from "./scenarios/rolling.ts";
import { knowsServiceAccounts } from "./scenarios/security.ts";
import { saysWhatItKnows } from "./scenarios/status.ts";
import { saysWhatVolumesWaitFor } from "./scenarios/storage-class.ts";
import { saysWhatIsInItsWay } from "./scenarios/troubles.ts";
import { growsVolumes, saysThatVolumesStay, takesFailedGrowthBack } from "./scenarios/volume-growth.ts";
import { World } from "./world.ts";

let world: World;

beforeAll(async () => {
  world = await World.start();
}, 300_000);

afterAll(() => world?.stop(), 60_000);

/** Each store has its own namespace, so that several tests can run at the same time. */
const options = { timeout: 600_000, concurrent: true };

/** For tests that take a store through many changes while operators are killed. Each change has a deadline of its own. */
const longOptions = { ...options, timeout: 1_200_000 };

describe("the chart", options, () => {
  it("passes helm lint", lintsClean);

  it("works as a dependency of another chart", worksAsDependency);

  it("renders a difference for each of its values", everyValueCounts);

  it("is accepted by the API server, with default and other values", () => isAccepted(world));

  it("stops an operator without leader election before it starts one with it (E17)", () =>
    stopsOperatorWithoutElection(world));

  it("names the namespaces that an upgrade stops watching", () => warnsOfDroppedNamespaces(world));

  it.each(wrongValues)("refuses %s, with a reason", (_what, values, message) =>
    refusesValues(values, message),
  );
});

describe("an operator with the rights from the chart", options, () => {
  it("creates a store of three, scales it to five and back by kubectl scale, and loses nothing", () =>
    scalesAndBack(world));

  sampleTests(6, {
    "corrects objects that somebody edits or deletes, and keeps what others add": () => putsDriftRight(world),
    "keeps claims from Argo CD, finds them without labels, and leaves them usable for an older operator":
      () => keepsClaimsFromOthers(world),
    "does not change objects of others that have the names it needs": () => leavesNamesOfOthers(world),
    "reports what it knows in conditions, Unknown when no replica answers, and the time of the last observation (E14)":
      () => saysWhatItKnows(world),
    "gives service accounts the rights of spec.access, over TLS with its own certificates": () =>
      knowsServiceAccounts(world),
    "updates its metrics, and has none of a deleted store": () => showsWhatItDoes(world),
    "reports a missing storage class, and continues when it exists": () => saysWhatVolumesWaitFor(world),
    "reports a full store, and another budget that blocks evictions": () => saysWhatIsInItsWay(world),
    "reports a quota that refuses pods, and continues when it is raised": () => saysWhatIsRejected(world),
    "grows volumes one at a time, after which a full store accepts writes again": () => growsVolumes(world),
    "reports a storage class without volume expansion, and accepts the old size again": () =>
      saysThatVolumesStay(world),
    "accepts the old size or another one after the storage failed to grow a volume": () =>
      takesFailedGrowthBack(world),
    "makes the StatefulSet anew for larger volumes, even if the store is paused meanwhile": () =>
      finishesRenewalWhilePaused(world),
    "leaves no pods of a store that is deleted while its StatefulSet is made anew": () =>
      leavesNoPodsOfDeletedStore(world),
    "reports and accepts another volume size from an admission webhook": () =>
      acceptsOtherSizeOfNewVolumes(world),
    "rolls out a new template one pod at a time (E8)": () => rollsTemplateThrough(world),
    "restarts the pods on request, and not when it is upgraded (E15)": () => restartsWhenAsked(world),
    "creates refused pods when the spec is corrected, without a quorum": () => healsRefusedPods(world),
    "replaces the member of a lost node": () => replacesLostNode(world),
    "keeps the claim of a member that comes back before the deletion (E1)": () =>
      leavesAloneWhoCameBack(world),
    "replaces no member without the right to read nodes, and reports it": () =>
      saysThatItMayNotReadNodes(world),
    "allows no eviction that costs a majority during a scale-out and a scale-in (E18, E19)": () =>
      allowsNoEvictionTooMany(world),
    "allows no eviction of a voter while none is ready": () => keepsVotersWithoutLeader(world),
    "follows a spec that is edited repeatedly (E4)": () => followsEditsUnderWay(world),
    "has a finalizer only while a deletion includes claims (E24)": () => holdsUpOnlyWhatIsNeeded(world),
    "lets a namespace go with its rights, if a store in it is deleted with its claims": () =>
      letsOwnNamespaceGo(world, false),
    "lets a namespace go and ends with it, if a store in it is deleted with its claims": () =>
      letsOwnNamespaceGo(world, true),
    "deletes a store with its claims while a node is unreachable": () => deletesStoreOfLostNode(world),
    "adopts a store on the volumes that it left": () => comesBackOnKeptVolumes(world),
    "backs a store up, and founds a new one from the backups after its loss": () =>
      comesBackFromBackups(world),
    "goes on with the last of three disks when a person has confirmed it (E13)": () =>
      goesOnWithOneDisk(world),
    "writes nothing after it was frozen past its lease (E17)": () => handsOverFromTheFrozen(world),
  });
});

describe("an operator under faults", longOptions, () => {
  sampleTests(1, {
    "deletes no member's claim when it starts with an old state (E1, E2)": () => seesThePast(world),
    "copes with calls to the API server that are refused, lost or never answered": () =>
      getsThroughFaults(world),
    "creates, scales, repairs and deletes a store although it is killed before the answer to each change (E3)":
      () => survivesItsOperators(world, "before the answer"),
    "creates, scales, repairs and deletes a store although it is killed before each next change (E3)": () =>
      survivesItsOperators(world, "before the next change"),
    "changes a store over to TLS between members although it is killed at each change (E3)": () =>
      changesOverToTls(world),
  });
});

// This operator would reconcile the stores of the other tests, too.
describe("an operator with rights to all namespaces", { timeout: 600_000 }, () => {
  it("creates and scales a store, and does not block the deletion of its namespace", () =>
    letsNamespaceGo(world));
});

// It concerns all stores.
describe("an older definition that is installed over a running store", { timeout: 600_000 }, () => {
  sampleTests(1, {
    "changes nothing, and hidden fields come back with the right one": () =>
      keepsWhatOldDefinitionHides(world),
    "pauses a store that was written meanwhile, until its manifest is applied again": () =>
      pausesStoreThatLostFields(world),
  });
});

describe("the operator's rights in the chart", { timeout: 60_000 }, () => {
  it("exclude everything that an operator does not need", () => nothingElseIsAllowed(world));

  // This test needs the calls of all scenarios, so a run of some scenarios leaves it out.
  sampleTests(0, { "are all used in the tests above": () => everyRightIsUsed(world) });
});
