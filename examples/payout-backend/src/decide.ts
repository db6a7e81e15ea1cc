// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Every decision about a payout's money. Nothing here reads a clock, a file or the network.

import type { Payment, PaymentEvent } from "renclave-client";

export type Status =
  | "queued" // Stored. The worker calls `pay` until the signer has it.
  | "waiting" // The signer continues by itself, such as after an approval or a freeze.
  | "sending"
  | "confirming" // In a block, which a reorg can still undo.
  | "needs_attention" // It may be paid, now or later. See docs/guides/payment-problems.md.
  | "refused" // Its ID could still be paid by a retry, so the worker calls `cancel`.
  | "closing" // Unpaid, but that isn't final yet.
  | "paid"
  | "refunded";

export interface Terms {
  /** Also the payment's ID, which the signer pays at most once. */
  id: string;
  to: string;
  amount: string;
  /** Whose balance a withdrawal is taken from. Without one, the company pays. */
  customer?: string;
}

export interface Payout extends Terms {
  status: Status;
  /** What was booked to the customer's account, each for the whole amount. */
  ledger: ("debit" | "refund")[];
  /** The handled events, and the status that each one led to. */
  history: { event: string; status: Status; explanation?: string }[];
  transactionId?: string;
  /** Why the worker's last call failed. */
  error?: string;
}

export type Fact =
  | { kind: "event"; event: PaymentEvent }
  | { kind: "accepted"; payment: Payment }
  | { kind: "journal_restored" }
  | { kind: "error"; message: string };

export function newPayout({ id, to, amount, customer }: Terms): Payout {
  return { id, to, amount, customer, status: "queued", ledger: ["debit"], history: [] };
}

/** The call that a payout needs. Both are safe to repeat. */
export function nextCall({ status }: Payout): "pay" | "cancel" | undefined {
  if (status === "queued") return "pay";
  return status === "refused" ? "cancel" : undefined;
}

/** The payout after a fact. It's the same object if nothing changes. */
export function decide(payout: Payout, fact: Fact): Payout {
  if (payout.status === "paid" || payout.status === "refunded") return payout;
  switch (fact.kind) {
    case "event": {
      const { id, data } = fact.event;
      if (payout.history.some(({ event }) => event === id)) return payout;
      const next = follow(payout, data);
      const entry = { event: id, status: next.status, explanation: data.explanation };
      return { ...next, history: [...payout.history, entry] };
    }
    case "accepted":
      // A newer event can arrive before the response to `pay`.
      return payout.status === "queued" ? follow(payout, fact.payment) : payout;
    case "journal_restored":
      // The signer may have lost the payment, and an ID is safe to repeat. One that is being cancelled is left out.
      return { ...payout, status: ["refused", "closing"].includes(payout.status) ? "refused" : "queued" };
    case "error":
      // An error never proves that nothing was paid, so the status stays. A rejection also arrives as an event.
      return payout.error === fact.message ? payout : { ...payout, error: fact.message };
  }
}

function follow(payout: Payout, payment: Payment): Payout {
  const status = statusOf(payment);
  const next = { ...payout, status, transactionId: payment.transaction_id, error: undefined };
  return status === "refunded" ? { ...next, ledger: [...payout.ledger, "refund"] } : next;
}

function statusOf(payment: Payment): Status {
  switch (payment.state) {
    case "waiting":
      return payment.goes_on || payment.cancelling ? "waiting" : "queued";
    case "sent":
      return "sending";
    case "mined":
      return payment.final ? "paid" : "confirming";
    case "rejected":
      return "refused";
    case "failed":
    case "cancelled":
    case "replaced":
      return payment.final ? "refunded" : "closing";
    default: // "stuck", "outcome_unknown", and any state that a later signer adds
      return "needs_attention";
  }
}
