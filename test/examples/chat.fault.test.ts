import { Code, type ConnectError, createClient, type Interceptor } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { announced } from "@rstore/proto/testing/skips";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ChatService } from "../../examples/chat/gen/chat/v1/chat_pb.ts";
import { eventually } from "../cluster/eventually.ts";
import { useCluster } from "../cluster/use-cluster.ts";
import { launchBrowser, missingChromium } from "../console/browser.ts";
import { faintTexts } from "../console/text-contrast.ts";
import { HastyCaller } from "../process/hasty-caller.ts";
import { ChatPage, password } from "./chat-page.ts";
import { ChatServer } from "./chat-server.ts";

describe("examples/chat", () => {
  const cluster = useCluster(3);

  describe.skipIf(announced(missingChromium))("in two browsers", () => {
    let browsers: Browser[];
    beforeAll(async () => {
      browsers = await Promise.all([launchBrowser(), launchBrowser()]);
    });
    afterAll(async () => {
      for (const browser of browsers ?? []) await browser.close();
    });

    it("delivers each message once and in order while the store's leader and a chat server are killed", async () => {
      const [first, second] = await Promise.all([ChatServer.start(cluster()), ChatServer.start(cluster())]);
      const ada = await (await ChatPage.open(browsers[0]!, first.url)).signUp("ada");
      const bob = await (await ChatPage.open(browsers[1]!, second.url)).signUp("bob");
      await Promise.all([ada.writeTo("bob"), bob.writeTo("ada")]);

      const sent: Record<string, string[]> = { ada: [], bob: [] };
      const write = async (person: ChatPage, name: string) => {
        const text = `${name} ${sent[name]!.length}`;
        sent[name]!.push(text);
        await person.send(text);
      };
      const writeSome = async () => {
        for (let i = 0; i < 10; i++) await Promise.all([write(ada, "ada"), write(bob, "bob")]);
      };
      await writeSome();
      const leader = await cluster().leader();
      await Promise.all([leader.kill(), writeSome()]);
      first.kill();
      await writeSome();
      // The page of a server that is long gone still works.
      const registered = `chat/live/servers/${first.url}`;
      const store = cluster().client();
      await eventually(
        "the server is not registered any more",
        async () => !(await store.get(registered)).keyValue,
      );
      await write(ada, "ada");

      const count = sent.ada!.length + sent.bob!.length;
      const allOf = (person: ChatPage) =>
        eventually("all messages are delivered", async () => {
          const isWaiting = (await person.page.getByText("Sending …").count()) > 0;
          const texts = await person.texts();
          return !isWaiting && texts.length >= count && texts;
        });
      const [atAda, atBob] = [await allOf(ada), await allOf(bob)];
      expect(atAda).toEqual(atBob);
      for (const name of ["ada", "bob"]) {
        expect(atAda.filter((text) => text.startsWith(name))).toEqual(sent[name]);
      }
      const later = await (await ChatPage.open(browsers[0]!, second.url)).signIn("ada");
      await later.page.getByRole("link", { name: /bob/ }).click();
      await expect.poll(() => later.texts()).toEqual(atAda.slice(-50));
      // The keyboard of a phone makes the page shorter.
      await later.page.setViewportSize({ width: 1280, height: 380 });
      await expect.poll(() => later.isInView(atAda.at(-1)!)).toBe(true);
      await later.page.getByRole("button", { name: "Earlier messages" }).click();
      await expect.poll(() => later.texts()).toEqual(atAda);
      expect(await later.isInView(atAda.at(-50)!)).toBe(true);
      expect([...ada.problems, ...bob.problems, ...later.problems]).toEqual([]);
    });

    /** Holds back the page's next streams of changes until the returned function is called. */
    async function holdStreams({ page }: ChatPage): Promise<() => void> {
      const { promise, resolve } = Promise.withResolvers<void>();
      await page.route("**/Follow", (route) => promise.then(() => route.continue()));
      return resolve;
    }

    it("shows what is sent and deleted after a page has read the history, and before its stream begins", async () => {
      const { url } = await ChatServer.start(cluster());
      const pia = await (await ChatPage.open(browsers[0]!, url)).signUp("pia");
      const rex = await (await ChatPage.open(browsers[1]!, url)).signUp("rex");
      await Promise.all([pia.writeTo("rex"), rex.writeTo("pia")]);
      for (const text of ["first", "mistake"]) await rex.send(text);
      await expect.poll(() => pia.texts()).toEqual(["first", "mistake"]);

      const release = await holdStreams(pia);
      await pia.page.reload();
      await expect.poll(() => pia.texts()).toEqual(["first", "mistake"]);
      rex.page.on("dialog", (dialog) => dialog.accept());
      await rex.page.getByRole("button", { name: "Delete", exact: true }).nth(1).click();
      await expect.poll(() => rex.texts()).toEqual(["first"]);
      await rex.send("second");
      await rex.page.locator("#conversations").getByText("second").waitFor();
      release();
      await expect.poll(() => pia.texts()).toEqual(["first", "second"]);
    });

    it("shows its own messages once if they were sent before its stream began", async () => {
      const { url } = await ChatServer.start(cluster());
      const abe = await (await ChatPage.open(browsers[0]!, url)).signUp("abe");
      const bea = await (await ChatPage.open(browsers[1]!, url)).signUp("bea");
      await Promise.all([abe.writeTo("bea"), bea.writeTo("abe")]);
      const release = await holdStreams(abe);
      await abe.page.reload();
      for (const text of ["first", "second"]) await abe.send(text);
      await expect.poll(() => bea.texts()).toEqual(["first", "second"]);
      release();
      await expect.poll(() => abe.page.getByRole("button", { name: "Delete", exact: true }).count()).toBe(2);
      expect(await abe.texts()).toEqual(["first", "second"]);
    });

    it("stays signed in, and repeats the calls that the limit on calls has refused", async () => {
      const { url } = await ChatServer.start(cluster());
      const cal = await (await ChatPage.open(browsers[0]!, url)).signUp("cal");
      await (await ChatPage.open(browsers[1]!, url)).signUp("dee");
      await cal.writeTo("dee");
      const refusal = { status: 429, json: { code: "resource_exhausted" } };
      for (const method of ["SendMessage", "GetHistory", "DeleteMessage"]) {
        await cal.page.route(`**/${method}`, (route) => route.fulfill(refusal), { times: 1 });
      }
      // The error of a stream is in its last message, which has the flag 2.
      const end = Buffer.from(JSON.stringify({ error: refusal.json }));
      const body = Buffer.concat([Buffer.of(2, 0, 0, 0, end.length), end]);
      const contentType = "application/connect+json";
      await cal.page.route("**/Follow", (route) => route.fulfill({ contentType, body }), { times: 1 });
      await Promise.all([cal.page.waitForResponse("**/Follow"), cal.page.reload()]);
      await cal.send("Hello");
      cal.page.on("dialog", (dialog) => dialog.accept());
      await cal.page.getByRole("button", { name: "Delete", exact: true }).click();
      await expect.poll(() => cal.texts()).toEqual([]);
      expect(cal.problems).toEqual([]);
    });

    it("drops a conversation that the store has lost, as after a restore", async () => {
      const first = await ChatServer.start(cluster());
      const second = await ChatServer.start(cluster());
      await (await ChatPage.open(browsers[1]!, second.url)).signUp("tom");
      const sue = await (await ChatPage.open(browsers[0]!, first.url)).signUp("sue");
      await sue.writeTo("tom");
      await sue.send("lost");
      const conversations = sue.page.locator("#conversations li");
      await conversations.waitFor();

      const release = await holdStreams(sue);
      first.kill();
      await sue.page.getByText("Connecting …").waitFor();
      const store = cluster().client();
      await store.delete("chat/boxes/sue/", { prefix: true });
      await store.compact((await store.put("later", "")).revision);
      release();
      await expect.poll(() => sue.texts()).toEqual([]);
      await expect.poll(() => conversations.count()).toBe(0);
    });

    it("shows who is online, what is unread, text as text, and what was deleted", async () => {
      const { url } = await ChatServer.start(cluster());
      const phone = { viewport: { width: 390, height: 740 }, colorScheme: "dark" } as const;
      const eve = await (await ChatPage.open(browsers[0]!, url)).signUp("eve");
      const dan = await (await ChatPage.open(browsers[1]!, url, phone)).signUp("dan");
      await eve.writeTo("dan");
      const markup = '<img src="x" onerror="alert(1)">';
      await eve.send(markup);
      await eve.send("Are you there?");

      await dan.page.getByRole("link", { name: /eve .*Are you there\? 2 unread/ }).click();
      await expect.poll(() => dan.texts()).toEqual([markup, "Are you there?"]);
      await dan.page.getByText("online").waitFor();
      await dan.page.getByRole("button", { name: "All conversations" }).click();
      await expect.poll(() => dan.page.title()).toBe("Chat");
      expect(await faintTexts(dan.page)).toEqual([]);
      expect(await faintTexts(eve.page)).toEqual([]);

      eve.page.on("dialog", (dialog) => dialog.accept());
      await eve.page.getByRole("button", { name: "Delete", exact: true }).first().click();
      await dan.page.getByRole("link", { name: /eve/ }).click();
      await expect.poll(() => dan.texts()).toEqual(["Are you there?"]);

      await dan.page.getByRole("button", { name: "All conversations" }).click();
      dan.page.on("dialog", (dialog) => dialog.accept());
      await dan.page.getByLabel("Account").click();
      await dan.page.getByRole("button", { name: "Delete account" }).click();
      await dan.page.getByLabel("Password").waitFor();
      await eve.send("Hello?");
      await eve.page.getByText("there is no account dan").waitFor();
      expect([...eve.problems, ...dan.problems]).toEqual([]);
    });

    it("keeps a draft with its conversation, so that it is not sent to somebody else", async () => {
      const { url } = await ChatServer.start(cluster());
      const uma = await (await ChatPage.open(browsers[0]!, url)).signUp("uma");
      const field = uma.page.getByRole("textbox", { name: "Message" });
      await uma.writeTo("val");
      await field.fill("only for val");
      await uma.writeTo("wes");
      expect(await field.inputValue()).toBe("");
      await uma.writeTo("val");
      expect(await field.inputValue()).toBe("only for val");
    });

    it("sends nothing for the Enter that confirms a word of an input method", async () => {
      const { url } = await ChatServer.start(cluster());
      const yui = await (await ChatPage.open(browsers[0]!, url)).signUp("yui");
      const field = yui.page.getByRole("textbox", { name: "Message" });
      await yui.writeTo("zen");
      await field.fill("難しい");
      await field.dispatchEvent("keydown", { key: "Enter", isComposing: true });
      await field.dispatchEvent("keydown", { key: "Enter", keyCode: 229 });
      expect([await field.inputValue(), await yui.texts()]).toEqual(["難しい", []]);
    });

    it("marks messages as read later if there were too many calls", async () => {
      const { url } = await ChatServer.start(cluster());
      const kay = await (await ChatPage.open(browsers[0]!, url)).signUp("kay");
      const lee = await (await ChatPage.open(browsers[1]!, url)).signUp("lee");
      await Promise.all([kay.writeTo("lee"), lee.writeTo("kay")]);
      const refusal = { status: 429, json: { code: "resource_exhausted" } };
      await lee.page.route("**/MarkRead", (route) => route.fulfill(refusal), { times: 1 });
      await kay.send("Hello");
      await expect.poll(() => lee.texts()).toEqual(["Hello"]);
      const store = cluster().client();
      const conversation = () => store.getJson<{ unread?: number }>("chat/boxes/lee/conversations/kay");
      await expect.poll(async () => (await conversation())?.unread ?? 0).toBe(0);
      expect(lee.problems).toEqual([]);
    });

    it("works on a phone without crypto.randomUUID, which needs HTTPS, and without AbortSignal.any", async () => {
      const { url } = await ChatServer.start(cluster());
      const pam = await ChatPage.open(browsers[0]!, url);
      await pam.page.addInitScript("delete Crypto.prototype.randomUUID; delete AbortSignal.any");
      await pam.page.reload();
      expect(pam.problems).toEqual([]);
      await pam.signUp("pam");
      const rex = await (await ChatPage.open(browsers[1]!, url)).signUp("rex");
      await Promise.all([pam.writeTo("rex"), rex.writeTo("pam")]);
      await pam.send("Hello");
      await expect.poll(() => rex.texts()).toEqual(["Hello"]);
      await rex.send("Hi");
      await expect.poll(() => pam.texts()).toEqual(["Hello", "Hi"]);
    });

    it("returns to the address of the page if the addresses of the servers are out of reach", async () => {
      const { url } = await ChatServer.start(cluster());
      // As through a forwarded port: the page has another address than the one that the server knows.
      const sam = await (await ChatPage.open(browsers[0]!, url.replace("127.0.0.1", "localhost"))).signUp(
        "sam",
      );
      await sam.page.route("http://127.0.0.1:*/**", (route) => route.abort());
      const tom = await (await ChatPage.open(browsers[1]!, url)).signUp("tom");
      await Promise.all([sam.writeTo("tom"), tom.writeTo("sam")]);
      await tom.send("Hello");
      await expect.poll(() => sam.texts()).toEqual(["Hello"]);
      await sam.page.route("**/SendMessage", (route) => route.abort(), { times: 1 });
      await sam.send("Hi");
      await expect.poll(() => tom.texts()).toEqual(["Hello", "Hi"]);
    });
  });

  describe("its API", () => {
    let server: ChatServer;
    let end = () => {};
    beforeAll(async () => {
      server = await ChatServer.start(cluster(), (kill) => {
        end = kill;
      });
    });
    afterAll(() => end());

    /** Creates an account by gRPC, and returns its calls. */
    async function signUp(name: string) {
      const options = { baseUrl: server.url };
      const anyone = createClient(ChatService, createGrpcTransport(options));
      const { token } = await anyone.signUp({ name, password });
      const authorize: Interceptor = (next) => (request) => {
        request.header.set("authorization", `Bearer ${token}`);
        return next(request);
      };
      const transport = createConnectTransport({ ...options, httpVersion: "1.1", interceptors: [authorize] });
      return createClient(ChatService, transport);
    }

    it("delivers a message once that is sent again, and a stream continues after a revision", async () => {
      const [gil, hal] = [await signUp("gil"), await signUp("hal")];
      const send = (text: string, sequence: number) =>
        gil.sendMessage({ to: "hal", text, session, sequence });
      const session = crypto.randomUUID();
      await send("one", 1);
      await Promise.all([send("two", 2), send("two", 2)]);
      await send("one", 1);
      const { messages } = await hal.getHistory({ partner: "gil" });
      expect(messages.map(({ text }) => text)).toEqual(["one", "two"]);

      const read = async (after: bigint, text: string) => {
        const texts: string[] = [];
        for await (const changes of hal.follow({ after })) {
          texts.push(...changes.messages.map((message) => message.text));
          if (after === 0n || texts.at(-1) === text) return { revision: changes.revision, texts };
        }
        throw new Error("the stream ended");
      };
      const { revision } = await read(0n, "");
      await send("three", 3);
      await send("four", 4);
      expect((await read(revision, "four")).texts).toEqual(["three", "four"]);
    });

    const codeOf = (call: Promise<unknown>) =>
      call.then(
        () => undefined,
        ({ code }: ConnectError) => code,
      );

    it("counts what is unread until the newest message is marked, and refuses a compacted revision", async () => {
      const [kim, leo] = [await signUp("kim"), await signUp("leo")];
      const session = crypto.randomUUID();
      // Half of an emoji at the end of the preview would make the conversation unreadable.
      const text = `a${"😀".repeat(200)}`;
      for (const sequence of [1, 2]) await kim.sendMessage({ to: "leo", text, session, sequence });
      const state = async () => {
        for await (const { revision, conversations } of leo.follow({})) {
          return { revision, unread: conversations.map(({ unread }) => unread) };
        }
        throw new Error("the stream ended");
      };
      expect((await state()).unread).toEqual([2]);
      await leo.markRead({ partner: "kim", number: 1 });
      expect((await state()).unread).toEqual([2]);
      await leo.markRead({ partner: "kim", number: 2 });
      const { revision, unread } = await state();
      expect(unread).toEqual([0]);

      await cluster().client().compact(revision);
      const followFrom = async (after: bigint) => {
        for await (const _ of leo.follow({ after }));
      };
      expect(await codeOf(followFrom(1n))).toBe(Code.OutOfRange);
    });

    it("keeps a stream alive while nothing changes, and asks proxies not to hold it back", async () => {
      const mia = await signUp("mia");
      const revisions: bigint[] = [];
      const headers: (string | null)[] = [];
      const onHeader = (all: Headers) => headers.push(all.get("x-accel-buffering"), all.get("cache-control"));
      for await (const { revision } of mia.follow({}, { onHeader }))
        if (revisions.push(revision) === 6) break;
      expect(headers).toEqual(["no", "no-store, no-transform"]);
      expect(revisions.at(-1)).toBe(revisions.at(-2));
    });

    it("refuses wrong passwords, foreign tokens, and what is too long or too fast", async () => {
      const ian = await signUp("ian");
      const anyone = createClient(ChatService, createGrpcTransport({ baseUrl: server.url }));
      expect(await codeOf(anyone.signIn({ name: "ian", password: "wrong password" }))).toBe(
        Code.Unauthenticated,
      );
      expect(await codeOf(anyone.signUp({ name: "ian", password: "wrong password" }))).toBe(
        Code.AlreadyExists,
      );
      expect(await codeOf(anyone.signUp({ name: "ian", password }))).toBeUndefined();
      expect(await codeOf(anyone.getHistory({ partner: "ian" }))).toBe(Code.Unauthenticated);
      const message = { to: "ian", session: crypto.randomUUID(), sequence: 1 };
      expect(await codeOf(ian.sendMessage({ ...message, to: "gil", text: "x".repeat(2_001) }))).toBe(
        Code.InvalidArgument,
      );
      const codes = await Promise.all(
        Array.from({ length: 100 }, () => codeOf(ian.getHistory({ partner: "gil" }))),
      );
      expect(codes).toContain(Code.ResourceExhausted);
      await ian.signOut({});
      expect(await codeOf(ian.getHistory({ partner: "gil" }))).toBe(Code.Unauthenticated);
    });

    it("serves the page for a link to which a query was added", async () => {
      expect((await fetch(`${server.url}/?utm_source=mail`)).status).toBe(200);
    });

    it("keeps running whenever its callers disconnect (C10)", async () => {
      const other = await ChatServer.start(cluster());
      const port = Number(new URL(other.url).port);
      const paths = ["/", ...ChatService.methods.map(({ name }) => `/${ChatService.typeName}/${name}`)];
      for (let first = 0; first < 1_000; first += 50) {
        await Promise.all(
          Array.from({ length: 50 }, (_, at) => new HastyCaller(first + at, paths).call(port)),
        );
        expect((await fetch(other.url, { method: "OPTIONS" })).status).toBe(204);
      }
      expect(await other.stop()).toBe(0);
    });

    it("ends when it is told to, and takes itself off the list of servers", async () => {
      const other = await ChatServer.start(cluster());
      const key = `chat/live/servers/${other.url}`;
      const store = cluster().client();
      await expect.poll(async () => (await store.get(key)).keyValue).toBeDefined();
      expect(await other.stop()).toBe(0);
      expect((await store.get(key)).keyValue).toBeUndefined();
    });
  });
});
