// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

export type DepositState = "received" | "held" | "credited" | "swept" | "too_small";

/** All that one final transaction brought to one deposit address, in one token. */
export interface Deposit {
  /** The same in every journal. Book the deposit under a unique key on it. */
  id: string;
  state: DepositState;
  /** The customer's number. Absent for a wallet from the signer's `--deposits-file`. */
  number?: number;
  /** The wallet's exact seed data, such as "42". */
  data: string;
  /** Such as "base", "solana" or "tron". */
  chain: string;
  /** Decimal digits on an EVM chain. Otherwise the same as `chain`. */
  chain_id: string;
  address: string;
  /** Such as "25.5 USDC". */
  amount: string;
  /** The exact number in `amount`, such as "25.5". `Number` would round it. */
  quantity: string;
  symbol: string;
  /** The contract or the mint. */
  token: string;
  /** The senders, for screening. Never refund to them: one can be an exchange or a look-alike. */
  from: string[];
  transaction_id: string;
  /** On Solana, the slot. */
  block: number;
  /** When it was mined, in RFC 3339. */
  block_time: string;
  /** The payment that has swept it. */
  payment_id?: string;
}

export interface DepositFilter {
  state?: DepositState | undefined;
  /**
   * The highest customer number that you have given out, or 0. The state "received" requires it, and the signer watches
   * every address up to it. A program that doesn't give out the numbers passes "unknown".
   */
  highest?: number | "unknown" | undefined;
  /** Only this customer's deposits. */
  number?: number | undefined;
  transactionId?: string | undefined;
}

/** A customer's deposit address, which the enclave has proven. */
export interface WatchedAddress {
  number: number;
  /** The wallet's seed data, which `renclave sweep --data` takes. */
  data: string;
  chain: string;
  address: string;
  /** Money that has arrived, but isn't final. Show it, but never book it. Absent if the node didn't respond. */
  pending?: { amount: string; quantity: string; symbol: string }[];
}
