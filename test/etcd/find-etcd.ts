import { spawnSync } from "node:child_process";
import { findProgram } from "@rstore/proto/testing/skips";
import { ETCD_VERSION } from "@rstore/replica/internal/etcd/version";

/** The path of the program, or how to get it. */
type Found = { readonly program: string } | { readonly missing: string };

const advice = "`.ci/etcd-programs FOLDER` builds it";

export function findEtcd(): Found {
  const program = findProgram("etcd", [process.env.KUBEBUILDER_ASSETS ?? ""]);
  if (program !== undefined) return { program };
  return { missing: `etcd is not on the PATH, nor in the folder of KUBEBUILDER_ASSETS: ${advice}` };
}

/** Accepts only the minor version whose API rstore serves. Other versions answer some calls differently. */
export function findComparableEtcd(): Found {
  const found = findEtcd();
  if ("missing" in found) return found;
  const wanted = ETCD_VERSION.replace(/\.\d+$/, "");
  const { stdout } = spawnSync(found.program, ["--version"], { encoding: "utf8" });
  if (stdout?.includes(`etcd Version: ${wanted}.`)) return found;
  return { missing: `the comparison needs etcd ${wanted}, which ${found.program} is not: ${advice}` };
}
