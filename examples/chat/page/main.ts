import { Code, ConnectError } from "@connectrpc/connect";
import type { FollowResponse } from "../gen/chat/v1/chat_pb.ts";
import { Connection } from "./connection.ts";
import { ConversationList } from "./conversation-list.ts";
import { ConversationView } from "./conversation-view.ts";
import { byId, keepBottomInView } from "./dom.ts";
import { Outbox } from "./outbox.ts";

/** A busy server computes the digest of a password for a while. */
const passwordTimeoutMs = 30_000;
/** Some browsers end a composition before the Enter that confirms it, and mark that key only by this code. */
const inputMethodKeyCode = 229;

const connection = new Connection((isConnected) => {
  byId("status").hidden = isConnected;
  byId("status").textContent = isConnected ? "" : "Connecting …";
});
const outbox = new Outbox(connection, show);
const list = new ConversationList();
const signedOut = new AbortController();
/** The text that was typed and not sent, by partner. */
const drafts = new Map<string, string>();
let view: ConversationView | undefined;

/** Shows the chat until the person signs out, here or elsewhere. */
async function run(token: string): Promise<void> {
  connection.token = token;
  localStorage.token = token;
  byId("me").textContent = token.split(".")[0]!;
  byId("welcome").hidden = true;
  byId("chat").hidden = false;
  openFromAddress();
  while (!signedOut.signal.aborted) {
    try {
      let hasBegun = false;
      for await (const changes of connection.follow(signedOut.signal)) {
        apply(changes);
        if (hasBegun || changes.revision === 0n) continue;
        hasBegun = true;
        // A change after the history was read, and before the stream began, is in neither of them.
        void view?.reload().then(show);
      }
    } catch (error) {
      if (ConnectError.from(error).code !== Code.OutOfRange) break;
      // The page was cut off for so long that the changes since then are not kept any more, or the store was restored.
      list.clear();
      openFromAddress();
    }
  }
  localStorage.removeItem("token");
  location.assign("/");
}

function apply(changes: FollowResponse): void {
  for (const message of changes.messages) outbox.remove(message);
  list.apply(changes);
  view?.apply(changes);
  show();
}

function show(): void {
  list.show(view?.partner);
  view?.show();
  markRead();
}

function markRead(): void {
  const conversation = list.get(view?.partner);
  if (conversation === undefined || conversation.unread === 0 || document.hidden) return;
  const { partner, newest, unread } = conversation;
  conversation.unread = 0;
  connection
    .callUnlessTooFast((chat, options) => chat.markRead({ partner, number: newest!.number }, options))
    .catch(() => {
      // There were too many calls. The next response of the stream tries it again.
      conversation.unread = unread;
    });
}

/** The address names the open conversation: /#ada. */
function openFromAddress(): void {
  const partner = location.hash.slice(1);
  document.body.classList.toggle("open", partner !== "");
  const field = byId<HTMLTextAreaElement>("text");
  if (view !== undefined) drafts.set(view.partner, field.value);
  field.value = drafts.get(partner) ?? "";
  view = undefined;
  if (partner !== "") {
    const opened = new ConversationView(partner, connection, outbox);
    view = opened;
    void opened.loadEarlier().then(show);
    // On a phone the keyboard would cover the conversation.
    if (matchMedia("(hover: hover)").matches) field.focus();
  }
  byId("messages").replaceChildren();
  show();
}

async function signIn(event: SubmitEvent): Promise<void> {
  event.preventDefault();
  const form = event.target as HTMLFormElement;
  const { name = "", password = "" } = Object.fromEntries(new FormData(form)) as Record<string, string>;
  const method = (event.submitter as HTMLButtonElement).value === "signUp" ? "signUp" : "signIn";
  const problem = byId("problem");
  problem.textContent = "";
  try {
    const { token } = await connection.callUnlessTooFast<{ token: string }>((chat) =>
      chat[method]({ name, password }, { timeoutMs: passwordTimeoutMs }),
    );
    form.reset();
    void run(token);
  } catch (error) {
    problem.textContent = ConnectError.from(error).rawMessage;
  }
}

function send(): void {
  const field = byId<HTMLTextAreaElement>("text");
  if (view === undefined || field.value.trim() === "") return;
  outbox.add(view.partner, field.value.trim());
  field.value = "";
  byId("scroller").scrollTop = byId("scroller").scrollHeight;
}

async function leave(method: "signOut" | "deleteAccount"): Promise<void> {
  const question = "Delete your account and all your messages? Others keep what they received.";
  if (method === "deleteAccount" && !confirm(question)) return;
  await connection.call<unknown>((chat, options) => chat[method]({}, options));
  signedOut.abort();
}

byId("sign-in").addEventListener("submit", signIn);
byId("sign-out").addEventListener("click", () => leave("signOut"));
byId("delete-account").addEventListener("click", () => leave("deleteAccount"));
byId("back").addEventListener("click", () => {
  location.hash = "";
});
byId("earlier").addEventListener("click", () => view?.loadEarlier().then(show));
byId("find").addEventListener("submit", (event) => {
  event.preventDefault();
  location.hash = byId<HTMLInputElement>("find-name").value;
  byId<HTMLFormElement>("find").reset();
});
byId("write").addEventListener("submit", (event) => {
  event.preventDefault();
  send();
});
byId("text").addEventListener("keydown", (event) => {
  const isComposing = event.isComposing || event.keyCode === inputMethodKeyCode;
  if (event.key !== "Enter" || event.shiftKey || isComposing) return;
  event.preventDefault();
  send();
});
addEventListener("hashchange", openFromAddress);
addEventListener("visibilitychange", show);
addEventListener("beforeunload", (event) => {
  if (outbox.waiting.some(({ problem }) => problem === undefined)) event.preventDefault();
});
keepBottomInView(byId("scroller"));

if (typeof localStorage.token === "string") void run(localStorage.token);
else byId("welcome").hidden = false;
