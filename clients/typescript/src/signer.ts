// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import type {
  Abortable, DepositOptions, EventsOptions, FollowOptions, ListOptions, SignerOptions, SignRequest, WaitOptions,
} from "./arguments.js";
import { Connection } from "./connection.js";
import type { Deposit, DepositFilter, WatchedAddress } from "./deposits.js";
import {
  type Details, IdConflict, InvalidRequest, NotAuthorized, OutcomeUnknown, PaymentClosed, refusal,
  RenclaveError, StillPending, Unavailable, UnknownPayment,
} from "./errors.js";
import { isObject, requireId, requireKnown, requireNoMore } from "./options.js";
import { createProvider, type Provider, type ProviderOptions } from "./provider.js";
import type {
  Balance, Budget, CancelledRow, EventPage, Forecast, Payment, PaymentEvent, Signed, State,
} from "./results.js";
import { environment } from "./runtime.js";
import { createSolanaSigner, type SolanaSigner, type SolanaSignerOptions } from "./solana.js";
import { checked, type ListToCancel, type PaymentTerms, TERMS } from "./terms.js";

export type { ListToCancel, PaymentTerms };

interface CheckedList {
  payments: [Omit<Forecast, "has_funds" | "balance" | "max_fee"> & { error?: Details }];
  totals: { balance: string; enough: boolean }[];
  fees?: { amount: string; enough: boolean };
  obstacle?: Details;
}

interface DepositPage {
  deposits: Deposit[];
  /** Only the last page has none. An earlier one can be empty. */
  next?: string;
  unverified?: string[];
}

const ENDED_UNPAID: readonly State[] = ["failed", "cancelled", "replaced"];
const POLL_MS = 500;
/** Below the idle timeout of common proxies, which is a minute. */
const LONG_POLL_SECONDS = 30;

/** The client of a running `renclave signer`. */
export class Signer {
  readonly #connection: Connection;
  readonly #wallet: string | undefined;

  /** @param url What the signer printed. Default: the environment variable RENCLAVE_SIGNER. */
  constructor(url?: string, options: SignerOptions = {}) {
    requireKnown(options, "Signer", ["wallet", "timeoutMs", "fetch", "token", "caFile"]);
    // The environment's token goes only to the environment's signer.
    const defaults = url ? {} : environment();
    const token = options.token ?? defaults.RENCLAVE_SIGNER_TOKEN;
    const caFile = options.caFile ?? defaults.RENCLAVE_SIGNER_CA_FILE;
    url ??= environment().RENCLAVE_SIGNER;
    if (!url) throw new TypeError("Missing signer URL. Set RENCLAVE_SIGNER to the URL that renclave signer printed.");
    this.#connection = new Connection(url, options.timeoutMs ?? 60_000, { fetch: options.fetch, token, caFile });
    this.#wallet = options.wallet ?? undefined;
  }

  /**
   * Pay at most once for an id. After any error, repeat the call with the same id.
   *
   * The result is `waiting`, `sent`, `stuck` or `mined`. Use `wait` or the events to learn that it is paid.
   */
  pay(terms: PaymentTerms): Promise<Payment>;
  async pay(terms: PaymentTerms, ...extra: unknown[]): Promise<Payment> {
    requireKnown(terms, "pay", TERMS);
    requireNoMore(extra, "pay");
    const row = checked(terms);
    let payment: Payment;
    try {
      const body = { ...row, from: await this.#sender(terms) };
      payment = await this.#connection.call("payments", { body, expect: "state" });
    } catch (error) {
      if (error instanceof Unavailable) throw new OutcomeUnknown(error.message, error.details);
      const isConclusive = error instanceof IdConflict || error instanceof OutcomeUnknown;
      if (error instanceof RenclaveError && !isConclusive) await this.#requireUnpaid(terms.id, error);
      throw error;
    }
    return unlessEnded(payment);
  }

  /** Return the payment once it is mined. Throw why it has ended, or `StillPending` after the timeout. */
  async wait(id: string, options: WaitOptions = {}): Promise<Payment> {
    requireKnown(options, "wait", ["confirmations", "final", "timeoutMs", "signal"]);
    const { confirmations, final, timeoutMs, signal } = options;
    const deadline = performance.now() + (timeoutMs ?? 300_000);
    for (;;) {
      const seen = await this.payment(id, { signal }).catch(keepUnavailable);
      if (!(seen instanceof Unavailable) && unlessEnded(seen).state === "mined") {
        if (seen.confirmations >= (confirmations ?? 1) && (seen.final || !final)) return seen;
      }
      if (performance.now() >= deadline) {
        if (seen instanceof Unavailable) throw new StillPending(seen.message);
        throw new StillPending(seen.state === "waiting" && seen.explanation
          ? `The payment is waiting. ${seen.explanation}`
          : `The payment is ${seen.state}, with ${seen.confirmations} confirmations.`);
      }
      await pause();
    }
  }

  /** The payment with this id or transaction ID, in any state. */
  async payment(id: string, { signal }: Abortable = {}): Promise<Payment> {
    return this.#connection.call(`payments/${escaped(id)}`, { expect: "state", signal });
  }

  /** List payments, newest first. */
  async payments(options: ListOptions = {}): Promise<Payment[]> {
    requireKnown(options, "payments", ["state", "before", "limit"]);
    const query = { state: options.state, before: options.before, limit: options.limit };
    return (await this.#connection.call<{ payments: Payment[] }>("payments", { query, expect: "payments" })).payments;
  }

  /** Ask to cancel a payment. It can still be mined until its state is `cancelled`. */
  cancel(id: string): Promise<Payment>;
  async cancel(id: string, ...extra: unknown[]): Promise<Payment> {
    requireNoMore(extra, "cancel");
    return this.#connection.call(`payments/${escaped(id)}/cancel`, { body: {}, expect: "state" });
  }

  /** Cancel unsigned payments. Only the outcome `cancelled` is final, so repeat the call for the others. */
  cancelList(what: ListToCancel): Promise<CancelledRow[]>;
  async cancelList(what: ListToCancel, ...extra: unknown[]): Promise<CancelledRow[]> {
    requireKnown(what, "cancelList", ["list", "payments", "from"]);
    requireNoMore(extra, "cancelList");
    const body = { ...what, from: await this.#sender({ from: what.from, chain: what.payments?.[0]?.chain }) };
    const response = this.#connection.call<{ payments: CancelledRow[] }>("lists/cancel", { body, expect: "payments" });
    return (await response).payments;
  }

  /** Tell what `pay` would do, and pay nothing. It throws what is wrong with the terms, the id or the journal. */
  async check(terms: Omit<PaymentTerms, "id"> & { id?: string | undefined }): Promise<Forecast> {
    requireKnown(terms, "check", TERMS);
    const id = terms.id ?? `check-${Math.random().toString(36).slice(2)}`;
    const body = { payments: [checked({ ...terms, id })], from: await this.#sender(terms) };
    const { payments: [row], totals, fees, obstacle } =
      await this.#connection.call<CheckedList>("payments/check", { body, expect: "totals" });
    const error = row.error ?? obstacle;
    if (error) throw refusal(error);
    // Without `fees`, the node expects the payment to fail. Without `totals`, nothing is left to pay.
    const hasFunds = totals.length === 0 || (totals.every((total) => total.enough) && fees?.enough);
    return { ...row, has_funds: hasFunds, balance: totals[0]?.balance, max_fee: fees?.amount };
  }

  /** The budgets of the signer's caller, and what they have left. */
  async budgets(): Promise<Budget[]> {
    return (await this.#connection.call<{ budgets: Budget[] }>("budgets", { expect: "budgets" })).budgets;
  }

  /** What each of the signer's addresses holds, of every asset in the rules. */
  async balances(): Promise<Balance[]> {
    return (await this.#connection.call<{ balances: Balance[] }>("balances", { expect: "balances" })).balances;
  }

  /** One page of events, oldest first. */
  async events(options: EventsOptions = {}): Promise<EventPage> {
    requireKnown(options, "events", ["after", "limit", "waitSeconds", "signal"]);
    const { after, limit, waitSeconds, signal } = options;
    const query = { after, limit, wait: waitSeconds ?? 0 };
    return this.#connection.call("events", { query, expect: "events", waitMs: query.wait * 1000, signal });
  }

  /** Yield every event after a cursor, and wait for new ones. Store each event's `id` once it is handled. */
  async *followEvents(options: FollowOptions = {}): AsyncGenerator<PaymentEvent, never, void> {
    requireKnown(options, "followEvents", ["after", "maxOutageMs", "signal"]);
    const { maxOutageMs, signal } = options;
    let after = options.after;
    let deadline: number | undefined;
    for (;;) {
      // A retry doesn't wait for events, so that the end of an outage is noticed even if none come.
      const waitSeconds = deadline === undefined ? LONG_POLL_SECONDS : 0;
      const page = await this.events({ after, waitSeconds, signal }).catch(keepUnavailable);
      if (page instanceof Unavailable) {
        deadline ??= performance.now() + (maxOutageMs ?? 300_000);
        if (performance.now() >= deadline) throw page;
        await pause();
        continue;
      }
      deadline = undefined;
      after = page.cursor ?? after;
      for (const event of page.events) {
        signal?.throwIfAborted();
        yield event;
      }
    }
  }

  /** The wallet's address, which the enclave has proven. Every EVM chain is "ethereum". */
  async address(chain = "ethereum", options: { path?: string | undefined } = {}): Promise<string> {
    requireKnown(options, "address", ["path"]);
    return this.#derive({ wallet_name: this.#wallet, chain, path: options.path });
  }

  /**
   * The proven address of any derived wallet. `renclave sweep --data` takes the same `data`.
   *
   * This doesn't make the signer watch it. For an address whose deposits `deposits` lists, use `watchedAddress`.
   */
  async depositAddress(data: string, options: DepositOptions = {}): Promise<string> {
    requireKnown(options, "depositAddress", ["chain", "type"]);
    if (typeof data !== "string" || data.trim() === "") {
      throw new TypeError('The data must be a string that identifies the customer, such as "42".');
    }
    return this.#derive({ seed_type: options.type ?? "deposit", seed_data: data, chain: options.chain ?? "ethereum" });
  }

  /**
   * The proven deposit address of the customer with this number, from 1. Store the number before you ask.
   *
   * `chain`, such as "base", is required if the signer watches several.
   */
  async watchedAddress(number: number, options: { chain?: string | undefined } = {}): Promise<WatchedAddress> {
    requireKnown(options, "watchedAddress", ["chain"]);
    if (!Number.isSafeInteger(number)) throw new TypeError("The customer's number must be an integer, such as 42.");
    return this.#connection.call(`deposit_addresses/${number}`, { query: options, expect: "address" });
  }

  /** The highest customer number that the signer has heard. A restored backend must continue above it. */
  async highestWatched(): Promise<number> {
    return (await this.#connection.call<{ highest: number }>("deposit_watch", { expect: "highest" })).highest;
  }

  /**
   * Yield all matching deposits, oldest first, a page at a time. You can credit or hold them as they come.
   *
   * A deposit that the signer can't verify is left out. If it is "received", a later call offers it. Any other list
   * ends with `DepositUnverified`.
   */
  async *deposits(filter: DepositFilter = {}): AsyncGenerator<Deposit, void, undefined> {
    requireKnown(filter, "deposits", ["state", "highest", "number", "transactionId"]);
    const { state, highest, number, transactionId } = filter;
    const unverified: string[] = [];
    let after: string | undefined;
    do {
      const query = { state, highest, number, transaction_id: transactionId, after };
      const page: DepositPage = await this.#connection.call("deposits", { query, expect: "deposits" });
      yield* page.deposits;
      unverified.push(...(page.unverified ?? []));
      after = page.next;
    } while (after);
    if (unverified.length === 0 || state === "received") return;
    const error = `The list lacks deposits that the signer can't verify: ${unverified.length}.`;
    throw refusal({ error, reason: "deposit_unverified", unverified });
  }

  /** The deposit with this ID, in any state. */
  async deposit(id: string): Promise<Deposit> {
    return this.#connection.call(depositRoute(id), { expect: "state" });
  }

  /** Let the signer sweep a deposit. Call it only after your booking is committed. Repeating it is harmless. */
  credit(id: string): Promise<Deposit>;
  async credit(id: string, ...extra: unknown[]): Promise<Deposit> {
    requireNoMore(extra, "credit");
    return this.#connection.call(`${depositRoute(id)}/credit`, { body: {}, expect: "state" });
  }

  /** Stop offering a deposit, and keep it and later money on its address, until it is credited or released. */
  hold(id: string): Promise<Deposit>;
  async hold(id: string, ...extra: unknown[]): Promise<Deposit> {
    requireNoMore(extra, "hold");
    return this.#connection.call(`${depositRoute(id)}/hold`, { body: {}, expect: "state" });
  }

  /** The addresses that can `pay`, by default on EVM chains. On Solana and Tron, only the first is listed. */
  async senders(chain?: string): Promise<string[]> {
    const family = familyOf(chain);
    return family === "ethereum" ? this.provider().request({ method: "eth_accounts" }) : [await this.address(family)];
  }

  /** Make any wallet call of the REST API, such as `call("derive-account", { chain: "bitcoin" })`. */
  call(route: string, fields?: object): Promise<Record<string, unknown>>;
  async call(route: string, fields: object = {}, ...extra: unknown[]): Promise<Record<string, unknown>> {
    if (!isObject(fields)) throw new TypeError("The fields of a call must be an object.");
    requireNoMore(extra, "call");
    const { wallet_name = this.#wallet } = fields;
    return this.#connection.call(route.replace(/^\//, ""), { body: { ...fields, wallet_name } });
  }

  /** Sign one transaction, message or typed data. Nothing is sent to a chain. */
  sign(request: SignRequest): Promise<Signed>;
  async sign(request: SignRequest, ...extra: unknown[]): Promise<Signed> {
    const names = [
      "chain", "transaction", "message", "typedData", "path", "note", "paymentId", "replacesExpired", "signal",
    ] as const;
    requireKnown(request, "sign", names);
    requireNoMore(extra, "sign");
    const { chain, transaction, message, typedData, path, note, paymentId, replacesExpired, signal } = request;
    const content = { transaction, message, typed_data: typedData, replaces_expired: replacesExpired };
    const body = { wallet_name: this.#wallet, chain, ...content, path, note, payment_id: paymentId };
    return this.#connection.call("sign", { body, signal });
  }

  /** A provider for viem or ethers, on the signer's first EVM chain. Create one for each payment. */
  provider(options: ProviderOptions = {}): Provider {
    requireKnown(options, "provider", ["paymentId", "note"]);
    requireIdIfNamed(options);
    return createProvider(this.#connection, {
      payment: (id) => this.payment(id),
      walletAddress: () => this.#sender({}),
    }, options);
  }

  /** A signer for @solana/kit. With `paymentId`, create one for each payment. */
  async solanaSigner(options: SolanaSignerOptions = {}): Promise<SolanaSigner> {
    requireKnown(options, "solanaSigner", ["paymentId", "note", "path", "replacesExpired"]);
    requireIdIfNamed(options);
    const { paymentId, note, path } = options;
    const sign = (transaction: string, replacesExpired: string | undefined, signal: AbortSignal | undefined) =>
      this.sign({ chain: "solana", transaction, paymentId, replacesExpired, note, path, signal });
    return createSolanaSigner(await this.address("solana", { path }), sign, options);
  }

  async #derive(body: object): Promise<string> {
    return (await this.#connection.call<{ address: string }>("derive-address", { body, expect: "address" })).address;
  }

  async #sender({ from, chain }: Pick<PaymentTerms, "from" | "chain">): Promise<string | undefined> {
    return from ?? (this.#wallet === undefined ? undefined : this.address(familyOf(chain)));
  }

  /** The signer reads the terms before its journal, so new rules can refuse the repeat of what is already paid. */
  async #requireUnpaid(id: string, refused: RenclaveError): Promise<void> {
    let earlier: Payment;
    try {
      earlier = await this.payment(id);
    } catch (error) {
      if ([UnknownPayment, InvalidRequest, NotAuthorized].some((kind) => error instanceof kind)) return;
      throw mayBePaid(`${refused.message} Couldn't look up the payment: ${(error as Error).message}`);
    }
    // On Solana and Tron, a refused payment stays `waiting` until its transaction has expired.
    const awaitsExpiry = familyOf(earlier.chain) !== "ethereum" && earlier.state === "waiting" && !earlier.goes_on;
    if (awaitsExpiry && earlier.reason === refused.reason && !earlier.transaction_id) return;
    if (earlier.state === "rejected" || ENDED_UNPAID.includes(earlier.state)) return;
    throw mayBePaid(`${refused.message} But the payment with this ID is ${earlier.state}.`);
  }
}

/** The name that wallet calls use for a payment's chain: "solana-devnet" is "solana", and "base" is "ethereum". */
function familyOf(chain: string | undefined): string {
  return /^(solana|tron)(?=-|$)/.exec(chain?.toLowerCase() ?? "")?.[0] ?? "ethereum";
}

function requireIdIfNamed({ paymentId }: { paymentId?: unknown }): void {
  if (paymentId !== undefined) requireId(paymentId);
}

/** Every byte is escaped, so that no id, such as "check", reads as another path. */
function escaped(id: string): string {
  requireId(id);
  // fetch resolves "." and ".." even when they are escaped. The signer trims the added space.
  const bytes = new TextEncoder().encode(id === "." || id === ".." ? `${id} ` : id);
  return Array.from(bytes, (byte) => `%${byte.toString(16).padStart(2, "0")}`).join("");
}

function depositRoute(id: string): string {
  if (typeof id !== "string" || id === "") throw new TypeError('The deposit ID must be a string, such as "dep_9f3a".');
  return `deposits/${escaped(id)}`;
}

/** Code that doesn't read the state must not mistake a payment that has ended for one that is under way. */
function unlessEnded(payment: Payment): Payment {
  const { state, reason = "rejected", request, rejected_by, explanation = "" } = payment;
  if (["waiting", "sent", "stuck", "mined"].includes(state)) return payment;
  const message = `The payment is ${state}. ${explanation}`.trim();
  if (ENDED_UNPAID.includes(state)) throw new PaymentClosed(message, { reason: "payment_closed", rejected_by });
  if (state === "rejected") {
    // A person's rejection outranks any other reason, whose advice could be to retry.
    throw refusal({ error: message, reason: rejected_by ? "rejected" : reason, request, rejected_by });
  }
  throw mayBePaid(message);
}

function mayBePaid(message: string): OutcomeUnknown {
  return new OutcomeUnknown(message, { reason: "outcome_unknown" });
}

function keepUnavailable(error: unknown): Unavailable {
  if (error instanceof Unavailable) return error;
  throw error;
}

function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, POLL_MS));
}
