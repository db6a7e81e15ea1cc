// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { requireKnown } from "./options.js";
import type { PaymentEvent } from "./results.js";
import { builtIn } from "./runtime.js";

/** A request isn't the signer's, or is too old. Respond with 400, and don't act on it. */
export class InvalidWebhook extends Error {
  override readonly name = "InvalidWebhook";
}

/** The `Headers` of fetch, or a plain object as in Node's `request.headers`. */
export type WebhookHeaders =
  | { get(name: string): string | null }
  | Readonly<Record<string, string | readonly string[] | undefined>>;

export interface WebhookOptions {
  /** How far the request's timestamp may be from this machine's clock. Default: 300. */
  toleranceSeconds?: number | undefined;
}

/**
 * Verify a request by Standard Webhooks, and return its event. An event can arrive more than once.
 *
 * @param body The bytes as they arrived. JSON that was parsed and written again has another signature.
 * @param secret The text of the signer's `--webhook-secret-file`, any line of which may match.
 */
export async function verifyWebhook(
  body: string | Uint8Array, headers: WebhookHeaders, secret: string, options: WebhookOptions = {},
): Promise<PaymentEvent> {
  requireKnown(options, "verifyWebhook", ["toleranceSeconds"]);
  const toleranceSeconds = options.toleranceSeconds ?? 300;
  const keys = keysIn(secret);
  if (typeof body !== "string" && !ArrayBuffer.isView(body)) {
    throw new TypeError("The body must be the request's raw string or bytes, not parsed JSON.");
  }
  const [id, timestamp] = [header(headers, "webhook-id"), header(headers, "webhook-timestamp")];
  if (!/^\d+$/.test(timestamp) || !(Math.abs(Date.now() / 1000 - Number(timestamp)) <= toleranceSeconds)) {
    throw new InvalidWebhook(`The webhook's timestamp isn't within ${toleranceSeconds} seconds of this clock.`);
  }
  const encoder = new TextEncoder();
  const prefix = encoder.encode(`${id}.${timestamp}.`);
  const content = typeof body === "string" ? encoder.encode(body) : body;
  const signed = new Uint8Array(prefix.length + content.length);
  signed.set(prefix);
  signed.set(content, prefix.length);

  const { subtle } = await webCrypto();
  // A sender lists several signatures while it rotates its secret. The limit bounds the work for a forged request.
  const entries = header(headers, "webhook-signature").split(" ", 16).filter((entry) => entry.startsWith("v1,"));
  for (const bytes of keys) {
    const key = await subtle.importKey("raw", bytes, { name: "HMAC", hash: "SHA-256" }, false, ["verify"]);
    for (const signature of entries.map((entry) => fromBase64(entry.slice(3)))) {
      // WebCrypto compares in constant time.
      if (signature?.length === 32 && (await subtle.verify("HMAC", key, signature, signed))) {
        return JSON.parse(new TextDecoder().decode(content)) as PaymentEvent;
      }
    }
  }
  throw new InvalidWebhook("The webhook's signature doesn't match. Check the secret, and pass the raw body.");
}

function keysIn(secret: unknown) {
  return (typeof secret === "string" ? secret : "").trim().split(/\s+/).map((line) => {
    const key = fromBase64(line.replace(/^whsec_/, ""));
    // The signer requires 24 bytes too. A stray word in the file must not become a key that anyone can guess.
    if (key && key.length >= 24) return key;
    throw new TypeError("Each line of the webhook secret must be whsec_ followed by at least 24 bytes in base64.");
  });
}

function header(headers: WebhookHeaders, name: string): string {
  const value: unknown = typeof headers.get === "function"
    ? headers.get(name)
    : Object.entries(headers).find(([key]) => key.toLowerCase() === name)?.[1];
  const text: unknown = Array.isArray(value) ? value.join(" ") : value;
  if (typeof text !== "string" || !text) throw new InvalidWebhook(`The request has no ${name} header.`);
  return text;
}

function fromBase64(text: string) {
  try {
    return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  } catch {
    return undefined;
  }
}

/** Node 18 has no global `crypto`. */
async function webCrypto(): Promise<Crypto> {
  return globalThis.crypto ?? (await builtIn<{ webcrypto: Crypto }>("node:crypto")).webcrypto;
}
