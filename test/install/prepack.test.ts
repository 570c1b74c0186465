import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

test("prepack builds the client, because prepare can't recognize an install from git by pnpm", () => {
  const { scripts } = JSON.parse(readFileSync(new URL("../../package.json", import.meta.url), "utf8"));
  expect(scripts.prepack).toContain("npm run build -w @rstore/client");
});
