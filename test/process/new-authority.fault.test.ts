import { createSign, generateKeyPairSync } from "node:crypto";
import { Client } from "@rstore/client";
import { expect, it, onTestFinished } from "vitest";
import { buildPrograms } from "../kubernetes/programs.ts";
import { Imitation } from "../kubernetes/stand-in/imitation.ts";
import { lightLoad, startWriters } from "./writers.ts";

const issuer = "https://issuer";
const site = "system:serviceaccount:web:site";
const access = {
  serviceAccounts: [
    { namespace: "web", name: "site", keys: [{ prefix: "load/", right: "ReadWrite" as const }] },
  ],
};
const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const keys = JSON.stringify({ keys: [{ ...publicKey.export({ format: "jwk" }), kid: "a", alg: "RS256" }] });

/** As an API server issues it. */
function tokenOf(sub: string): string {
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
  const now = Math.floor(Date.now() / 1000);
  const claims = { iss: issuer, sub, aud: ["demo.shop"], iat: now, exp: now + 3600 };
  const text = `${part({ alg: "RS256", kid: "a" })}.${part(claims)}`;
  return `${text}.${createSign("RSA-SHA256").update(text).sign(privateKey, "base64url")}`;
}

it("members and clients go over to a new authority without a failed call, while operators are killed", {
  timeout: 600_000,
}, async () => {
  const { replica } = await buildPrograms();
  const imitation = new Imitation(replica, { issuer, keys });
  onTestFinished(() => imitation.stop());
  process.env.RSTORE_TEST_POD_NAMES = imitation.names;
  await import("../kubernetes/stand-in/pod-names.ts");
  await imitation.start({ replicas: 3, tls: { clients: "Required", members: "Required" }, access });
  const client = new Client({
    endpoints: imitation.urls,
    tls: { ca: imitation.authority },
    auth: { token: () => tokenOf(site) },
  });
  onTestFinished(() => client.close());
  const writers = startWriters(client, 3, lightLoad);
  // After the new authority, after each of the members' three steps, and when clients are given both authorities.
  expect(await imitation.replaceAuthority()).toBe(5);
  expect(await writers.stop()).toEqual([]);
  expect(writers.written()).toBeGreaterThan(50);
  const secrets = [...imitation.privateKeys, tokenOf(site).split(".")[0]!];
  expect(secrets.length).toBeGreaterThan(6);
  const { visible } = imitation;
  expect(visible.get("operator.log")).toContain("step.taken");
  const places = [...visible].filter(([, text]) => secrets.some((secret) => text.includes(secret)));
  expect(places.map(([place]) => place)).toEqual([]);
});
