import type { Command } from "commander";
import { type CliIo, CommandContext } from "./context.ts";
import { withEncoding } from "./encoding.ts";

export function addTxnCommand(program: Command, io: CliIo): void {
  withEncoding(program.command("txn"))
    .description("compare keys, then read and write several keys, all at one revision or not at all")
    .option("-i, --interactive", "prompt for each list even if standard input is not a terminal")
    .addHelpText(
      "after",
      `
Standard input contains three lists in the syntax of etcdctl, each ended by an empty line: comparisons; requests to run
if all of them hold; requests to run otherwise. Alternatively it contains a JSON document:
  {"compares":[{"key":"a","modRevision":0}],"success":[{"type":"put","key":"a","value":"1"}],"failure":[]}

Comparisons: mod("KEY"), create("KEY"), version("KEY"), value("KEY") or lease("KEY"), then =, !=, < or >, then "VALUE".
Requests: put KEY VALUE [--lease ID] [--keep-value] [--keep-lease] [--previous]
          get KEY [END] [--prefix] [--from-key] [--limit N] [--keys-only] [--count-only] [--order DESCEND]
          del KEY [END] [--prefix] [--from-key] [--previous]
Unlike etcdctl, del refuses an empty KEY. To delete all keys, write: del "\\x00" --from-key

Example:
  $ rstore txn < swap.txt
with this in swap.txt:
  value("owner") = "me"

  put owner "you"
  del free

  get owner`,
    )
    .action(async (flags: { readonly interactive?: boolean }, command: Command) => {
      const { txn } = await import("./txn/txn.ts");
      await txn(new CommandContext(io, command), { interactive: flags.interactive ?? false });
    });
}
