import { type Mount, mountOf } from "./mount.ts";

/** Docker and Podman store an unnamed volume under a random id of 64 hexadecimal digits. */
const UNNAMED_VOLUME = /\/([0-9a-f]{64})\/_data(\/|$)/;

/** The id of the unnamed container volume that contains this directory, if there is one. Works only on Linux. */
export async function unnamedVolumeOf(directory: string): Promise<string | undefined> {
  return unnamedVolumeAt(await mountOf(directory));
}

export function unnamedVolumeAt(mount: Mount | undefined): string | undefined {
  return UNNAMED_VOLUME.exec(mount?.source ?? "")?.[1];
}
