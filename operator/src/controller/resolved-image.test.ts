import { expect, it } from "vitest";
import { resolvedImage } from "./resolved-image.ts";

const old = { repository: "registry.example/rstore-replica", defaultVersion: "1.0.0" };
const next = { repository: "elsewhere.example/replica", defaultVersion: "1.1.0" };
const clusterId = "c71f591cbc72cbe9";
const idle = { isInUse: false };

it("another operator keeps the image, so that no pod is restarted (E15)", () => {
  for (const spec of [{}, { version: "0.9.0" }, { image: "mine:1" }]) {
    const image = resolvedImage(spec, {}, old, idle);
    expect(resolvedImage(spec, { image, clusterId }, next, idle)).toBe(image);
  }
});

it("a store without a cluster takes the image of an operator whose settings were corrected", () => {
  const image = resolvedImage({}, {}, old, idle);
  expect(resolvedImage({}, { image }, next, idle).resolved).toBe("elsewhere.example/replica:1.1.0");
});

it("an edit of the version resolves the image again", () => {
  const image = resolvedImage({}, {}, old, idle);
  expect(image).toEqual({ requested: "", resolved: "registry.example/rstore-replica:1.0.0" });
  expect(resolvedImage({ version: "1.0.0" }, { image, clusterId }, next, idle)).toEqual({
    requested: "version 1.0.0",
    resolved: "elsewhere.example/replica:1.0.0",
  });
  expect(resolvedImage({ image: "mine:1" }, { image, clusterId }, next, idle).resolved).toBe("mine:1");
});

it("an image with the name of a version is not taken for one", () => {
  const image = resolvedImage({ version: "1.0.0" }, {}, old, idle);
  expect(resolvedImage({ image: "1.0.0" }, { image, clusterId }, old, idle).resolved).toBe("1.0.0");
});

it("a store keeps its image while a pod restores its backup", () => {
  const image = resolvedImage({}, {}, old, idle);
  expect(resolvedImage({}, { image }, next, { image: image.resolved, isInUse: true })).toBe(image);
});

it("a store that has lost its status keeps the image of its pods, unless the spec names another one", () => {
  const present = { image: "registry.example/rstore-replica:0.1.0", isInUse: true };
  expect(resolvedImage({}, {}, next, present)).toEqual({ requested: "", resolved: present.image });
  expect(resolvedImage({ version: "1.0.0" }, {}, next, present).resolved).toBe(
    "elsewhere.example/replica:1.0.0",
  );
});

it("a store takes the default version when its version is removed from the spec", () => {
  const image = resolvedImage({ version: "0.9.0" }, {}, old, idle);
  const present = { image: image.resolved, isInUse: true };
  expect(resolvedImage({}, { image, clusterId }, old, present).resolved).toBe(
    "registry.example/rstore-replica:1.0.0",
  );
});
