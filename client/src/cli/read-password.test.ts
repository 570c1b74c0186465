import { PassThrough, Readable, Writable } from "node:stream";
import { expect, it, onTestFinished } from "vitest";
import { runCli } from "../testing/cli-run.ts";
import { FakeReplica } from "../testing/fake-replica.ts";
import { run } from "./program.ts";
import { readPassword } from "./read-password.ts";

it("a command that has used up its input says how to give the password", async () => {
  const replica = await new FakeReplica().start();
  onTestFinished(() => replica.stop());
  const args = ["--endpoints", replica.url, "--user", "alice", "put", "a", "-"];
  const { code, stderr } = await runCli(args, { stdin: "the value" });
  expect(code).not.toBe(0);
  expect(stderr).toMatch(
    /there is no password of alice: set RSTORE_PASSWORD, .* standard input is not a terminal/,
  );
  expect(stderr).not.toMatch(/may have been applied/);
});

it.each(["add", "passwd"])(
  "user %s without an input says where the new password comes from",
  async (command) => {
    const env = { RSTORE_PASSWORD: "the administrator's" };
    expect(await runCli(["user", command, "alice"], { stdin: "", env })).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("first line of standard input"),
    });
  },
);

it.each([
  ["a line feed from a Secret", "alice", "secret\n"],
  ["a line end after a user with a password", "alice:secret\r\n", ""],
  ["the carriage return of a script with CRLF", "alice:secret\r", ""],
])("%s does not belong to the password", async (_what, user, password) => {
  const replica = await new FakeReplica().start();
  onTestFinished(() => replica.stop());
  const run = await runCli(["--endpoints", replica.url, "--user", user, "put", "a", "1"], {
    env: { RSTORE_PASSWORD: password },
  });
  expect(run).toMatchObject({ code: 0 });
  expect(replica.passwords).toEqual(["secret"]);
});

it("a byte-order mark does not belong to a new password", async () => {
  const stdin = Readable.from([Buffer.from("\uFEFFp\u00e4"), Buffer.from("ss\r\nmore")]);
  const io = { stdin, stdout: new PassThrough(), stderr: new PassThrough(), env: {}, cwd: "/" };
  expect(await readPassword(io, "password")).toBe("p\u00e4ss");
});

it.each([
  ["the backspace key removes both halves of a surrogate pair", "a😀\x7fb\r", "ab"],
  ["Ctrl-U removes all that was typed", "x y\x15ab\r", "ab"],
  ["Ctrl-W removes the last word", "a xy \x17b\r", "a b"],
])("%s", async (_name, typed, password) => {
  const stdin = Object.assign(Readable.from([typed]), { isTTY: true, setRawMode: () => {} });
  const io = { stdin, stdout: new PassThrough(), stderr: new PassThrough(), env: {}, cwd: "/" };
  expect(await readPassword(io, "password")).toBe(password);
});

it("a password may be typed for longer than the deadline of the command", async () => {
  const replica = await new FakeReplica().start();
  onTestFinished(() => replica.stop());
  let isRaw = false;
  const setRawMode = (raw: boolean) => (isRaw = raw);
  const stdin = Object.assign(new PassThrough(), { isTTY: true, setRawMode });
  let shown = "";
  let isEchoed = true;
  const stderr = new Writable({
    write(chunk, _encoding, done) {
      shown += chunk;
      if (shown === "password of alice: ") {
        isEchoed = !isRaw;
        setTimeout(() => stdin.write("secret\r"), 2_500);
      }
      done();
    },
  });
  const io = {
    stdin,
    stdout: new PassThrough(),
    stderr: Object.assign(stderr, { isTTY: true }),
    env: {},
    cwd: "/",
  };
  const args = ["--endpoints", replica.url, "--timeout", "2s", "--user", "alice", "put", "a", "1"];
  expect(await run(args, io), shown).toBe(0);
  expect(shown).toBe("password of alice: \n");
  expect(isEchoed).toBe(false);
  expect(replica.passwords).toEqual(["secret"]);
});

it("a password is not read from the data of an import", async () => {
  const args = ["--endpoints", "http://127.0.0.1:1", "--user", "alice", "import"];
  const { code, stderr } = await runCli(args, { stdin: '{"key":"a","value":"1"}\n'.repeat(10) });
  expect({ code, stderr }).toMatchObject({ code: 2, stderr: expect.stringContaining("set RSTORE_PASSWORD") });
});
