import { findProgram } from "@rstore/proto/testing/skips";

const advice =
  "etcd is not on the PATH, nor in the folder of KUBEBUILDER_ASSETS: `.ci/etcd-programs FOLDER` builds it";

/** The path of the program, or how to get it. */
export function findEtcd(): { readonly program: string } | { readonly missing: string } {
  const program = findProgram("etcd", [process.env.KUBEBUILDER_ASSETS ?? ""]);
  return program === undefined ? { missing: advice } : { program };
}
