import { readFileSync } from "node:fs";
import type { RequestListener } from "node:http";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const headers = {
  "cache-control": "no-cache",
  // No script but the page's own. It calls all chat servers.
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src *; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
};

/** Serves the web page. Its script is compiled once, at the start. */
export async function servePage(): Promise<RequestListener> {
  const folder = fileURLToPath(new URL("../page/", import.meta.url));
  const options = { bundle: true, minify: true, format: "esm", write: false } as const;
  const { outputFiles } = await build({ entryPoints: [`${folder}main.ts`], ...options });
  const files = new Map([
    ["/", { type: "text/html; charset=utf-8", body: readFileSync(`${folder}index.html`) }],
    ["/style.css", { type: "text/css", body: readFileSync(`${folder}style.css`) }],
    ["/main.js", { type: "text/javascript", body: outputFiles[0]!.contents }],
  ]);
  return ({ url = "" }, response) => {
    const file = files.get(url.split("?", 1)[0]!);
    if (file === undefined) response.writeHead(404).end("not found\n");
    else response.writeHead(200, { ...headers, "content-type": file.type }).end(file.body);
  };
}
