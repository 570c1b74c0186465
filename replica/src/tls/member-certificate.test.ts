import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Issued } from "@rstore/proto/certificates/issue";
import { opensslAuthority } from "@rstore/proto/testing/test-authority";
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from "vitest";
import { ReplicaEvents } from "../events.ts";
import { openPeerTls, type PeerTls } from "./peer-tls.ts";

const member = ["subjectAltName=DNS:a.example", "extendedKeyUsage=serverAuth,clientAuth"];
const folder = mkdtempSync(join(tmpdir(), "rstore-member-"));
const files = {
  certFile: join(folder, "a.crt"),
  keyFile: join(folder, "a.key"),
  caFile: join(folder, "ca.crt"),
};
const refusals: unknown[] = [];
let root: Issued;
let site: Issued;
let usual: Issued;
let tls: PeerTls | undefined;

beforeAll(() => {
  root = opensslAuthority({ name: "root" });
  site = opensslAuthority({ name: "site", issuer: root });
  usual = opensslAuthority({ name: "a", issuer: root, extensions: member });
  writeFileSync(files.caFile, root.cert);
});
afterEach(() => {
  tls?.certificate.close();
  refusals.length = 0;
});
afterAll(() => rmSync(folder, { recursive: true }));

function save({ cert, key }: Issued): void {
  writeFileSync(files.certFile, cert);
  writeFileSync(files.keyFile, key);
}

async function open(peerUrl = "http://a.example:4101"): Promise<PeerTls["certificate"]> {
  const log = new ReplicaEvents({
    level: "info",
    write: (_level, { msgId, why }) => msgId === "certificate.refused" && refusals.push(why),
  });
  tls = await openPeerTls({
    files,
    isRequired: true,
    peerUrl,
    log,
    readEveryMs: 60_000,
  });
  return tls.certificate;
}

it("a member's certificate is valid for its host with a final dot", async () => {
  save(usual);
  expect((await open("http://a.example.:4101")).problems(Date.now())).toEqual([]);
});

it.each([".example", ".example.", "b.example."])(
  "the certificate of a.example is not valid for %s",
  async (host) => {
    save(usual);
    const problems = (await open(`http://${host}:4101`)).problems(Date.now());
    expect(problems).toEqual([expect.stringContaining(`is not valid for ${host}, `)]);
  },
);

const ofSite = () => opensslAuthority({ name: "a", issuer: site, extensions: member });

it.each([
  [
    "of another host",
    () =>
      opensslAuthority({
        name: "b",
        issuer: root,
        extensions: ["subjectAltName=DNS:b.example", "extendedKeyUsage=serverAuth,clientAuth"],
      }),
    "is not valid for a.example, the host of --peer-advertise",
  ],
  ["without its intermediate certificate", ofSite, "lacks an intermediate certificate"],
  ["of a foreign authority", () => opensslAuthority({ name: "a", extensions: member }), "was not issued by"],
  [
    "only for servers, as public authorities issue it",
    () =>
      opensslAuthority({
        name: "a",
        issuer: root,
        extensions: ["subjectAltName=DNS:a.example", "extendedKeyUsage=serverAuth"],
      }),
    "is not issued for both servers and clients",
  ],
  [
    "whose key may not sign, which etcd accepts",
    () =>
      opensslAuthority({
        name: "a",
        issuer: root,
        key: usual.key,
        extensions: [...member, "keyUsage=keyEncipherment"],
      }),
    "keyUsage lacks digitalSignature",
  ],
  [
    "below an authority that is only for servers",
    () => {
      const extensions = ["basicConstraints=critical,CA:true", "extendedKeyUsage=serverAuth"];
      const limited = opensslAuthority({ name: "site", issuer: root, key: site.key, extensions });
      const own = opensslAuthority({ name: "a", issuer: limited, key: usual.key, extensions: member });
      return { ...own, cert: own.cert + limited.cert };
    },
    "extendedKeyUsage of an authority",
  ],
  [
    "with a name that its authority does not permit",
    () => {
      const extensions = ["basicConstraints=critical,CA:true", "nameConstraints=permitted;DNS:b.example"];
      const limited = opensslAuthority({ name: "site", issuer: root, key: site.key, extensions });
      const own = opensslAuthority({ name: "a", issuer: limited, key: usual.key, extensions: member });
      return { ...own, cert: own.cert + limited.cert };
    },
    "name constraints",
  ],
])(
  "a member's certificate %s does not replace one that works, and is a problem of a replica that starts with it",
  async (_which, issue, why) => {
    save(usual);
    const certificate = await open();
    const { current } = certificate;
    expect(certificate.problems(Date.now())).toEqual([]);
    save(issue());
    await certificate.read();
    await certificate.read();
    expect(certificate.current).toBe(current);
    expect(refusals).toEqual([expect.stringContaining(why)]);
    expect(certificate.problems(Date.now())).toEqual([expect.stringMatching(`is not used: it .*${why}`)]);
    save(usual);
    await certificate.read();
    expect(certificate.problems(Date.now())).toEqual([]);

    save(issue());
    certificate.close();
    const started = await open();
    expect(started.problems(Date.now())).toEqual([expect.stringContaining(why)]);
    save(usual);
    await started.read();
    expect(started.problems(Date.now())).toEqual([]);
  },
);

it("a member's certificate is accepted if its file also has the intermediate certificate", async () => {
  const { cert, key } = ofSite();
  save({ cert: cert + site.cert, key });
  expect((await open()).problems(Date.now())).toEqual([]);
});

it("a member whose file of authorities has only an intermediate one reports the missing root", async () => {
  const { cert, key } = ofSite();
  save({ cert: cert + site.cert, key });
  writeFileSync(files.caFile, site.cert);
  onTestFinished(() => writeFileSync(files.caFile, root.cert));
  expect((await open()).problems(Date.now())).toEqual([
    expect.stringContaining("lacks the root certificate"),
  ]);
});
