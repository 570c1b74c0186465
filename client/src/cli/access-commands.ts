import { type Command, Option } from "commander";
import type { RangeFlags } from "./access/key-permission.ts";
import { example } from "./arguments.ts";
import { type CliIo, CommandContext } from "./context.ts";
import { withEncoding } from "./encoding.ts";

type Calls = typeof import("./access/access.ts");

/** The modules that call the access service are loaded only when they are needed. */
export function addAccessCommands(program: Command, io: CliIo): void {
  const run =
    <Args extends unknown[]>(act: (calls: Calls, context: CommandContext, ...args: Args) => Promise<void>) =>
    async (...args: unknown[]): Promise<void> => {
      const command = args.pop() as Command;
      await act(await import("./access/access.ts"), new CommandContext(io, command), ...(args as Args));
    };
  addSwitch(program, run);
  addUsers(program, run);
  addRoles(program, run);
}

type Run = <Args extends unknown[]>(
  act: (calls: Calls, context: CommandContext, ...args: Args) => Promise<void>,
) => (...args: unknown[]) => Promise<void>;

function addSwitch(program: Command, run: Run): void {
  const access = program
    .command("access")
    .description("switch access control on or off; without it, everybody may do everything");
  access
    .command("status")
    .description("show whether access control is on, and who you are")
    .addHelpText("after", example("rstore access status"))
    .action(run((calls, context) => calls.showAccess(context)));
  access
    .command("enable")
    .description("from now on, only users may call, and only as their roles permit")
    .addHelpText(
      "after",
      example("rstore user add root", "rstore user grant-role root root", "rstore access enable"),
    )
    .action(
      run((calls, context) => calls.change(context, { case: "enable", value: {} }, "access control is on")),
    );
  access
    .command("disable")
    .description("permit everything to everybody; users and roles stay")
    .addHelpText("after", example("rstore access disable"))
    .action(
      run((calls, context) => calls.change(context, { case: "disable", value: {} }, "access control is off")),
    );
  access
    .command("set-issuer")
    .description("accept tokens for the service accounts of a Kubernetes cluster")
    .argument("<issuer>", "the `iss` of its tokens, such as https://kubernetes.default.svc.cluster.local")
    .requiredOption("--audience <name>", "the audience for which tokens must be issued")
    .option("--keys <file>", "the public keys of the cluster, a JSON Web Key Set; - for standard input", "-")
    .addHelpText(
      "after",
      example(
        "rstore access set-issuer https://kubernetes.default.svc.cluster.local --audience rstore --keys jwks.json",
        "rstore user add system:serviceaccount:shop:web --no-password",
      ),
    )
    .action(
      run((calls, context, issuer: string, flags: { readonly audience: string; readonly keys: string }) =>
        calls.setIssuer(context, issuer, flags),
      ),
    );
  access
    .command("delete-issuer")
    .description("accept no more tokens of this issuer")
    .addHelpText("after", example("rstore access delete-issuer https://kubernetes.default.svc.cluster.local"))
    .argument("<issuer>", "the `iss` of its tokens")
    .action(
      run((calls, context, issuer: string) =>
        calls.change(context, { case: "deleteIssuer", value: issuer }, `deleted issuer ${issuer}`),
      ),
    );
}

function addUsers(program: Command, run: Run): void {
  const user = program.command("user").description("manage the users of the store, and their roles");
  user
    .command("add")
    .description("create a user; the password is asked for, or read from standard input")
    .argument("<name>", "its name, which a client certificate can have as its common name")
    .option("--no-password", "it can't log in with a password, only with a certificate or a token")
    .addHelpText("after", example("rstore user add alice", "rstore user grant-role alice app"))
    .action(
      run((calls, context, name: string, flags: { readonly password: boolean }) =>
        calls.addUser(context, name, flags.password),
      ),
    );
  user
    .command("list")
    .description("list the users and their roles")
    .addHelpText("after", example("rstore user list"))
    .action(run((calls, context) => calls.listUsers(context)));
  user
    .command("get")
    .description("show the roles of a user, and what they permit")
    .addHelpText("after", example("rstore user get alice"))
    .argument("<name>")
    .action(run((calls, context, name: string) => calls.showUser(context, name)));
  user
    .command("delete")
    .description("delete a user, and end its logins")
    .addHelpText("after", example("rstore user delete alice"))
    .argument("<name>")
    .action(
      run((calls, context, name: string) =>
        calls.change(context, { case: "deleteUser", value: name }, `deleted user ${name}`),
      ),
    );
  user
    .command("passwd")
    .description("set the password of a user, and end its logins; the password is asked for")
    .addHelpText("after", example("rstore user passwd alice"))
    .argument("<name>")
    .action(run((calls, context, name: string) => calls.setPassword(context, name)));
  for (const [name, kind, done] of [
    ["grant-role", "grantRole", "now has"],
    ["revoke-role", "revokeRole", "no longer has"],
  ] as const) {
    user
      .command(name)
      .description(
        kind === "grantRole"
          ? "give a role to a user; the role root permits everything"
          : "take a role from a user",
      )
      .argument("<user>")
      .argument("<role>")
      .addHelpText("after", example(`rstore user ${name} alice app`))
      .action(
        run((calls, context, owner: string, role: string) =>
          calls.change(
            context,
            { case: kind, value: { user: owner, role } },
            `user ${owner} ${done} the role ${role}`,
          ),
        ),
      );
  }
}

function addRoles(program: Command, run: Run): void {
  const role = program.command("role").description("manage roles: sets of keys that may be read or written");
  role
    .command("add")
    .description("create a role")
    .argument("<name>")
    .addHelpText(
      "after",
      example("rstore role add app", "rstore role grant-permission app readwrite app/ --prefix"),
    )
    .action(run((calls, context, name: string) => calls.addRole(context, name)));
  role
    .command("list")
    .description("list the roles")
    .addHelpText("after", example("rstore role list"))
    .action(run((calls, context) => calls.listRoles(context)));
  withEncoding(role.command("get"))
    .description("show what a role permits")
    .addHelpText("after", example("rstore role get app"))
    .argument("<name>")
    .action(run((calls, context, name: string) => calls.showRole(context, name)));
  role
    .command("delete")
    .description("delete a role, also from its users")
    .addHelpText("after", example("rstore role delete app"))
    .argument("<name>")
    .action(
      run((calls, context, name: string) =>
        calls.change(context, { case: "deleteRole", value: name }, `deleted role ${name}`),
      ),
    );
  withRange(role.command("grant-permission"))
    .description("permit a role to use a key or a range of keys")
    .argument("<role>")
    .argument("<right>", "read, write or readwrite")
    .argument("<key>", "the key, the first key, or with --prefix the prefix")
    .addHelpText("after", example("rstore role grant-permission app readwrite app/ --prefix"))
    .action(
      run((calls, context, name: string, right: string, key: string, flags: RangeFlags) =>
        calls.grantKeys(context, { role: name, right, key, flags }),
      ),
    );
  withRange(role.command("revoke-permission"))
    .description("take a permission from a role, with the same key and range as it was given")
    .addHelpText("after", example("rstore role revoke-permission app app/ --prefix"))
    .argument("<role>")
    .argument("<key>")
    .action(
      run((calls, context, name: string, key: string, flags: RangeFlags) =>
        calls.revokeKeys(context, { role: name, key, flags }),
      ),
    );
}

function withRange(command: Command): Command {
  return withEncoding(command)
    .addOption(new Option("--prefix", "all keys that begin with it").conflicts(["end", "toEnd"]))
    .addOption(new Option("--end <key>", "from the key up to but not including this").conflicts(["toEnd"]))
    .option("--to-end", "from the key to the end of the store");
}
