import { X509Certificate } from "node:crypto";
import { type OpensslRequest, opensslAuthority } from "@rstore/proto/testing/test-authority";
import { beforeEach, describe, expect, it } from "vitest";
import { FakeKubeClient } from "../../../testing/fake-kube-client.ts";
import type { V1Secret } from "../../kube/objects.ts";
import { keepCertificates, type StoreCertificates } from "./keep-certificates.ts";
import { memberIn } from "./names.ts";
import { storeFrom } from "./store.ts";

const dayMs = 86_400_000;
const startMs = Date.parse("2026-01-01T00:00:00Z");
const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
const store = storeFrom({ apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec: {} });

let client: FakeKubeClient;
let writes: string[];
beforeEach(() => {
  client = new FakeKubeClient();
  writes = [];
  isConfirmed = true;
  client.before = (call, name) => {
    if (call === "apply") writes.push(name);
  };
});

/** Whether all replicas have read the newest files. */
let isConfirmed: boolean;
const keep = (days: number, before?: StoreCertificates, assertMayAct = () => {}) =>
  keepCertificates(
    { client, store, nowMs: startMs + days * dayMs, assertMayAct },
    before,
    async () => isConfirmed,
  );
const read = (name: string, key: string) => {
  const secret = client.objects.get(`Secret shop/${name}`) as V1Secret;
  return Buffer.from(secret.data![key]!, "base64").toString();
};
const certificateOf = (name: string) => new X509Certificate(read(name, "tls.crt"));

it("makes an authority, and a certificate for the names of all members of this store", async () => {
  const { administrator } = await keep(0);
  const authority = certificateOf("demo-authority");
  const member = certificateOf("demo-member-tls");
  expect(member.verify(authority.publicKey)).toBe(true);
  expect(read("demo-member-tls", "ca.crt")).toBe(authority.toString());
  const host = (slot: number, name = "demo") =>
    new URL(memberIn({ name, namespace: "shop" }, slot).peerUrl).hostname;
  expect(member.checkHost(host(0))).toBeDefined();
  expect(member.checkHost(host(8))).toBeDefined();
  expect(member.checkHost(host(0, "other"))).toBeUndefined();
  expect(new X509Certificate(administrator.cert).subject).toContain("O=rstore:administrators");
  expect(client.objects.get("Secret shop/demo-authority")?.metadata?.ownerReferences?.[0]?.uid).toBe("u-1");
});

it("issues certificates for 90 days, and new ones after 30", async () => {
  const first = await keep(0);
  expect(Date.parse(certificateOf("demo-member-tls").validTo)).toBe(startMs + 90 * dayMs);
  const { serialNumber } = certificateOf("demo-member-tls");
  const later = await keep(29, first);
  expect(writes).toEqual(["demo-authority", "demo-member-tls"]);
  expect(later.administrator).toEqual(first.administrator);
  const last = await keep(31, later);
  expect(writes).toEqual(["demo-authority", "demo-member-tls", "demo-member-tls"]);
  expect(certificateOf("demo-member-tls").serialNumber).not.toBe(serialNumber);
  expect(last.administrator.cert).not.toBe(first.administrator.cert);
});

it("goes over to a new authority in steps, each after all members have confirmed the one before", async () => {
  const first = await keep(0);
  const old = read("demo-authority", "tls.crt");
  const { serialNumber } = certificateOf("demo-member-tls");
  client.objects.delete("Secret shop/demo-authority");
  isConfirmed = false;

  const second = await keep(1, first);
  const both = old + read("demo-authority", "tls.crt");
  expect(read("demo-member-tls", "ca.crt")).toBe(both);
  expect(await keep(2, second)).toEqual(second);
  expect(second).toMatchObject({ administrator: { ...first.administrator, ca: both }, isChanging: true });
  expect(certificateOf("demo-member-tls").serialNumber).toBe(serialNumber);

  isConfirmed = true;
  const third = await keep(3, second);
  expect(read("demo-member-tls", "ca.crt")).toBe(both);
  const { publicKey } = certificateOf("demo-authority");
  expect(certificateOf("demo-member-tls").verify(publicKey)).toBe(true);
  expect(new X509Certificate(third.administrator.cert).verify(publicKey)).toBe(true);

  isConfirmed = false;
  expect(await keep(4, third)).toEqual(third);
  isConfirmed = true;
  const last = await keep(5, third);
  expect(last.isChanging).toBe(false);
  expect(read("demo-member-tls", "ca.crt")).toBe(read("demo-authority", "tls.crt"));
});

it("gives a restarted operator the members' certificate as a fallback until they trust the new authority", async () => {
  await keep(0);
  client.objects.delete("Secret shop/demo-authority");
  isConfirmed = false;
  const restarted = await keep(1);
  const [cert, key] = [read("demo-member-tls", "tls.crt"), read("demo-member-tls", "tls.key")];
  expect(restarted.administrator.fallback).toEqual({ cert, key });
  isConfirmed = true;
  expect((await keep(2, restarted)).administrator.fallback).toBeUndefined();
});

it("replaces the certificate of an old authority before it ends, even if a member never confirms the new one", async () => {
  const first = await keep(0);
  client.objects.delete("Secret shop/demo-authority");
  isConfirmed = false;
  await keep(59, first);
  expect(certificateOf("demo-member-tls").verify(certificateOf("demo-authority").publicKey)).toBe(false);
  await keep(61, first);
  expect(certificateOf("demo-member-tls").verify(certificateOf("demo-authority").publicKey)).toBe(true);
});

it("trusts the old authority after a renewal, as long as a member may have its certificate", async () => {
  await keep(0);
  client.objects.delete("Secret shop/demo-authority");
  await keep(1);
  await keep(2);
  const [both, cert] = [read("demo-member-tls", "ca.crt"), read("demo-member-tls", "tls.crt")];
  expect(both).not.toBe(read("demo-authority", "tls.crt"));
  isConfirmed = false;
  await keep(33);
  expect(read("demo-member-tls", "tls.crt")).not.toBe(cert);
  expect(read("demo-member-tls", "ca.crt")).toBe(both);
});

it("replaces an authority after a third of its ten years", async () => {
  await keep(0);
  const { serialNumber } = certificateOf("demo-authority");
  await keep(1210);
  expect(certificateOf("demo-authority").serialNumber).toBe(serialNumber);
  await keep(1220);
  expect(certificateOf("demo-authority").serialNumber).not.toBe(serialNumber);
});

it("replaces certificates of an operator whose clock was ahead, and the trusted authority stays", async () => {
  await keep(0);
  const authority = read("demo-member-tls", "ca.crt");
  const ahead = await keep(40);
  await keep(1, ahead);
  expect(Date.parse(certificateOf("demo-member-tls").validFrom)).toBeLessThan(startMs + dayMs);
  expect(read("demo-member-tls", "ca.crt")).toBe(authority);
});

it("replaces an authority of an operator whose clock was ahead, which no replica can confirm", async () => {
  await keep(40);
  isConfirmed = false;
  await keep(0);
  await keep(0);
  for (const name of ["demo-authority", "demo-member-tls"])
    expect(Date.parse(certificateOf(name).validFrom)).toBeLessThan(startMs);
});

it("owns Secrets that were restored with their namespace, so that they end with the store", async () => {
  await keep(0);
  const { serialNumber } = certificateOf("demo-member-tls");
  const secrets = () => [...client.objects.values()].filter(({ kind }) => kind === "Secret");
  for (const secret of secrets()) delete secret.metadata!.ownerReferences;
  await client.create({ apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata });
  await keep(1);
  const owners = secrets().map(({ metadata }) => metadata?.ownerReferences?.[0]?.uid);
  expect(owners).toEqual(["u-1", "u-1"]);
  expect(certificateOf("demo-member-tls").serialNumber).toBe(serialNumber);
});

it("replaces Secrets that were copied from another namespace at once, so that no copy of a member reaches its original", async () => {
  await keep(0);
  for (const name of ["demo-authority", "demo-member-tls"]) {
    const secret = client.objects.get(`Secret shop/${name}`) as V1Secret;
    const copied = { name, namespace: "trial", labels: secret.metadata!.labels! };
    client.objects.set(`Secret trial/${name}`, { ...secret, metadata: copied });
  }
  const copy = { ...store, namespace: "trial" };
  await client.create({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { ...metadata, namespace: "trial" },
  });
  const parts = { client, store: copy, nowMs: startMs, assertMayAct: () => {} };
  await keepCertificates(parts, undefined, async () => false);

  const { data } = client.objects.get("Secret trial/demo-member-tls") as V1Secret;
  const text = (key: string) => Buffer.from(data![key]!, "base64").toString();
  const member = new X509Certificate(text("tls.crt"));
  expect(member.verify(certificateOf("demo-authority").publicKey)).toBe(false);
  expect(member.checkHost(new URL(memberIn(copy, 0).peerUrl).hostname)).toBeDefined();
  expect(text("ca.crt")).not.toContain(read("demo-authority", "tls.crt"));
});

it("keeps the authority of a store whose name is too long for a certificate", async () => {
  const long = { ...store, namespace: "n".repeat(63) };
  const parts = { client, store: long, nowMs: startMs, assertMayAct: () => {} };
  await keepCertificates(parts, await keepCertificates(parts, undefined, async () => true), async () => true);
  expect(writes).toEqual(["demo-authority", "demo-member-tls"]);
});

it("replaces a damaged certificate", async () => {
  await keep(0);
  const secret = client.objects.get("Secret shop/demo-member-tls") as V1Secret;
  const data = { ...secret.data, "tls.crt": Buffer.from("damaged").toString("base64") };
  client.objects.set("Secret shop/demo-member-tls", { ...secret, data } as V1Secret);
  await keep(1);
  expect(certificateOf("demo-member-tls").verify(certificateOf("demo-authority").publicKey)).toBe(true);
});

it("writes nothing when another operator may lead, and leaves a Secret of others alone", async () => {
  const assertMayAct = () => {
    throw new Error("another leads");
  };
  await expect(keep(0, undefined, assertMayAct)).rejects.toThrow("another leads");
  expect(client.objects.size).toBe(0);
  const foreign = {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "demo-authority", namespace: "shop" },
  };
  await client.create(foreign);
  await expect(keep(0)).rejects.toThrow("does not belong to this store");
  expect(writes).toEqual([]);
});

describe("an authority of the user's own", () => {
  const nowMs = Date.now();
  const spec = { tls: { authority: { secretName: "company" } } };
  const resource = { apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata, spec } as const;
  const own = storeFrom(resource);

  const turn = (of = own, days = 0) =>
    keepCertificates(
      { client, store: of, nowMs: nowMs + days * dayMs, assertMayAct: () => {} },
      undefined,
      async () => isConfirmed,
    );
  /** As cert-manager does. Returns the key. */
  const write = (request: Partial<OpensslRequest> = {}): string => {
    const { cert, key } = opensslAuthority({ name: "issuing", ...request });
    const data = { "tls.crt": btoa(cert), "tls.key": btoa(key) };
    const place = { name: "company", namespace: "shop" };
    client.objects.set("Secret shop/company", {
      apiVersion: "v1",
      kind: "Secret",
      metadata: place,
      data,
    } as V1Secret);
    return key;
  };
  const isMemberOf = (authority: string) =>
    certificateOf("demo-member-tls").verify(certificateOf(authority).publicKey);
  const trusted = () => read("demo-member-tls", "ca.crt").split("BEGIN").length - 1;

  /** How many authorities members trust, and whether the newest issued their certificate, after each turn. */
  async function change(of = own, authority = "company"): Promise<readonly unknown[]> {
    const steps: unknown[] = [];
    for (let isChanging = true; isChanging;) {
      ({ isChanging } = await turn(of));
      steps.push([trusted(), isMemberOf(authority)]);
    }
    return steps;
  }
  const wholeChange = [
    [2, false],
    [2, true],
    [1, true],
  ];

  it("takes over from the store's own in steps, is followed by its next key, and gives way again", async () => {
    await turn(store);
    const key = write();
    expect(await change()).toEqual(wholeChange);
    const { serialNumber } = certificateOf("demo-member-tls");
    write({ key });
    expect(await change(), "cert-manager may keep the key").toEqual([
      [2, true],
      [1, true],
    ]);
    expect(certificateOf("demo-member-tls").serialNumber).toBe(serialNumber);
    write();
    expect(await change()).toEqual(wholeChange);
    expect(await change(store, "demo-authority")).toEqual(wholeChange);
  });

  it("is adopted once if another program has written it into the operator's Secret", async () => {
    await turn(store);
    const root = opensslAuthority({ name: "root" });
    const { cert, key } = opensslAuthority({ name: "issuing", issuer: root });
    const secret = client.objects.get("Secret shop/demo-authority") as V1Secret;
    secret.data = { "tls.crt": btoa(cert), "tls.key": btoa(key), "ca.crt": btoa(root.cert) };
    const same = storeFrom({ ...resource, spec: { tls: { authority: { secretName: "demo-authority" } } } });
    for (const _ of wholeChange) await turn(same, 1);
    expect([trusted(), isMemberOf("demo-authority")]).toEqual([1, true]);
    const anchor = new X509Certificate(read("demo-member-tls", "ca.crt"));
    expect(anchor.verify(anchor.publicKey), "members need a self-signed certificate").toBe(true);
    expect(read("demo-authority", "tls.crt")).toBe(anchor.toString() + cert);
  });

  it("waits for every member before each step", async () => {
    write();
    await turn();
    write();
    isConfirmed = false;
    for (let turns = 0; turns < 3; turns += 1) expect((await turn()).isChanging).toBe(true);
    expect([trusted(), isMemberOf("company")]).toEqual([2, false]);
  });

  it("issues until its end after its Secret is gone, but a new store waits for it", async () => {
    await expect(turn()).rejects.toThrow("there is no Secret company");
    write();
    await turn();
    const { serialNumber } = certificateOf("demo-member-tls");
    client.objects.delete("Secret shop/company");
    await turn();
    expect(certificateOf("demo-member-tls").serialNumber).toBe(serialNumber);
    await turn(own, 31);
    expect(certificateOf("demo-member-tls").serialNumber).not.toBe(serialNumber);
    await expect(turn(own, 91)).rejects.toThrow("there is no Secret company");
  });
});
