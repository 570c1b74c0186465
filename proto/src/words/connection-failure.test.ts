import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { connectionFailure, isWithoutIssuer } from "./connection-failure.ts";

test.each([
  ["ssl3_read_bytes:tlsv13 alert certificate required:rec_layer_s3.c:918", "requires a certificate"],
  ["ssl3_read_bytes:sslv3 alert bad certificate:rec_layer_s3.c:907", "requires a certificate"],
  [
    "ssl3_read_bytes:ssl/tls alert certificate expired:rec_layer_s3.c:918",
    "client certificate, which has expired",
  ],
  ["ssl3_read_bytes:tlsv1 alert no application protocol:rec_layer_s3.c:918", "does not use HTTP/2"],
  ["x509 certificate routines::key values mismatch", "does not belong to the certificate"],
  ["EE certificate key too weak", "at least 2,048 bits"],
  ["CA certificate key too weak", "at least 2,048 bits"],
  ["CA signature digest algorithm too weak", "such as SHA-1"],
  ["unsuitable certificate purpose", "server authentication"],
  ["OPENSSL_internal:WRONG_VERSION_NUMBER", "use an http URL"],
  ["ssl3_get_record:wrong version number", "use an http URL"],
])("explains the error of OpenSSL %s", (message, expected) => {
  expect(connectionFailure(new Error(message))).toContain(expected);
});

test("an authority that was made again under its old name is not trusted", () => {
  const error = Object.assign(new Error("certificate signature failure"), { code: "CERT_SIGNATURE_FAILURE" });
  expect(connectionFailure(error)).toContain("not from a trusted authority");
  expect(isWithoutIssuer(error.code)).toBe(true);
});

test("names missing intermediate certificates as a cause", () => {
  const error = Object.assign(new Error("unable to verify the first certificate"), {
    code: "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  });
  expect(connectionFailure(error)).toContain("without the intermediate certificates");
});

test("leaves out advice about the options of Node.js", () => {
  const message =
    "self-signed certificate; if the root CA is installed locally, try running Node.js with --use-system-ca";
  const error = Object.assign(new Error(message), { code: "DEPTH_ZERO_SELF_SIGNED_CERT" });
  expect(connectionFailure(error)).toBe(
    "its certificate is not from a trusted authority (self-signed certificate)",
  );
});

test.each([
  [
    "80D5:error:0A000119:SSL routines:tls_get_more_records:decryption failed or bad record mac:../deps/openssl/tls_common.c:869:\n",
    "TLS error: decryption failed or bad record mac",
  ],
  [
    "write EPROTO 80D5:error:0A000410:SSL routines:ssl3_read_bytes:ssl/tls alert handshake failure:rec_layer_s3.c:918:SSL alert number 40\n",
    "TLS error: ssl/tls alert handshake failure",
  ],
])("shows only the reason of another error of OpenSSL, in one line (%#)", (message, expected) => {
  expect(connectionFailure(new Error(message))).toBe(expected);
});

test.each([
  [
    'new AggregateError([new Error("refused ::1"), new Error("refused 127.0.0.1")])',
    "refused ::1, refused 127.0.0.1",
  ],
  [
    'Object.assign(new Error(), { code: "CERT_HAS_EXPIRED" })',
    "its certificate or an authority of it has expired",
  ],
])("explains an error from another realm, as those of Node.js are in Jest (%#)", (source, expected) => {
  expect(connectionFailure(runInNewContext(source))).toBe(expected);
});
