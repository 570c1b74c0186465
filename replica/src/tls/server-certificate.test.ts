import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getCACertificates, setDefaultCACertificates } from "node:tls";
import { createAuthority, type Issued, issueCertificate } from "@rstore/proto/certificates/issue";
import { opensslAuthority } from "@rstore/proto/testing/test-authority";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { readCertificate } from "./certificate.ts";
import { ServerCertificate } from "./server-certificate.ts";

const DAY_MS = 86_400_000;
const nowMs = Math.floor(Date.now() / 1000) * 1000;
const folder = mkdtempSync(join(tmpdir(), "rstore-server-certificate-"));
const files = {
  certFile: join(folder, "a.crt"),
  keyFile: join(folder, "a.key"),
  caFile: join(folder, "ca.crt"),
  clientUrl: "https://a.example:4001",
};
afterAll(() => rmSync(folder, { recursive: true }));

const lasting = (days: number) => ({ startsMs: nowMs - 100 * DAY_MS, endsMs: nowMs + days * DAY_MS });
const issue = (authority: Issued, host = "a.example"): Promise<Issued> =>
  issueCertificate(authority, { name: host, hosts: [host, "localhost"], ...lasting(365) });

function save({ cert, key }: Issued, ...authorities: readonly Issued[]): void {
  writeFileSync(files.certFile, cert);
  writeFileSync(files.keyFile, key);
  writeFileSync(files.caFile, authorities.map((authority) => authority.cert).join(""));
}

async function open(): Promise<ServerCertificate> {
  const certificate = await ServerCertificate.open({ files, port: "clients", readEveryMs: 60_000 });
  onTestFinished(() => certificate.close());
  return certificate;
}

/** A refusal is reported at the second reading. */
async function readTwice(certificate: ServerCertificate): Promise<void> {
  await certificate.read();
  await certificate.read();
}

describe("a certificate for another host", () => {
  test("does not replace one for the host that clients are sent to", async () => {
    const root = await createAuthority("root", lasting(1000));
    save(await issue(root), root);
    const certificate = await open();
    const { current } = certificate;
    save(await issue(root, "b.example"), root);
    await readTwice(certificate);
    expect(certificate.current).toBe(current);
    expect(certificate.problems(nowMs)).toEqual([
      expect.stringContaining("is not used: it is not valid for a.example, the host of --client-advertise"),
    ]);
    save(await issue(root), root);
    await certificate.read();
    expect(certificate.current).not.toBe(current);
    expect(certificate.problems(nowMs)).toEqual([]);
  });

  test("is used and renewed if the replica started with one, such as that of a load balancer", async () => {
    const root = await createAuthority("root", lasting(1000));
    save(await issue(root, "balancer.example"), root);
    const certificate = await open();
    const { current } = certificate;
    save(await issue(root, "balancer.example"), root);
    await readTwice(certificate);
    expect(certificate.current).not.toBe(current);
    expect(certificate.problems(nowMs)).toEqual([]);
  });
});

describe("a renewed certificate", () => {
  const root = opensslAuthority({ name: "root" });
  const site = opensslAuthority({ name: "site", issuer: root });

  test.each([
    ["without the intermediate that was sent so far is not used", site, 365, "", false],
    ["with that intermediate is used", site, 365, site.cert, true],
    ["without that intermediate replaces an expired one", site, -1, "", true],
    ["without the root that was sent so far is used", root, 365, "", true],
  ])("%s", async (_, issuer, days, appended, isUsed) => {
    const old = await issueCertificate(issuer, { name: "a", hosts: ["a.example"], ...lasting(days) });
    save({ ...old, cert: old.cert + issuer.cert }, root);
    const certificate = await open();
    const { current } = certificate;
    const next = await issue(issuer);
    save({ ...next, cert: next.cert + appended }, root);
    await readTwice(certificate);
    expect(certificate.current !== current).toBe(isUsed);
    expect(certificate.problems(nowMs)).toEqual(
      isUsed ? [] : [expect.stringContaining("lacks the intermediate")],
    );
  });
});

describe("a certificate whose authority ends first", () => {
  test("ends with its root, and is reported before and after that", async () => {
    const root = await createAuthority("root", lasting(30));
    save(await issue(root), root);
    const certificate = await open();
    expect(certificate.current.endsMs).toBe(nowMs + 30 * DAY_MS);
    expect(certificate.problems(nowMs)).toEqual([]);
    expect(certificate.problems(nowMs + 29 * DAY_MS)).toEqual([
      expect.stringMatching(/expires at \S+ with its authority "CN=root"$/),
    ]);
    expect(certificate.problems(nowMs + 31 * DAY_MS)).toEqual([
      expect.stringMatching(/expired at \S+ with its authority "CN=root"$/),
    ]);
  });

  test.each([
    ["later", 365],
    ["at the same time", 6],
  ])("is reported in the last 7 days of its root, also if it is new and ends %s", async (_, days) => {
    const root = await createAuthority("root", lasting(6));
    const validity = { ...lasting(days), startsMs: nowMs };
    save(await issueCertificate(root, { name: "a", hosts: ["a.example"], ...validity }), root);
    const certificate = await open();
    expect(certificate.problems(nowMs)).toEqual([
      expect.stringMatching(/expires at \S+ with its authority "CN=root"$/),
    ]);
    expect(certificate.current.lifeMs).toBe(106 * DAY_MS);
  });

  test("ends with the intermediate certificate in its file", async () => {
    const root = opensslAuthority({ name: "root" });
    const site = opensslAuthority({ name: "site", issuer: root, days: 30 });
    const { cert, key } = await issue(site);
    save({ cert: cert + site.cert, key }, root);
    expect((await open()).problems(nowMs + 31 * DAY_MS)).toEqual([
      expect.stringMatching(/expired at \S+ with its authority "O=Company, CN=site"$/),
    ]);
  });

  test("does not end with an authority that was renewed, or with another one in the file", async () => {
    const old = opensslAuthority({ name: "root", days: 1 });
    const renewed = opensslAuthority({ name: "root", key: old.key, days: 1000 });
    const other = await createAuthority("other", lasting(-1));
    save(await issue(old), other, old, renewed);
    expect((await open()).current.endsMs).toBe(nowMs + 365 * DAY_MS);
  });

  test.each(["root", "site"] as const)(
    "ends with the authority %s in the file of authorities, although its own file has a renewed copy",
    async (name) => {
      const root = opensslAuthority({ name: "root", days: 1000 });
      const site = opensslAuthority({ name: "site", issuer: root, days: 1000 });
      const { cert, key } = await issue(site);
      const own = { cert: cert + site.cert + root.cert, key };
      if (name === "root") save(own, opensslAuthority({ name, key: root.key, days: 30 }));
      else save(own, opensslAuthority({ name, key: site.key, issuer: root, days: 30 }), root);
      const certificate = await open();
      expect(certificate.problems(nowMs + 31 * DAY_MS)).toEqual([
        expect.stringContaining(`with its authority "O=Company, CN=${name}"`),
      ]);
      save(own, site, root);
      await certificate.read();
      expect(certificate.problems(nowMs + 31 * DAY_MS)).toEqual([]);
    },
  );

  test("does not end with the cross-signed copy of a root that clients trust by default", async () => {
    const root = opensslAuthority({ name: "root", days: 1000 });
    const issuer = opensslAuthority({ name: "old root" });
    const crossSigned = opensslAuthority({ name: "root", key: root.key, issuer, days: 1 });
    const { cert, key } = await issue(root);
    save({ cert: cert + crossSigned.cert, key });
    const withoutCa = { ...files, caFile: undefined };
    expect((await readCertificate(withoutCa)).endingAuthority).toContain("CN=root");
    const trusted = getCACertificates();
    onTestFinished(() => setDefaultCACertificates(trusted));
    setDefaultCACertificates([root.cert]);
    expect((await readCertificate(withoutCa)).endsMs).toBe(nowMs + 365 * DAY_MS);
  });

  test("does not replace one that works after its authority has expired", async () => {
    const root = await createAuthority("root", lasting(1000));
    const expired = await createAuthority("expired", lasting(-1));
    save(await issue(root), root);
    const certificate = await open();
    const { current } = certificate;
    save(await issue(expired), expired);
    await readTwice(certificate);
    expect(certificate.current).toBe(current);
    expect(certificate.problems(nowMs)).toEqual([expect.stringContaining("is not used: it expired at")]);
  });

  test("is still renewed if the authority of the one in use has expired as well", async () => {
    const expired = await createAuthority("expired", lasting(-1));
    save(await issue(expired), expired);
    const certificate = await open();
    const { current } = certificate;
    save(await issue(expired), expired);
    await certificate.read();
    expect(certificate.current).not.toBe(current);
  });
});

test("refused files stay a problem while the reason changes", async () => {
  const root = await createAuthority("root", lasting(1000));
  save(await issue(root), root);
  const certificate = await open();
  writeFileSync(files.keyFile, "");
  await readTwice(certificate);
  writeFileSync(files.certFile, "");
  await certificate.read();
  expect(certificate.problems(nowMs)).toEqual([expect.stringContaining("contains no private key")]);
  await certificate.read();
  expect(certificate.problems(nowMs)).toEqual([expect.stringContaining("contains no certificate")]);
});

test("unchanged files are not parsed again", async () => {
  const root = await createAuthority("root", lasting(1000));
  save(await issue(root), root);
  const known = await readCertificate(files);
  expect(await readCertificate(files, known)).toBe(known);
  writeFileSync(files.caFile, root.cert + (await createAuthority("next", lasting(1000))).cert);
  expect(await readCertificate(files, known)).not.toBe(known);
});

describe("an authority that issues only the certificates of callers", () => {
  test("is a problem shortly before its end and after it, until its file has a later one", async () => {
    const own = await issue(await createAuthority("servers", lasting(1000)));
    const callers = await createAuthority("callers", lasting(30));
    save(own, callers);
    const certificate = await open();
    const subject = 'the authority "CN=callers" for certificates of callers on the port for clients';
    expect(certificate.problems(nowMs + 22 * DAY_MS)).toEqual([]);
    expect(certificate.problems(nowMs + 24 * DAY_MS)).toEqual([
      expect.stringContaining(`${subject} expires at`),
    ]);
    expect(certificate.problems(nowMs + 30 * DAY_MS)).toEqual([
      expect.stringContaining(`${subject} expired at`),
    ]);
    save(own, callers, await createAuthority("next", lasting(1000)));
    await certificate.read();
    expect(certificate.problems(nowMs + 30 * DAY_MS)).toEqual([]);
  });
});
