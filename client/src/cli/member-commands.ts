import { type Command, InvalidArgumentError, Option } from "commander";
import { durationMsFrom, example } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import type { AddFlags } from "./member-actions.ts";
import { valueFrom } from "./script-values.ts";

interface WaitFlags {
  readonly wait: number;
}

interface PeerFlags {
  readonly peerUrl: string;
}

/** The modules that call members are loaded only when they are needed. */
const actions = () => import("./member-actions.ts");

/** The time in which a new replica has caught up. */
const catchUpTime = "5m";

export function addMemberCommands(program: Command, io: CliIo): void {
  const member = program.command("member").description("list and change the members of the cluster");
  addList(member, io);
  addAdd(member, io);
  addInvite(member, io);
  addRemove(member, io);
  addPromote(member, io);
  addSet(member, io);
  addMoveLeader(program, io);
  addBootstrap(program, io);
  addReset(program, io);
}

function addList(member: Command, io: CliIo): void {
  member
    .command("list")
    .description("list the members according to the leader")
    .option("--serializable", "according to the member that answers; needs no majority")
    .addHelpText("after", example("rstore member list"))
    .action(async ({ serializable = false }: { readonly serializable?: boolean }, command: Command) => {
      const { listMembers } = await import("./member-list.ts");
      await listMembers(new CommandContext(io, command), serializable);
    });
}

function addAdd(member: Command, io: CliIo): void {
  member
    .command("add")
    .description(
      "add a replica with an empty disk: first as a learner, then, when it has caught up, as a voter",
    )
    .requiredOption("--peer-url <url>", "the URL at which other members reach the new replica")
    .option("--client-url <url>", "the URL at which clients reach it (default: its own setting)")
    .option("--name <name>", "its name (default: its own setting)", valueFrom)
    .addOption(
      new Option(
        "--replace <member>",
        "remove this member in the same change that makes the new replica a voter",
      ),
    )
    .addOption(new Option("--learner", "keep it a learner, without a vote").conflicts("replace"))
    .addOption(durationOption("--wait <duration>", "how long it may take to catch up", catchUpTime))
    .addHelpText(
      "after",
      example(
        "rstore member add --peer-url http://d.example:4101",
        "rstore member add --peer-url http://d.example:4101 --replace c",
      ),
    )
    .action(async (flags: AddFlags, command: Command) => {
      const { addMember } = await actions();
      await addMember(new CommandContext(io, command), flags);
    });
}

/** The help shows the default with its unit: a number without one is in seconds. */
function durationOption(flags: string, description: string, fallback: string): Option {
  return new Option(flags, description).argParser(durationMsFrom).default(durationMsFrom(fallback), fallback);
}

function tokenTtlMsFrom(text: string): number {
  const ttlMs = durationMsFrom(text);
  if (ttlMs > 86_400_000) throw new InvalidArgumentError("Give at most 1d.");
  return ttlMs;
}

function addInvite(member: Command, io: CliIo): void {
  member
    .command("invite")
    .description("print a token with which one replica may join a cluster whose --join-access is invited")
    .addOption(
      durationOption("--ttl <duration>", "how long the token may be used, at most a day", "1h").argParser(
        tokenTtlMsFrom,
      ),
    )
    .addHelpText("after", example("rstore member invite", "rstore-replica --join-token TOKEN --join …"))
    .action(async ({ ttl }: { readonly ttl: number }, command: Command) => {
      const { invite } = await actions();
      await invite(new CommandContext(io, command), ttl);
    });
}

function addRemove(member: Command, io: CliIo): void {
  member
    .command("remove")
    .description("remove members by id, name or URL; several are removed in one joint change")
    .argument("<member...>")
    .addOption(durationOption("--wait <duration>", "how long it may take", "1m"))
    .addHelpText("after", example("rstore member remove 5f0c2a9be1d47730"))
    .action(async (texts: string[], { wait }: WaitFlags, command: Command) => {
      const { changeMembers } = await actions();
      await changeMembers(new CommandContext(io, command), "remove", texts, wait);
    });
}

function addPromote(member: Command, io: CliIo): void {
  member
    .command("promote")
    .description("make learners voters that have caught up; several are promoted in one joint change")
    .argument("<member...>")
    .addOption(durationOption("--wait <duration>", "how long it may take to catch up", "1m"))
    .addHelpText("after", example("rstore member promote d"))
    .action(async (texts: string[], { wait }: WaitFlags, command: Command) => {
      const { changeMembers } = await actions();
      await changeMembers(new CommandContext(io, command), "promote", texts, wait);
    });
}

function addSet(member: Command, io: CliIo): void {
  member
    .command("set")
    .description(
      "make exactly these members the voters: present members by id or name, new replicas by peer URL",
    )
    .argument("<member...>", "all other members are removed")
    .addOption(durationOption("--wait <duration>", "how long new replicas may take to catch up", catchUpTime))
    .addHelpText("after", example("rstore member set a b http://d.example:4101 http://e.example:4101"))
    .action(async (texts: string[], { wait }: WaitFlags, command: Command) => {
      const { setMembers } = await actions();
      await setMembers(new CommandContext(io, command), texts, wait);
    });
}

function addMoveLeader(program: Command, io: CliIo): void {
  program
    .command("move-leader")
    .description("transfer leadership to a voter; by default to the one with the most complete log")
    .argument("[member]", "id, name or URL")
    .addHelpText("after", example("rstore move-leader b"))
    .action(async (text: string | undefined, _flags, command: Command) => {
      const { moveLeader } = await actions();
      await moveLeader(new CommandContext(io, command), text);
    });
}

function addBootstrap(program: Command, io: CliIo): void {
  program
    .command("bootstrap")
    .description("create a new cluster on one replica with an empty disk; needed only once per cluster")
    .requiredOption("--peer-url <url>", "the replica's peer port")
    .addHelpText("after", example("rstore bootstrap --peer-url http://a.example:4101"))
    .action(async ({ peerUrl }: PeerFlags, command: Command) => {
      const { bootstrap } = await actions();
      await bootstrap(new CommandContext(io, command), peerUrl);
    });
}

function addReset(program: Command, io: CliIo): void {
  program
    .command("reset")
    .description("set aside the data of a removed member, so that it can join again with a new id")
    .requiredOption("--peer-url <url>", "the removed replica's peer port")
    .addHelpText("after", example("rstore reset --peer-url http://c.example:4101"))
    .action(async ({ peerUrl }: PeerFlags, command: Command) => {
      const { reset } = await actions();
      await reset(new CommandContext(io, command), peerUrl);
    });
}
