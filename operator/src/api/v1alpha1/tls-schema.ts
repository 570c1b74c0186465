import * as z from "zod";
import { cel } from "./schema-parts.ts";

const serverCertificateSchema = z
  .object({
    hosts: z
      .array(
        z
          .string()
          .max(253)
          .regex(/^(\*\.)?[A-Za-z0-9.:-]+$/),
      )
      .max(32)
      .optional()
      .describe(
        "Further host names and addresses for which the operator's certificate is valid, such as those of a load balancer.",
      ),
    secretName: z
      .string()
      .min(1)
      .max(253)
      .optional()
      .describe(
        "Secret with a certificate of your own, as cert-manager writes it: `tls.crt`, `tls.key` and `ca.crt`. Absent: the operator issues one for the names of the Services and pods.",
      ),
  })
  .meta(
    cel({
      rule: "!(has(self.hosts) && has(self.secretName))",
      message: "give hosts or secretName, not both: hosts are for the operator's certificate",
    }),
  )
  .describe("The certificate of the ports for clients and metrics.");

const authoritySchema = z
  .object({
    secretName: z
      .string()
      .min(1)
      .max(253)
      .describe(
        "Secret with `tls.crt` and `tls.key` of an authority, and its root as `ca.crt`, as cert-manager writes it for a Certificate with `isCA: true`. For this store alone: whoever has a certificate of this authority can be a member.",
      ),
  })
  .describe(
    "An authority of your own, which issues the certificates of members, operator and clients' port. Absent: the operator makes one for the store.",
  );

// No mode is called "Off", which YAML 1.1 reads as a boolean.
export const tlsSchema = z
  .object({
    members: z
      .enum(["Disabled", "Required"])
      .optional()
      .describe(
        "Required: members and the operator identify each other by certificates, which the operator issues and renews. A running store changes over while it serves: its pods are replaced twice, one after another. Absent: a new store begins with Required, unless it has an image of its own, or the operator may not write Secrets; a running store stays as it is.",
      ),
    clients: z
      .enum(["Disabled", "Optional", "Required"])
      .default("Disabled")
      .describe(
        "Optional: the client port serves TLS and plain connections, so that clients can change over one by one. Required: it refuses plain connections. Replicas of 0.1.0 have no TLS.",
      ),
    metrics: z
      .enum(["Disabled", "Optional", "Required"])
      .default("Disabled")
      .describe(
        "The same for the metrics port, with the same certificate. Probes and the chart's PodMonitor follow it.",
      ),
    serverCertificate: serverCertificateSchema.optional(),
    authority: authoritySchema.optional(),
  })
  .describe("TLS.");
