// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import type { Connection } from "./connection.js";
import {
  IdConflict, InvalidRequest, OutcomeUnknown, refusal, RenclaveError, Unavailable,
} from "./errors.js";
import { isObject } from "./options.js";
import type { Payment } from "./results.js";

export interface ProviderOptions {
  /** Added to every `eth_sendTransaction`. Without it, each transaction must have its own `payment_id`. */
  paymentId?: string | undefined;
  /** For approvers and the audit log. */
  note?: string | undefined;
}

/** An EIP-1193 provider, for viem's `custom` and ethers' `BrowserProvider`. */
export interface Provider {
  // Both libraries require a result that fits every method.
  request(call: { method: string; params?: unknown }): Promise<any>;
  /** The signer's accounts and chain never change, so there are no events. */
  on(event: string, listener: (...values: any[]) => void): Provider;
  removeListener(event: string, listener: (...values: any[]) => void): Provider;
}

/** What a provider asks of its `Signer`. */
interface Owner {
  payment(id: string): Promise<Payment>;
  /** Undefined if no wallet was chosen. */
  walletAddress(): Promise<string | undefined>;
}

type SendParams = [{ payment_id: unknown; note: unknown }, ...unknown[]];

const [METHOD_NOT_FOUND, INVALID_PARAMS, INTERNAL_ERROR, REFUSED] = [-32601, -32602, -32603, -32000];
const LISTS_ACCOUNTS = ["eth_accounts", "eth_requestAccounts", "account_list"];
/** These move money without the journal, so an id would protect nothing. */
const WITHOUT_JOURNAL = /^(eth_sendRaw|eth_signTransaction$|account_signTransaction$)/;
/** The signer ignores the gas of a repeat. This is 1,000,000. */
const GAS_OF_REPEAT = "0xf4240";

export function createProvider(connection: Connection, owner: Owner, { paymentId, note }: ProviderOptions): Provider {
  async function dispatch(method: string, params: unknown): Promise<unknown> {
    // Libraries pay from the first account that is listed.
    const address = LISTS_ACCOUNTS.includes(method) ? await owner.walletAddress() : undefined;
    if (address !== undefined) return [address];
    if (method === "eth_sendTransaction") return send(connection, withId(params, paymentId, note));
    // After a refusal, viem tries this method. It reports the refusal only if the method is unknown.
    if (method === "wallet_sendTransaction") throw rpcError(METHOD_NOT_FOUND, `${method} is not supported.`);
    if (paymentId === undefined) return forward(connection, method, params);
    if (WITHOUT_JOURNAL.test(method)) {
      const message = `${method} would bypass the payment ID. Use the signer's address as the account.`;
      throw withCode(new InvalidRequest(message, { reason: "not_supported" }), METHOD_NOT_FOUND);
    }
    try {
      return await forward(connection, method, params);
    } catch (error) {
      // ethers estimates gas before each send. For a repeat, that fails if the first call has spent the balance.
      if (method !== "eth_estimateGas") throw error;
      const earlier = await owner.payment(paymentId).catch(() => undefined);
      if (earlier && ["sent", "stuck", "mined"].includes(earlier.state)) return GAS_OF_REPEAT;
      throw error;
    }
  }

  const provider: Provider = {
    async request({ method, params = [] }) {
      try {
        return await dispatch(method, params);
      } catch (error) {
        if (!(error instanceof RenclaveError) || "code" in error) throw error;
        // viem retries an internal error, which is safe because every payment has an id.
        const mayPass = error instanceof Unavailable || error instanceof OutcomeUnknown;
        throw withCode(error, mayPass ? INTERNAL_ERROR : REFUSED);
      }
    },
    on: () => provider,
    removeListener: () => provider,
  };
  return provider;
}

function withId(params: unknown, paymentId: string | undefined, note: string | undefined): SendParams {
  const [transaction, ...rest]: unknown[] = Array.isArray(params) ? params : [];
  if (!isObject(transaction)) throw rpcError(INVALID_PARAMS, "eth_sendTransaction requires a transaction.");
  const id = transaction.payment_id ?? paymentId;
  if (id === undefined) {
    const message = "The transaction has no payment ID. Send it through signer.provider({ paymentId }).";
    throw withCode(new InvalidRequest(message, { reason: "missing_field", field: "payment_id" }), INVALID_PARAMS);
  }
  if (paymentId !== undefined && id !== paymentId) {
    throw new IdConflict("The transaction's payment_id differs from the provider's.", { reason: "id_conflict" });
  }
  return [{ ...transaction, payment_id: id, note: transaction.note ?? note }, ...rest];
}

async function send(connection: Connection, params: SendParams): Promise<unknown> {
  try {
    return await forward(connection, "eth_sendTransaction", params);
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    throw new OutcomeUnknown(error.message, { ...error.details, reason: "outcome_unknown" });
  }
}

async function forward(connection: Connection, method: string, params: unknown): Promise<unknown> {
  const response = await connection.call<{ result?: unknown; error?: unknown }>("", {
    body: { jsonrpc: "2.0", id: 1, method, params }, expect: "jsonrpc",
  });
  if (!isObject(response.error)) {
    if (response.result === undefined) throw new Unavailable("The signer's response has no result.");
    return response.result;
  }
  const { code, message, data } = response.error;
  if (isObject(data) && "reason" in data) throw withCode(refusal({ ...data, error: message }), Number(code));
  // A node's error stays as it is, because the libraries decode a revert from its `data`.
  throw rpcError(Number(code), String(message), data);
}

/** ethers keeps only `code`, `message` and `data` of an error, so `data` has the reason. */
function withCode(error: RenclaveError, code: number): RenclaveError {
  return Object.assign(error, { code, data: error.details });
}

function rpcError(code: number, message: string, data?: unknown): Error {
  return Object.assign(new Error(message), { code, data });
}
