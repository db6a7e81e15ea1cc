// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { type DirectRequest, requestDirectly } from "./direct.js";
import { refusal, Unavailable } from "./errors.js";
import { isObject } from "./options.js";
import { fetchMayUseProxy } from "./runtime.js";

export type Fetch = (url: URL, request: RequestInit) => Promise<Response>;

export interface CallOptions {
  /** Makes the call a POST. Fields that are undefined are left out. */
  body?: object;
  /** Parameters that are null or undefined are left out. */
  query?: Record<string, string | number | null | undefined>;
  /** A field of every good response, which tells the signer from another server. */
  expect?: string;
  /** Extends the timeout, for a call that the signer holds open. */
  waitMs?: number;
  signal?: AbortSignal | undefined;
}

/** A cached state, such as `rejected` for a payment that was mined since, could lead to a second payment. */
const HEADERS = { "Content-Type": "application/json", "Cache-Control": "no-cache, no-store" };

/** HTTP to the signer. The URL's token can sign, so no error or log has it, and no proxy or redirect gets it. */
export class Connection {
  readonly #base: string;
  readonly #origin: string;
  readonly #timeoutMs: number;
  readonly #fetch: Fetch | undefined;

  constructor(url: string, timeoutMs: number, chosenFetch: Fetch | undefined) {
    const parsed = typeof url === "string" ? parse(url.trim()) : undefined;
    if (!parsed) {
      throw new TypeError("The signer's URL must be the one that renclave signer printed: http://HOST:PORT/TOKEN/");
    }
    this.#base = parsed.href.replace(/\/*$/, "/");
    this.#origin = parsed.origin;
    this.#timeoutMs = timeoutMs;
    this.#fetch = chosenFetch;
  }

  async call<Result>(route: string, options: CallOptions): Promise<Result> {
    const { status, body } = await this.#exchange(route, options);
    if (isObject(body)) {
      const isExpected = options.expect === undefined || options.expect in body;
      // JSON-RPC reports a rate limit with the status 429, and its usual body.
      if (isExpected && (status === 200 || options.expect === "jsonrpc")) return body as Result;
      if (status !== 200 && "reason" in body) throw refusal(body);
    }
    throw new Unavailable(`The response from ${this.#origin} (status ${status}) didn't come from a signer.`);
  }

  async #exchange(route: string, { body, query = {}, waitMs = 0, signal }: CallOptions) {
    const url = new URL(this.#base + route);
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined && value !== null) url.searchParams.set(name, String(value));
    }
    const request = body ? { method: "POST", body: JSON.stringify(body, forJson) } : { method: "GET", body: null };
    signal?.throwIfAborted();
    const controller = new AbortController();
    const abort = () => controller.abort();
    // setTimeout fires at once for a delay above 2^31 - 1.
    const timer = setTimeout(abort, Math.min(this.#timeoutMs + waitMs, 2 ** 31 - 1));
    signal?.addEventListener("abort", abort);
    try {
      const { status, text } = await this.#send(url, { ...request, headers: HEADERS, signal: controller.signal });
      return { status, body: parseJson(text) };
    } catch (error) {
      signal?.throwIfAborted();
      // The original error isn't kept as the cause, because some runtimes put the URL into it.
      const code = isObject(error) && isObject(error.cause) ? error.cause.code : undefined;
      const cause = controller.signal.aborted ? "timed out" : typeof code === "string" ? code : "connection failed";
      throw new Unavailable(`The signer at ${this.#origin} didn't respond: ${cause}.`);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    }
  }

  async #send(url: URL, request: DirectRequest): Promise<{ status: number; text: string }> {
    if (!this.#fetch && fetchMayUseProxy()) return requestDirectly(url, request);
    // Frameworks such as Next.js add a cache to `fetch`, which obeys this option but not the header.
    const response = await (this.#fetch ?? fetch)(url, { ...request, cache: "no-store", redirect: "manual" });
    return { status: response.status, text: await response.text() };
  }
}

function parse(url: string): URL | undefined {
  try {
    return /^https?:\/\/(?!\/)[!-~]+$/.test(url) && !/[@?#\\]/.test(url) ? new URL(url) : undefined;
  } catch {
    return undefined;
  }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function forJson(_name: string, value: unknown): unknown {
  if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) {
    throw new TypeError("Numbers above 2^53 lose precision. Use a bigint or a string.");
  }
  return typeof value === "bigint" ? value.toString() : value;
}
