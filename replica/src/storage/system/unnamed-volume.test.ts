import { expect, test } from "vitest";
import { mountIn } from "./mount.ts";
import { unnamedVolumeAt } from "./unnamed-volume.ts";

const id = "7".repeat(64);
const unnamed = `/var/lib/docker/volumes/${id}/_data`;
const named = "/var/lib/docker/volumes/rstore_r1/_data";

function mountinfo(...mounts: readonly (readonly [source: string, point: string])[]): string {
  const lines = [["/", "/"], ...mounts].map(
    ([source, point]) => `215 195 254:0 ${source} ${point} rw,relatime master:36 - ext4 /dev/vda rw\n`,
  );
  return lines.join("");
}

function unnamedVolumeIn(mounts: string, directory: string): string | undefined {
  return unnamedVolumeAt(mountIn(mounts, directory));
}

test("finds the volume of the image when the named one is mounted at a misspelt path", () => {
  const mounts = mountinfo([unnamed, "/var/lib/rstore"], [named, "/var/lib/rstor"]);
  expect(unnamedVolumeIn(mounts, "/var/lib/rstore")).toBe(id);
  expect(unnamedVolumeIn(mounts, "/var/lib/rstore/r1")).toBe(id);
});

test("finds the volume of the image when the named one is mounted above it", () => {
  expect(
    unnamedVolumeIn(mountinfo([unnamed, "/var/lib/rstore"], [named, "/var/lib"]), "/var/lib/rstore"),
  ).toBe(id);
});

test("finds a volume on a disk for volumes, at a path with a space", () => {
  expect(unnamedVolumeIn(mountinfo([`/${id}/_data`, "/my\\040data"]), "/my data")).toBe(id);
});

test.each([
  ["a named volume", mountinfo([named, "/data"])],
  ["a named volume within an unnamed one", mountinfo([named, "/data/r1"], [unnamed, "/data"])],
  ["a named volume that hides an unnamed one", mountinfo([unnamed, "/data"], [named, "/data"])],
  ["an unnamed volume at a path with the same beginning", mountinfo([unnamed, "/dat"])],
  ["no volume", mountinfo()],
])("reports nothing for %s", (_, mounts) => {
  expect(unnamedVolumeIn(mounts, "/data/r1")).toBeUndefined();
});
