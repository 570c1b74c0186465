import { Client } from "@rstore/client";
import { issueAdministrator } from "@rstore/operator/internal/certificates/store-certificates";
import { ReplicaClient } from "@rstore/operator/internal/member/replica-client";
import type { Issued } from "@rstore/proto/certificates/issue";
import { opensslAuthority } from "@rstore/proto/testing/test-authority";
import { expect, it, onTestFinished } from "vitest";
import { buildPrograms } from "../kubernetes/programs.ts";
import { Imitation } from "../kubernetes/stand-in/imitation.ts";
import { lightLoad, startWriters } from "./writers.ts";

it("members follow the intermediate authority of a company without a failed call, and refuse its other ones", {
  timeout: 600_000,
}, async () => {
  const { replica } = await buildPrograms();
  const imitation = new Imitation(replica, { issuer: "https://issuer", keys: '{"keys":[]}' });
  onTestFinished(() => imitation.stop());
  process.env.RSTORE_TEST_POD_NAMES = imitation.names;
  await import("../kubernetes/stand-in/pod-names.ts");
  const root = opensslAuthority({ name: "root" });
  const intermediate = (): Issued => opensslAuthority({ name: "demo", issuer: root });
  const give = ({ cert, key }: Issued): void =>
    imitation.giveSecret("company", { "tls.crt": cert, "tls.key": key, "ca.crt": root.cert });
  const [first, next, other] = [intermediate(), intermediate(), intermediate()];
  give(first);
  const authority = { secretName: "company" };
  await imitation.start({ replicas: 3, tls: { clients: "Required", members: "Required", authority } });

  const client = new Client({ endpoints: imitation.urls, tls: { ca: root.cert }, timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  const writers = startWriters(client, 3, lightLoad);
  // After the copy of the new authority, after each of the members' three steps, and when clients are given both authorities.
  expect(await imitation.replaceAuthority(() => give(next))).toBe(5);
  expect(await writers.stop()).toEqual([]);
  expect(writers.written()).toBeGreaterThan(50);

  const [clientUrl = ""] = imitation.urls;
  const peerUrl = clientUrl.replace("https:", "http:").replace(":4001", ":4101");
  const callWith = async (issuer: Issued): Promise<unknown> => {
    const { cert, key } = await issueAdministrator(issuer, "operator", Date.now());
    const tls = { cert: cert + issuer.cert, key, ca: imitation.authority, isRequired: true };
    return new ReplicaClient({ clientUrl, peerUrl, tls }).identity();
  };
  expect(await callWith(next)).toBeDefined();
  await expect(callWith(other)).rejects.toThrow("HTTP 400");
  // The members read the files without the old authority a moment later.
  const outcome = () => callWith(first).then(() => "served", String);
  await expect.poll(outcome).toContain("HTTP 400");
});
