import { expect, it } from "vitest";
import { resolvedImage } from "./resolved-image.ts";

const old = { repository: "registry.example/rstore-replica", defaultVersion: "1.0.0" };
const next = { repository: "elsewhere.example/replica", defaultVersion: "1.1.0" };
const clusterId = "c71f591cbc72cbe9";

it("another operator keeps the image, so that no pod is restarted (E15)", () => {
  for (const spec of [{}, { version: "0.9.0" }, { image: "mine:1" }]) {
    const image = resolvedImage(spec, {}, old);
    expect(resolvedImage(spec, { image, clusterId }, next)).toBe(image);
  }
});

it("a store without a cluster takes the image of an operator whose settings were corrected", () => {
  const image = resolvedImage({}, {}, old);
  expect(resolvedImage({}, { image }, next).resolved).toBe("elsewhere.example/replica:1.1.0");
});

it("an edit of the version resolves the image again", () => {
  const image = resolvedImage({}, {}, old);
  expect(image).toEqual({ requested: "", resolved: "registry.example/rstore-replica:1.0.0" });
  expect(resolvedImage({ version: "1.0.0" }, { image, clusterId }, next)).toEqual({
    requested: "version 1.0.0",
    resolved: "elsewhere.example/replica:1.0.0",
  });
  expect(resolvedImage({ image: "mine:1" }, { image, clusterId }, next).resolved).toBe("mine:1");
});

it("an image with the name of a version is not taken for one", () => {
  const image = resolvedImage({ version: "1.0.0" }, {}, old);
  expect(resolvedImage({ image: "1.0.0" }, { image, clusterId }, old).resolved).toBe("1.0.0");
});
