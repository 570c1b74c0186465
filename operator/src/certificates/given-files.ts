import { certificateOfKey, firstCertificate } from "@rstore/proto/program/pem-files";
import type { Certified } from "./next-certificate.ts";

/** Checks the files of a user's Secret as replicas and `rstore` do. Returns what is wrong with them. `ca` may be empty. */
export function filesRefusal({ cert, key, ca }: Certified): string | undefined {
  try {
    certificateOfKey({
      cert: Buffer.from(cert),
      certFile: "tls.crt",
      key: Buffer.from(key),
      keyFile: "tls.key",
    });
    if (ca.trim() !== "") firstCertificate(Buffer.from(ca), "ca.crt");
  } catch (error) {
    return (error as Error).message;
  }
  return undefined;
}
