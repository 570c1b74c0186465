import { X509Certificate } from "node:crypto";
import { createAuthority, issueCertificate } from "@rstore/proto/certificates/issue";
import { opensslAuthority } from "@rstore/proto/testing/test-authority";
import { beforeEach, expect, it } from "vitest";
import { FakeKubeClient } from "../../../testing/fake-kube-client.ts";
import type { ReplicatedStoreSpec } from "../../api/v1alpha1/types.ts";
import { splitCertificates } from "../../certificates/store-certificates.ts";
import { KubeError } from "../../kube/kube-error.ts";
import type { V1ConfigMap, V1Secret } from "../../kube/objects.ts";
import { keepServerCertificate } from "./keep-server-certificate.ts";
import { storeFrom } from "./store.ts";

const dayMs = 86_400_000;
const startMs = Date.parse("2026-01-01T00:00:00Z");
const metadata = { name: "demo", namespace: "shop", uid: "u-1" };
const published = "ConfigMap shop/rstore-ca.demo.shop";

let client: FakeKubeClient;
beforeEach(() => {
  client = new FakeKubeClient();
});

type ServerCertificate = NonNullable<NonNullable<ReplicatedStoreSpec["tls"]>["serverCertificate"]>;

function keep(serverCertificate: ServerCertificate = {}, days = 0, name = "demo") {
  const spec = { tls: { serverCertificate } };
  const of = { ...metadata, name };
  const resource = {
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: of,
    spec,
  } as const;
  const nowMs = startMs + days * dayMs;
  return keepServerCertificate({ client, store: storeFrom(resource), nowMs, assertMayAct: () => {} });
}

function issued(): { readonly cert: string; readonly key: string } {
  const { data } = client.objects.get("Secret shop/demo-server-tls") as V1Secret;
  const [cert, key] = ["tls.crt", "tls.key"].map((name) => Buffer.from(data![name]!, "base64").toString());
  return { cert: cert!, key: key! };
}

const certificate = () => new X509Certificate(issued().cert);

const authority = () => (client.objects.get(published) as V1ConfigMap | undefined)?.data?.["ca.crt"];

const given = (data: Record<string, string | Buffer>): V1Secret => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name: "mine", namespace: "shop" },
  data: Object.fromEntries(
    Object.entries(data).map(([key, text]) => [key, Buffer.from(text).toString("base64")]),
  ),
});

it.each([
  "demo",
  "demo.shop",
  "demo.shop.svc",
  "demo.shop.svc.cluster.local",
  "demo-peers.shop.svc",
  "demo-0.demo-peers.shop.svc",
  "demo-8.demo-peers.shop.svc.cluster.local",
  "localhost",
])("clients reach the store as %s, and find its authority in a ConfigMap", async (host) => {
  await keep();
  expect(certificate().checkHost(host)).toBeDefined();
  expect(certificate().checkHost("other.shop.svc")).toBeUndefined();
  expect(certificate().verify(new X509Certificate(authority()!).publicKey)).toBe(true);
  expect(certificate().checkIP("127.0.0.1")).toBeDefined();
});

it("issues a new certificate when it is due, or when the hosts change", async () => {
  await keep();
  const first = certificate().serialNumber;
  await keep({}, 29);
  expect(certificate().serialNumber).toBe(first);
  await keep({}, 31);
  const second = certificate().serialNumber;
  expect(second).not.toBe(first);
  const hosts = ["store.example.com", "192.0.2.7", "2001:db8::7"];
  await keep({ hosts }, 31);
  expect(certificate().checkHost("store.example.com")).toBeDefined();
  expect(certificate().checkIP("2001:db8::7")).toBeDefined();
  const third = certificate().serialNumber;
  await keep({ hosts }, 32);
  expect(certificate().serialNumber).toBe(third);
  await keep({}, 32);
  expect(certificate().checkHost("store.example.com")).toBeUndefined();
});

it("publishes both authorities for 30 days before and after the first certificate of a new one", async () => {
  await keep();
  const old = authority()!;
  const first = certificate();
  client.objects.delete("Secret shop/demo-authority");
  await keep({}, 29);
  const both = authority()!;
  expect(both).not.toBe(old);
  expect(both.startsWith(old)).toBe(true);
  await keep({}, 59);
  expect(certificate().serialNumber).toBe(first.serialNumber);
  await keep({}, 61);
  expect(certificate().verify(new X509Certificate(old).publicKey)).toBe(false);
  await keep({}, 90);
  expect(authority()).toBe(both);
  await keep({}, 92);
  expect(authority()).toBe(both.slice(old.length));
});

it("still publishes the old authority when new hosts need a certificate of the new one", async () => {
  await keep();
  client.objects.delete("Secret shop/demo-authority");
  await keep({}, 1);
  const both = authority()!;
  expect(splitCertificates(both)).toHaveLength(2);
  await keep({ hosts: ["store.example.com"] }, 2);
  expect(certificate().checkHost("store.example.com")).toBeDefined();
  expect(authority()).toBe(both);
});

it("owns a ConfigMap that was restored with its namespace", async () => {
  await keep();
  delete client.objects.get(published)!.metadata!.ownerReferences;
  await client.create({ apiVersion: "rstore.dev/v1alpha1", kind: "ReplicatedStore", metadata });
  await keep();
  expect(client.objects.get(published)?.metadata?.ownerReferences?.[0]?.uid).toBe("u-1");
});

it("publishes the authority of a Secret of the user's own, and writes no Secret", async () => {
  await keep();
  const { cert, key } = issued();
  const theirs = authority()!;
  client.objects.clear();
  await client.create(given({ "tls.crt": cert, "tls.key": key, "ca.crt": theirs }));
  await keep({ secretName: "mine" });
  expect(authority()).toBe(theirs);
  expect([...client.objects.keys()]).toEqual(["Secret shop/mine", published]);
});

it("says what the Secret lacks", async () => {
  await expect(keep({ secretName: "mine" })).rejects.toThrow("there is no Secret mine");
  await client.create(given({ "tls.crt": "cert" }));
  await expect(keep({ secretName: "mine" })).rejects.toThrow("the Secret mine has no tls.key");
  client.objects.clear();
  await client.create(given({ "tls.crt": "cert", "tls.key": "key" }));
  await expect(keep({ secretName: "mine" })).rejects.toThrow(
    "in the Secret mine, tls.crt contains no certificate",
  );
});

it("refuses a certificate of the user's own that replicas or clients would refuse", async () => {
  await keep();
  const { cert, key } = issued();
  client.objects.delete("Secret shop/demo-server-tls");
  await keep();
  await client.create(given({ "tls.crt": cert, "tls.key": issued().key }));
  await expect(keep({ secretName: "mine" })).rejects.toThrow("does not belong to the first certificate");
  client.objects.delete("Secret shop/mine");
  await client.create(given({ "tls.crt": cert, "tls.key": key, "ca.crt": authority()! }));
  await keep({ secretName: "mine" });
  await expect(keep({ secretName: "mine" }, 91)).rejects.toThrow("expired at");
  await expect(keep({ secretName: "mine" }, 0, "other")).rejects.toThrow("is not valid for other.shop");
});

const validity = { startsMs: startMs, endsMs: startMs + 90 * dayMs };
const allHosts = ["demo.shop", "*.demo-peers.shop.svc"];

/** Puts a certificate of a new authority into the user's Secret, and returns this authority. */
async function give(hosts: readonly string[], trusted = (own: string) => own): Promise<string> {
  const root = await createAuthority("company", validity);
  const { cert, key } = await issueCertificate(root, { name: "demo", hosts, ...validity });
  client.objects.delete("Secret shop/mine");
  await client.create(given({ "tls.crt": cert, "tls.key": key, "ca.crt": trusted(root.cert) }));
  return root.cert;
}

it("does not publish the authority of a certificate that lacks the host of a replica", async () => {
  const pods = [0, 1, 2].map((slot) => `demo-${slot}.demo-peers.shop.svc`);
  const old = await give(["demo.shop", ...pods]);
  await keep({ secretName: "mine" });
  await give(["demo.shop", ...pods.slice(0, 2)]);
  await expect(keep({ secretName: "mine" })).rejects.toThrow(
    "is not valid for demo-2.demo-peers.shop.svc, at which clients call a replica: add *.demo-peers.shop.svc",
  );
  expect(authority()).toBe(old);
});

it("refuses a certificate that clients can't verify by ca.crt, and accepts several authorities there", async () => {
  const old = await give(allHosts);
  await keep({ secretName: "mine" });
  await give(allHosts, () => "");
  await expect(keep({ secretName: "mine" })).rejects.toThrow("ca.crt is missing");
  await give(allHosts, () => old);
  await expect(keep({ secretName: "mine" })).rejects.toThrow("no authority in ca.crt has issued tls.crt");
  const next = await give(allHosts, (own) => old + own);
  await keep({ secretName: "mine" });
  expect(authority()).toBe(old + next);
});

it("does not publish a private key that ca.crt contains", async () => {
  const { key } = await createAuthority("other", validity);
  const root = await give(allHosts, (own) => own + key);
  await keep({ secretName: "mine" });
  expect(authority()).toBe(root);
});

it("does without the right to read a Secret of the user's own, which the pods mount all the same", async () => {
  client.before = () => {
    throw new KubeError("forbidden", "read Secret");
  };
  await keep({ secretName: "mine" });
  expect(client.objects.size).toBe(0);
});

it("leaves a ConfigMap of others alone", async () => {
  const foreign = { name: "rstore-ca.demo.shop", namespace: "shop" };
  await client.create({ apiVersion: "v1", kind: "ConfigMap", metadata: foreign });
  await expect(keep()).rejects.toThrow("does not belong to this store");
  expect(authority()).toBeUndefined();
});

it.each([
  ["shop", "demo.shop"],
  ["1234", "demo.1234.svc"],
  ["0x1f", "demo.0x1f.svc"],
])("clients of a store in namespace %s get a valid URL with the host %s", async (namespace, host) => {
  const store = storeFrom({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata: { ...metadata, namespace },
    spec: {},
  });
  await keepServerCertificate({ client, store, nowMs: startMs, assertMayAct: () => {} });
  const { data } = client.objects.get(`ConfigMap ${namespace}/rstore-ca.demo.${namespace}`) as V1ConfigMap;
  expect(new URL(data!.endpoints!).hostname).toBe(host);
});

it.each([
  ["in UTF-16", (pem: string) => Buffer.from(`\uFEFF${pem}`, "utf16le")],
  ["indented", (pem: string) => pem.replace(/^/gm, "    ")],
  ["on one line", (pem: string) => JSON.stringify(pem)],
])("reads a Secret whose files are %s, as replicas do, and publishes plain PEM", async (_, saved) => {
  const root = await createAuthority("company", validity);
  const { cert, key } = await issueCertificate(root, { name: "demo", hosts: allHosts, ...validity });
  await client.create(given({ "tls.crt": saved(cert), "tls.key": saved(key), "ca.crt": saved(root.cert) }));
  await keep({ secretName: "mine" });
  expect(authority()).toBe(root.cert);
});

it("an authority is new only once, and the removal of the old one is no news", async () => {
  await keep();
  client.objects.delete("Secret shop/demo-authority");
  const news = [];
  for (const days of [1, 2, 61, 92]) news.push((await keep({}, days))?.hasNew);
  expect(news).toEqual([true, false, false, false]);
  expect(authority()?.match(/BEGIN/g)).toHaveLength(1);
});

/** Puts an authority into the user's Secret, and returns the subjects of the certificates that the client port then sends. */
async function sentWith(authority: { readonly cert: string; readonly key: string }, ca: string) {
  client.objects.delete("Secret shop/mine");
  await client.create(given({ "tls.crt": authority.cert, "tls.key": authority.key, "ca.crt": ca }));
  const store = storeFrom({
    apiVersion: "rstore.dev/v1alpha1",
    kind: "ReplicatedStore",
    metadata,
    spec: { tls: { authority: { secretName: "mine" } } },
  });
  await keepServerCertificate({ client, store, nowMs: Date.now(), assertMayAct: () => {} });
  return splitCertificates(issued().cert).map((cert) => new X509Certificate(cert).subject.split("\n").at(-1));
}

it.each(["tls.crt", "ca.crt"])(
  "sends an intermediate authority as soon as it is added to %s",
  async (file) => {
    const root = opensslAuthority({ name: "root" });
    const team = opensslAuthority({ name: "team", issuer: root });
    const own = opensslAuthority({ name: "own", issuer: team });
    expect(await sentWith(own, root.cert)).toEqual(["CN=server", "CN=own"]);
    const [cert, ca] =
      file === "tls.crt" ? [own.cert + team.cert, root.cert] : [own.cert, team.cert + root.cert];
    expect(await sentWith({ ...own, cert }, ca)).toEqual(["CN=server", "CN=own", "CN=team"]);
    const completed = issued();
    await sentWith({ ...own, cert }, ca);
    expect(issued()).toEqual(completed);
  },
);

it("keeps the chain that clients know when the authority is replaced or gets another root", async () => {
  const [root, next] = [opensslAuthority({ name: "root" }), opensslAuthority({ name: "next" })];
  const own = opensslAuthority({ name: "own", issuer: root });
  await sentWith(own, root.cert);
  const first = issued();
  const team = opensslAuthority({ name: "team", issuer: next });
  await sentWith(opensslAuthority({ name: "own", issuer: team, key: own.key }), team.cert + next.cert);
  expect(issued()).toEqual(first);
  await sentWith(opensslAuthority({ name: "other", issuer: team }), team.cert + next.cert);
  expect(issued()).toEqual(first);
});

it("sends the renewed copy of an intermediate authority at once, but not a copy from another root", async () => {
  const [root, next] = [opensslAuthority({ name: "root" }), opensslAuthority({ name: "next" })];
  const ending = opensslAuthority({ name: "team", issuer: root, days: 8 });
  const own = opensslAuthority({ name: "own", issuer: ending });
  await sentWith(own, ending.cert + root.cert);
  const [first, trusted] = [issued(), authority()];

  const renewed = opensslAuthority({ name: "team", issuer: root, key: ending.key });
  await sentWith(own, renewed.cert + root.cert);
  const updated = { cert: first.cert.replace(ending.cert, renewed.cert), key: first.key };
  expect(issued()).toEqual(updated);
  expect(authority()).toBe(trusted);

  await sentWith(own, opensslAuthority({ name: "team", issuer: next, key: ending.key }).cert + next.cert);
  expect(issued()).toEqual(updated);
});
