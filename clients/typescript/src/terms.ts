// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import { requireId } from "./options.js";

export interface PaymentTerms {
  /** Names what is paid, such as "invoice-4711". An id is paid at most once. */
  id: string;
  /** An address, or a name in the rules. */
  to: string;
  /** Such as "25.5 USDC". */
  amount: string;
  /** Required if the recipient and the asset fit several chains. With `wallet`, also required on Solana and Tron. */
  chain?: string | undefined;
  /** For approvers and the audit log. */
  note?: string | undefined;
  /** People approve the payments with the same list name together. */
  list?: string | undefined;
  /** Hold the payment until people approve it, even if a budget would pay it. */
  requireApprovals?: boolean | undefined;
  /** Ask people again about a payment that was rejected with its whole list. */
  sendAgain?: boolean | undefined;
  /** Replace the amount or the recipient of an id that was never signed. The new terms always need approval. */
  correct?: boolean | undefined;
  /** The address that pays, in place of the first one of the `wallet` or of the signer. */
  from?: string | undefined;
}

export interface ListToCancel {
  /** Cancel every unsigned payment of the list with this name. */
  list?: string | undefined;
  /** Cancel these, even if the signer hasn't received them yet. Their results come first. */
  payments?: readonly Pick<PaymentTerms, "id" | "to" | "amount" | "chain">[] | undefined;
  /** The address that pays those. */
  from?: string | undefined;
}

export const TERMS =
  ["id", "to", "amount", "chain", "note", "list", "requireApprovals", "sendAgain", "correct", "from"] as const;

/** The fields of the request, without the sender. */
export function checked({ id, to, amount, chain, note, list, requireApprovals, sendAgain, correct }: PaymentTerms) {
  requireId(id);
  if (typeof amount !== "string") throw new TypeError('The amount must be a string with a symbol, such as "25 USDC".');
  if (![requireApprovals, sendAgain, correct].every((option) => option === undefined || typeof option === "boolean")) {
    throw new TypeError("requireApprovals, sendAgain and correct must be true or false.");
  }
  const options = { require_approvals: requireApprovals || undefined, send_again: sendAgain || undefined };
  return { id, to, amount, chain, note, list, ...options, correct: correct || undefined };
}
