// SPDX-License-Identifier: Apache-2.0
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import * as grpc from "@grpc/grpc-js";
import { summary } from "./log.js";
import type { Credentials } from "./options.js";
import type { Data } from "./records.js";
import { unlessAborted } from "./waiting.js";

const TOKEN = /^\s*[!-~]+\s*$/;
const TOKEN_MS = 8_000; // below the limit of an attempt, so that the error names the function

/** Reads the credentials for one connection. */
export function channelCredentials(
  given: Credentials,
  onTokenFailure?: (message: string) => void,
): grpc.ChannelCredentials {
  if (!Object.values(given).some(Boolean)) return grpc.credentials.createInsecure();
  const tls = tlsCredentials(given);
  const source = given.tokenFile ? fromFile(given.tokenFile) : given.token;
  if (!source) return tls;
  let headers: Promise<grpc.Metadata> | undefined;
  return tls.compose(
    grpc.credentials.createFromMetadataGenerator((_, done) => {
      (headers ??= authorization(source)).then(
        (metadata) => done(null, metadata),
        (error) => {
          const message = `the token function failed: ${JSON.stringify(summary(error))}`;
          onTokenFailure?.(message);
          done(Object.assign(new Error(message), { code: grpc.status.UNAVAILABLE }));
        },
      );
    }),
  );
}

/** Returns why the client's certificate or one of its issuers is not valid at a time, if that is so. */
export function certificateProblem(given: Credentials, nowMs: number): string | undefined {
  const shown = (time: string): string => new Date(time).toISOString().replace(".000", "");
  for (const [index, { validFrom, validTo }] of chainOf(given).entries()) {
    const which = `the client certificate ${given.tlsCert || "in tlsCertPem"}${index > 0 ? " has an issuer that" : ""}`;
    if (nowMs > Date.parse(validTo)) return `${which} expired at ${shown(validTo)}: renew it`;
    if (nowMs < Date.parse(validFrom))
      return `${which} is not valid before ${shown(validFrom)}: check the clocks`;
  }
  return undefined;
}

function chainOf(given: Credentials): X509Certificate[] {
  try {
    const text = pem(given.tlsCert, given.tlsCertPem, "tlsCertPem")?.toString();
    const blocks = text?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
    return blocks?.map((block) => new X509Certificate(block)) ?? [];
  } catch {
    return []; // the next connection reports a missing or damaged file
  }
}

function tlsCredentials(given: Credentials): grpc.ChannelCredentials {
  const ca = pem(given.tlsCa, given.tlsCaPem, "tlsCaPem");
  const key = pem(given.tlsKey, given.tlsKeyPem, "tlsKeyPem");
  const certificate = pem(given.tlsCert, given.tlsCertPem, "tlsCertPem");
  try {
    return grpc.credentials.createSsl(ca, key, certificate);
  } catch (cause) {
    if (!key) throw cause;
    const expected = `${given.tlsKey || "tlsKeyPem"} must be the key of the certificate in ${given.tlsCert || "tlsCertPem"}`;
    throw new Error(`${expected}, both as unencrypted PEM with line breaks`, { cause });
  }
}

function pem(file: string | undefined, text: Data | undefined, option: string): Buffer | null {
  if (String(file).includes("-----BEGIN "))
    throw new TypeError(`expected the name of a file, but found PEM: use ${option}`);
  const content = file ? readFileSync(file) : text === undefined ? null : Buffer.from(text);
  if (content && !content.includes("-----BEGIN ")) throw new Error(`${file || option} must contain PEM`);
  return content;
}

function fromFile(file: string): () => string {
  const token = readFileSync(file, "utf8");
  if (!TOKEN.test(token)) throw new Error(`${file} must contain one token`);
  return () => token;
}

async function authorization(source: () => unknown): Promise<grpc.Metadata> {
  const token = await unlessAborted(Promise.resolve(source()), AbortSignal.timeout(TOKEN_MS));
  if (typeof token !== "string" || !TOKEN.test(token))
    throw new TypeError("it must return one token as a string");
  const metadata = new grpc.Metadata();
  metadata.set("authorization", `Bearer ${token.trim()}`);
  return metadata;
}
