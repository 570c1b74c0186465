import { defineMessages, HALF_A_MINUTE_MS, NOTHING_TO_DO } from "@rstore/proto/program/message";

/** Certificates of the replica and of its callers. */
export const tlsMessages = defineMessages({
  "certificate.loaded": {
    level: "info",
    text: "the TLS certificate for {port} is in use, with the expiry date {until}",
    fields: {
      port: "whom the port serves: clients, members or metrics",
      names: "the hosts in the certificate",
      until: "the end of its validity, or of its authority's if that is earlier",
    },
    meaning: "The port uses this certificate for new connections. Open connections stay open.",
    action: NOTHING_TO_DO,
  },
  "certificate.refused": {
    level: "error",
    text: "the new TLS certificate for {port} is not used: {why}; the old one stays in use, with the expiry date {until}",
    fields: {
      port: "whom the port serves: clients, members or metrics",
      why: "what is wrong with the files",
      until: "the end of the old certificate's validity",
    },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["port", "why"] },
    meaning: "The files of the certificate, its key or its authorities have changed and can't be used.",
    action: "Correct the files. They are read again every 5 seconds.",
  },
  "tls.refused": {
    level: "warn",
    text: "a connection from {from} to the port for {port} was refused: {why}",
    fields: {
      port: "whom the port serves: clients, members or metrics",
      from: "address of the caller",
      why: "the reason, or the alert that the caller sent. A refused certificate follows with its subject, issuer and expiry date, which are not verified",
    },
    repeats: { everyMs: HALF_A_MINUTE_MS, by: ["port", "why"] },
    meaning:
      "The caller does not trust the replica's certificate, has a certificate of a foreign authority, or speaks no TLS to a port that requires it. The port for members also refuses certificates of clients, and a member whose certificate is not valid for its address.",
    action:
      "`unknown ca`, or `bad certificate` from a program in Go: the caller refuses the replica's certificate. Give it the file of the authority, and a URL with a host of that certificate. For a certificate of the caller: have it issued by an authority in --client-tls-ca-file, or in --peer-tls-ca-file for a member or an administrator. Refusals of the operator are expected while a store has `ChangingAuthority`: it tries its new certificate until every replica accepts it.",
  },
});
