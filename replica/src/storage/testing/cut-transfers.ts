import type { FileHandle } from "node:fs/promises";
import { vi } from "vitest";

/** Makes each read and write of the file transfer at most three bytes. The system may end either early without an error. */
export function cutTransfers(handle: FileHandle): FileHandle {
  for (const method of ["read", "write"] as const) {
    const whole = handle[method];
    vi.spyOn(handle, method).mockImplementation((...[data, offset, length, position]: readonly unknown[]) =>
      Reflect.apply(whole, handle, [data, offset, Math.min(Number(length), 3), position]),
    );
  }
  return handle;
}
