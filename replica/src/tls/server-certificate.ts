import { X509Certificate } from "node:crypto";
import { isEnding } from "@rstore/proto/program/certificate-end";
import { problemPhrases } from "@rstore/proto/words/problems";
import { FatalError } from "../errors.ts";
import type { Logger } from "../log.ts";
import { type Certificate, type CertificateFiles, readCertificate } from "./certificate.ts";
import { dropsIntermediate, lastEnding } from "./chain.ts";
import { hostOf, isValidFor } from "./port-caller.ts";
import { readSettledCertificate } from "./settled-certificate.ts";

/** Files are read at this interval. Notifications of file systems miss the symbolic links of Kubernetes. */
const READ_EVERY_MS = 5000;
/** A reading that takes longer is reported. */
const READ_MAX_MS = 20_000;

export interface ServerCertificateOptions {
  /** A certificate that is valid for the host of `clientUrl` is replaced only by another such one. */
  readonly files: CertificateFiles & { readonly clientUrl?: string | undefined };
  /** Whom the port serves, such as "clients". */
  readonly port: string;
  readonly log?: Logger | undefined;
  readonly readEveryMs?: number;
  /** Returns why callers would refuse a certificate, as text that follows "it", such as "is not valid for a.example". */
  readonly findFlaw?: ((certificate: Certificate) => Promise<string | undefined>) | undefined;
}

/** The certificate of a port. It is replaced while the port is in use when its files change. */
export class ServerCertificate {
  readonly #options: ServerCertificateOptions;
  readonly #timer: NodeJS.Timeout;
  readonly #users: ((certificate: Certificate) => void)[] = [];
  #current: Certificate;
  #flaw: string | undefined;
  /** The authority in the `ca-file` that ends last. Only it is reported, because the file keeps the old one during a change. */
  #lastAuthority: X509Certificate | undefined;
  /** Why the files were refused at the last reading. */
  #refusal: string | undefined;
  #reported: string | undefined;
  /** Undefined between readings. */
  #readingSinceMs: number | undefined;

  /** Rejects with a FatalError if the files contain no usable certificate. */
  static async open(options: ServerCertificateOptions): Promise<ServerCertificate> {
    const { files, port } = options;
    const certificate = await readSettledCertificate(files).catch((error: Error) => {
      throw new FatalError("invalidConfiguration", `TLS for ${port}: ${error.message}`, { cause: error });
    });
    return new ServerCertificate(options, certificate, await options.findFlaw?.(certificate));
  }

  private constructor(options: ServerCertificateOptions, certificate: Certificate, flaw: string | undefined) {
    this.#options = options;
    this.#current = certificate;
    this.#flaw = flaw;
    // On the port for members, the check of the port's own certificate covers the authority.
    if (options.findFlaw === undefined) {
      this.useIn(({ ca }) => {
        this.#lastAuthority = ca === undefined ? undefined : lastEnding(ca);
      });
    }
    this.#recordLoaded();
    this.#timer = setInterval(() => void this.read(), options.readEveryMs ?? READ_EVERY_MS).unref();
  }

  get port(): string {
    return this.#options.port;
  }

  get current(): Certificate {
    return this.#current;
  }

  /** `use` is called now and after each change. */
  useIn(use: (certificate: Certificate) => void): void {
    this.#users.push(use);
    use(this.#current);
  }

  /** Why callers refuse the certificate or are refused, now or soon, and why its new files are not used. */
  problems(nowMs: number): string[] {
    const subject = `${problemPhrases.certificate} ${this.port}`;
    const flaw = this.#flawAt(nowMs);
    return [
      ...(flaw === undefined ? [] : [`${subject} ${flaw}`]),
      ...this.#authorityProblems(nowMs),
      ...(this.#reported === undefined
        ? []
        : [`${problemPhrases.certificateNotUsed} ${this.port} is not used: ${this.#reported}`]),
    ];
  }

  #flawAt(nowMs: number): string | undefined {
    const { endsMs, lifeMs } = this.#current;
    const refusal = validityRefusal(this.#current, nowMs) ?? this.#flaw;
    if (refusal !== undefined) return refusal;
    return isEnding(endsMs - nowMs, lifeMs)
      ? `${problemPhrases.certificateExpires} ${endText(this.#current)}`
      : undefined;
  }

  #authorityProblems(nowMs: number): string[] {
    if (this.#lastAuthority === undefined) return [];
    const { validFromDate, validToDate, subject } = this.#lastAuthority;
    const endsMs = validToDate.getTime();
    const isReported = this.#current.endingAuthority !== undefined && this.#current.endsMs === endsMs;
    if (isReported || !isEnding(endsMs - nowMs, endsMs - validFromDate.getTime())) return [];
    // Node.js has no text for an empty subject.
    const name = subject?.replaceAll("\n", ", ") ?? "";
    const end = `${nowMs < endsMs ? "expires" : "expired"} at ${dateText(endsMs)}`;
    return [
      `the authority "${name}" for certificates of callers on the port for ${this.port} ${end}: add a new one to ${this.#options.files.caFile}`,
    ];
  }

  /** Uses the present files if they have changed and are valid. */
  async read(): Promise<void> {
    if (this.#readingSinceMs !== undefined) {
      if (performance.now() - this.#readingSinceMs > READ_MAX_MS) this.#refuseHangingFiles();
      return;
    }
    this.#readingSinceMs = performance.now();
    try {
      const next = await readCertificate(this.#options.files, this.#current);
      if (next === this.#current) {
        this.#forgetRefusal();
        return;
      }
      const flaw = await this.#options.findFlaw?.(next);
      const refusal = this.#refusalOf(next, flaw, Date.now());
      if (refusal !== undefined) this.#refuse(`it ${refusal}`);
      else this.#use(next, flaw);
    } catch (error) {
      this.#refuse((error as Error).message);
    } finally {
      this.#readingSinceMs = undefined;
    }
  }

  /** If callers would refuse the new certificate, one that they accept stays in use. */
  #refusalOf(next: Certificate, flaw: string | undefined, nowMs: number): string | undefined {
    // Callers may know another chain than the one that has expired, so renewals must go on.
    const isChainNoWorse =
      next.endingAuthority !== undefined && nowMs >= this.#current.endsMs && nowMs >= next.startsMs;
    return (
      (isChainNoWorse ? undefined : validityRefusal(next, nowMs)) ??
      (this.#flaw === undefined ? flaw : undefined) ??
      this.#lostHost(next) ??
      this.#lostIntermediate(next, nowMs)
    );
  }

  /** For a port that does not know the authorities of its callers. They may have the intermediate one, so expiry is worse. */
  #lostIntermediate(next: Certificate, nowMs: number): string | undefined {
    if (this.#options.findFlaw !== undefined || nowMs >= this.#current.endsMs) return undefined;
    if (!dropsIntermediate(this.#current.cert, next.cert)) return undefined;
    return `lacks the intermediate certificate that was sent so far: append that to ${this.#options.files.certFile}`;
  }

  #lostHost(next: Certificate): string | undefined {
    const { clientUrl } = this.#options.files;
    if (clientUrl === undefined) return undefined;
    const hasHost = ({ cert }: Certificate): boolean => isValidFor(new X509Certificate(cert), clientUrl);
    if (hasHost(next) || !hasHost(this.#current)) return undefined;
    return `is not valid for ${hostOf(clientUrl)}, the host of --client-advertise`;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #use(next: Certificate, flaw: string | undefined): void {
    this.#forgetRefusal();
    this.#current = next;
    this.#flaw = flaw;
    for (const use of this.#users) use(next);
    this.#recordLoaded();
  }

  #forgetRefusal(): void {
    this.#refusal = undefined;
    this.#reported = undefined;
  }

  #refuseHangingFiles(): void {
    const { certFile, keyFile, caFile } = this.#options.files;
    const names = [certFile, keyFile, ...(caFile === undefined ? [] : [caFile])].join(", ");
    this.#refuse(`reading ${names} takes more than ${READ_MAX_MS / 1000} s: check their mount`);
  }

  /** Reported the second time, because certificate and key may be written one after the other. */
  #refuse(refusal: string): void {
    if (this.#refusal !== refusal) {
      this.#refusal = refusal;
      return;
    }
    if (this.#reported === refusal) return;
    this.#reported = refusal;
    const until = dateText(this.#current.endsMs);
    this.#options.log?.record("certificate.refused", { port: this.port, why: refusal, until });
  }

  #recordLoaded(): void {
    const { names, endsMs } = this.#current;
    this.#options.log?.record("certificate.loaded", { port: this.port, names, until: dateText(endsMs) });
  }
}

function validityRefusal(certificate: Certificate, nowMs: number): string | undefined {
  const { startsMs, endsMs } = certificate;
  if (nowMs < startsMs) return `is not valid before ${dateText(startsMs)}`;
  return nowMs >= endsMs ? `expired at ${endText(certificate)}` : undefined;
}

function endText({ endsMs, endingAuthority }: Certificate): string {
  const date = dateText(endsMs);
  return endingAuthority === undefined ? date : `${date} with its authority "${endingAuthority}"`;
}

function dateText(atMs: number): string {
  return new Date(atMs).toISOString().replace(".000Z", "Z");
}
