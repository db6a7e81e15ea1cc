// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { refusal, Unavailable } from "./errors.js";
import { isObject } from "./options.js";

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

/** HTTP to the signer. The URL's token can sign, so no error or log of this object has it, and no redirect gets it. */
export class Connection {
  readonly #base: string;
  readonly #origin: string;
  readonly #timeoutMs: number;

  constructor(url: string, timeoutMs: number) {
    const parsed = typeof url === "string" ? parse(url.trim()) : undefined;
    if (!parsed) {
      throw new TypeError("The signer's URL must be the one that renclave signer printed: http://HOST:PORT/TOKEN/");
    }
    this.#base = parsed.href.replace(/\/*$/, "/");
    this.#origin = parsed.origin;
    this.#timeoutMs = timeoutMs;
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
    const request: RequestInit = body
      ? { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body, forJson) }
      : {};
    signal?.throwIfAborted();
    const controller = new AbortController();
    const abort = () => controller.abort();
    // setTimeout fires at once for a delay above 2^31 - 1.
    const timer = setTimeout(abort, Math.min(this.#timeoutMs + waitMs, 2 ** 31 - 1));
    signal?.addEventListener("abort", abort);
    try {
      const response = await fetch(url, { ...request, redirect: "manual", signal: controller.signal });
      return { status: response.status, body: parseJson(await response.text()) };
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
