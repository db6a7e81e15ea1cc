// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The options of the calls of `Signer`.

import type { Fetch } from "./connection.js";
import type { State } from "./results.js";

export interface SignerOptions {
  /** The name of one of the signer's wallets. Default: its first one for the chain. */
  wallet?: string | undefined;
  /** How long to wait for a response. Default: 60,000. */
  timeoutMs?: number | undefined;
  /** Makes the requests, such as through a proxy that you trust with the signer's token. Default: no proxy. */
  fetch?: Fetch | undefined;
  /** Sent in a header. Default without a URL: RENCLAVE_SIGNER_TOKEN. */
  token?: string | undefined;
  /** The file of PEM certificates to trust instead of the system's. Default without a URL: RENCLAVE_SIGNER_CA_FILE. */
  caFile?: string | undefined;
}

export interface Abortable {
  /** Stops the call, which then rejects with the signal's reason. */
  signal?: AbortSignal | undefined;
}

export interface WaitOptions extends Abortable {
  /** Default: 1. */
  confirmations?: number | undefined;
  /** Also wait until no reorg can undo the payment. */
  final?: boolean | undefined;
  /** Default: 300,000. */
  timeoutMs?: number | undefined;
}

export interface ListOptions {
  state?: State | undefined;
  /** Only payments with a lower `number`. */
  before?: number | undefined;
  /** 1 to 1,000. Default: 100. */
  limit?: number | undefined;
}

export interface EventsOptions extends Abortable {
  /** The id of the last event that was handled. Without one, start with the first event. */
  after?: string | null | undefined;
  /** 1 to 1,000. Default: 100. */
  limit?: number | undefined;
  /** How long to wait if there is no event yet: 0 to 60. Default: 0. */
  waitSeconds?: number | undefined;
}

export interface FollowOptions extends Pick<EventsOptions, "after" | "signal"> {
  /** How long to retry while the signer is unavailable. Default: 300,000. */
  maxOutageMs?: number | undefined;
}

export interface DepositOptions {
  /** Default: "ethereum", which stands for every EVM chain. */
  chain?: string | undefined;
  /** The type of the deposit wallets in the rules. Default: "deposit". */
  type?: string | undefined;
}

/** Give one of `transaction`, `message` and `typedData`. A bigint is sent as decimal digits. */
export interface SignRequest extends Abortable {
  /** Every EVM chain is "ethereum". */
  chain: string;
  transaction?: string | object | undefined;
  message?: string | { hex: string } | undefined;
  typedData?: object | undefined;
  path?: string | undefined;
  note?: string | undefined;
  /** A second transaction with the same ID throws `IdConflict` if both could be mined. */
  paymentId?: string | undefined;
  /** The `transaction` that was last signed with `paymentId`. Pass it only if it has expired and was never mined. */
  replacesExpired?: string | object | undefined;
}
