import { PassThrough } from "node:stream";
import { gzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { textLines } from "./text-lines.ts";

async function linesOf(...chunks: readonly (Uint8Array | string)[]): Promise<string[]> {
  const lines: string[] = [];
  const source = (async function* () {
    yield* chunks;
  })();
  for await (const { number, text } of textLines(source, "keys")) {
    expect(number).toBe(lines.length + 1);
    lines.push(text);
  }
  return lines;
}

function utf16(text: string, isBigEndian: boolean): Buffer {
  const bytes = Buffer.from(`\ufeff${text}`, "utf16le");
  return isBigEndian ? bytes.swap16() : bytes;
}

describe("the lines of a text", () => {
  test("close their source when the reader stops at the first one", async () => {
    const source = new PassThrough();
    source.write("one\n");
    for await (const _ of textLines(source, "keys")) break;
    expect(source.destroyed).toBe(true);
  });

  const text = "one é\n\nthree";
  test.each([
    ["as programs write it", Buffer.from(text)],
    ["with an end after the last line", Buffer.from(`${text}\n`)],
    ["with CRLF", Buffer.from(text.replaceAll("\n", "\r\n"))],
    ["with a byte-order mark", Buffer.from(`\ufeff${text}`)],
    ["in UTF-16, as PowerShell writes it", utf16(text.replaceAll("\n", "\r\n"), false)],
    ["in UTF-16 with the high byte first", utf16(text, true)],
    ["compressed", gzipSync(text)],
    ["compressed in two parts", Buffer.concat([gzipSync("one é\n"), gzipSync("\nthree")])],
    ["compressed, with a byte-order mark", gzipSync(`\ufeff${text}`)],
  ])("are the same %s, however it arrives", async (_name, bytes) => {
    const wanted = ["one é", "", "three"];
    expect(await linesOf(bytes)).toEqual(wanted);
    expect(await linesOf(...Array.from(bytes, (byte) => Buffer.of(byte)))).toEqual(wanted);
  });

  test("an empty text has no lines", async () => {
    expect(await linesOf()).toEqual([]);
    expect(await linesOf("")).toEqual([]);
  });

  test("are returned before the text ends", async () => {
    let isAsked = false;
    const source = (async function* () {
      yield Buffer.from("\n");
      isAsked = true;
      yield Buffer.from("x");
    })();
    const lines = textLines(source, "keys");
    expect((await lines.next()).value).toEqual({ number: 1, text: "" });
    expect(isAsked).toBe(false);
  });

  test("are reported if they can't be read", async () => {
    await expect(linesOf("a\n", Buffer.of(0xe9))).rejects.toThrow("keys, line 2: is not UTF-8");
    await expect(linesOf(gzipSync(text).subarray(0, -9))).rejects.toThrow("keys is damaged or incomplete");
  });
});
