import { expect, onTestFinished, test, vi } from "vitest";
import { connectByFetch } from "./fetch-connection.ts";

test("a stream gives its connection back when the user leaves the page, and may be retried", async () => {
  const page = new EventTarget();
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("fetch", async (_: string, { signal }: { signal: AbortSignal }) => {
    page.dispatchEvent(new Event("pagehide"));
    signal.throwIfAborted();
    return new Response();
  });
  const options = { requestId: "1", signal: new AbortController().signal };
  const stream = connectByFetch("http://a:4001", () => {}).stream("/watch", new Uint8Array(0), options);
  await expect(stream).rejects.toMatchObject({ reason: "unavailable" });
});
