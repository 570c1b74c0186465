import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type { S3Client } from "@aws-sdk/client-s3";
import { foreignAnswer } from "./s3-problem.ts";

interface Request {
  readonly method: string;
  readonly query: Record<string, unknown>;
}

interface Response {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
  body: Readable;
}

/** Handles answers of proxies and other servers than that of AWS, which the SDK would misread. */
export function checkAnswers(client: S3Client): void {
  const handler = client.config.requestHandler;
  const handle = handler.handle.bind(handler);
  handler.handle = async (request, options) => {
    // Without this header a server may compress its answer (RFC 9110 §12.5.3), and the SDK does not unpack it.
    // It is added after the signature, because proxies change it.
    request.headers["accept-encoding"] = "identity";
    let { response } = await handle(request, options);
    const { Expect, ...headers } = request.headers;
    // RFC 9110 §10.1.1. The signature does not cover this header.
    if (response.statusCode === 417 && Expect !== undefined) {
      response.body.destroy();
      ({ response } = await handle({ ...request, headers }, options));
    }
    // Backups don't need this date, and the SDK refuses an object if the date has an unusual form.
    delete response.headers["last-modified"];
    const isChange = request.method !== "GET" && request.method !== "HEAD";
    if (isChange && response.statusCode < 300) await checkSuccess(request, response);
    return { response };
  };
}

/** S3 gives objects a strong ETag. Without one, an empty answer may be that of a proxy which has not asked the server. */
export function isStrongTag(etag: string | undefined): boolean {
  return etag !== undefined && etag !== "" && !etag.startsWith("W/");
}

/** Status 200 does not prove a change. S3 sends it before it joins the parts, and a proxy may send it with its own page. */
async function checkSuccess(request: Request, response: Response): Promise<void> {
  // The SDK retries an error in the body, but finds it only if no white space follows.
  const body = (await text(response.body)).trim();
  response.body = Readable.from([Buffer.from(body)]);
  if (body === "" || body.endsWith("</Error>")) return;
  if (!isResultOf(request, response, body)) throw new Error(foreignAnswer(response.statusCode));
}

function isResultOf({ method, query }: Request, { headers }: Response, body: string): boolean {
  // A web server sends an ETag with its pages, too.
  if (/<(!doctype )?html/i.test(body)) return false;
  if (method === "PUT") return headers.etag !== undefined;
  // Servers differ in the name of the outer element.
  if (method === "POST" && "uploadId" in query) return /CompleteMultipartUpload|<ETag>/.test(body);
  return true;
}
