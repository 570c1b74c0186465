import * as z from "zod";
import { cel } from "./schema-parts.ts";

const keyMaxCharacters = 1024;

const keysSchema = z
  .object({
    right: z.enum(["Read", "Write", "ReadWrite"]),
    prefix: z
      .string()
      .max(keyMaxCharacters)
      .optional()
      .describe('All keys that begin with it; "" for all keys.'),
    key: z
      .string()
      .min(1)
      .max(keyMaxCharacters)
      .optional()
      .describe("One key, or with `end` the first one of a range."),
    end: z
      .string()
      .min(1)
      .max(keyMaxCharacters)
      .optional()
      .describe("The range from `key` ends before this key."),
  })
  .meta(
    cel(
      { rule: "has(self.prefix) != has(self.key)", message: "give prefix or key" },
      { rule: "!has(self.end) || has(self.key)", message: "end needs key, the first key of the range" },
    ),
  );

const serviceAccountSchema = z.object({
  namespace: z
    .string()
    .max(63)
    .regex(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/),
  name: z
    .string()
    .max(253)
    .regex(/^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$/),
  keys: z.array(keysSchema).max(32).optional().describe("The keys that its pods may read and write."),
  roles: z
    .array(z.string().min(1).max(512))
    .max(16)
    .optional()
    .describe(
      "Roles that `rstore role` has made. `root` permits everything, also to manage users and roles.",
    ),
});

export const accessSchema = z
  .object({
    enabled: z
      .boolean()
      .default(true)
      .describe("False: everybody who reaches the client port may do everything. Users and roles stay."),
    audience: z
      .string()
      .min(1)
      .max(253)
      .optional()
      .describe("The audience that tokens must have. Absent: `NAME.NAMESPACE` of the store."),
    serviceAccounts: z
      .array(serviceAccountSchema)
      .max(128)
      .optional()
      .describe(
        "Who may use the store, with exactly these rights. Other users and roles are left as they are.",
      ),
    metrics: z
      .enum(["Everybody", "Users"])
      .default("Everybody")
      .describe(
        "Who may read metrics and the console. Users: a service account of the list, also without `keys` and `roles`, or a user with a password; everybody else gets only the probes. Needs `tls.metrics`. A change restarts the pods, one after another.",
      ),
  })
  .describe(
    "Access control for pods, by the tokens of their ServiceAccounts. Absent: users and roles are managed by `rstore` alone, so removing the field leaves access control on. Needs `tls.clients`, since tokens could be read on the way.",
  );
