// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Responses keep the signer's field names. An amount is a string such as "25.5 USDC", so nothing is rounded.

export type State =
  | "waiting" | "rejected" | "sent" | "stuck" | "mined" | "failed" | "cancelled" | "replaced" | "outcome_unknown";

/** A payment in the signer's journal. Only the state `mined` means that it is paid. */
export interface Payment {
  /** Its position in the journal. */
  number: number;
  state: State;
  /** Whether the state can no longer change. */
  final: boolean;
  /** Such as "base", "solana" or "tron". */
  chain: string;
  /** Decimal digits on an EVM chain. Otherwise the same as `chain`. */
  chain_id: string;
  from: string;
  confirmations: number;
  created: string;
  id?: string;
  to?: string;
  /** The recipient's name in the rules. */
  name?: string;
  amount?: string;
  note?: string;
  /** The name of the list that it belongs to. */
  list?: string;
  /** When a person last rejected its whole list. */
  list_rejected_ms?: number;
  /** Whether its sender has held it for approval. */
  require_approvals?: boolean;
  /** Whether its request must still leave the approvers' inbox. */
  withdrawing?: boolean;
  /** Whether the signer has stored a stop, such as a cancellation, that the audit log doesn't have yet. */
  awaits_log?: boolean;
  /** Whether it was removed from its list. It then waits until it is sent again or cancelled. */
  removed?: boolean;
  /** Whether it is the signer's own payment: a sweep or its top-up. */
  own?: boolean;
  /** Only on EVM chains. */
  nonce?: number;
  /** It can change until the payment is final, such as when an expired transaction is rebuilt. */
  transaction_id?: string;
  /** Whether the signer retries by itself while the payment is `waiting`. */
  goes_on?: boolean;
  /** Whether a cancellation is pending. Until it completes, the payment can still be mined. */
  cancelling?: boolean;
  /** Its id in the inbox, while it waits for approvals. */
  request?: string;
  reason?: string;
  explanation?: string;
  /** The number in `amount`, such as "25.5". */
  quantity?: string;
  /** The symbol in `amount`, such as "USDC". */
  symbol?: string;
  /** The fee that was actually paid, such as "0.000021 ETH". */
  fee?: string;
  /** When it was mined, in RFC 3339. */
  block_time?: string;
  /** The approver's name, if a person has rejected it. */
  rejected_by?: string;
  /** The doubt about the recipient for which the payment needs approvals, such as a look-alike address. */
  warning?: string;
}

/** What has become of a row that was to be cancelled. */
export interface CancelledRow {
  /** Only `cancelled` means that it will never be paid. */
  outcome: "cancelled" | "cancelling" | "awaits_log" | "too_late" | "unsigned" | "invalid";
  id?: string;
  /** Why it is `invalid`. */
  error?: { reason: string; error: string };
  amount?: string;
  chain?: string;
  from?: string;
  /** Absent if the signer hasn't received it. */
  payment?: Payment;
  /** For an ID that the signer has never seen: a payment with its recipient or amount that you may have meant. */
  other_id?: string;
}

/** The `type` of the event after which you must send all unfinished payments again, with the same IDs. */
export const JOURNAL_RESTORED = "journal.restored";

/** A change of a payment's `state`, `final` or `request`, or news of a deposit or of the journal. */
export interface PaymentEvent {
  /** The cursor to store once the event is handled. */
  id: string;
  type: `payment.${State}` | "deposit.received" | "deposit.swept" | typeof JOURNAL_RESTORED;
  timestamp: string;
  /** The payment at the time of the event. If the event isn't about a payment, this is a placeholder without `id`. */
  data: Payment;
  /** Only in a `deposit.` event, which has nothing to book. It tells you to call `deposits` now. */
  deposit_id?: string;
}

export interface EventPage {
  /** Oldest first. */
  events: PaymentEvent[];
  /** The `after` of the next call. Absent while the journal has no event. */
  cursor?: string;
}

/** A budget that the signer's caller spends from. */
export interface Budget {
  name: string;
  limit: string;
  window: string;
  /** Absent if no enclave holds the grant. Then nothing can be spent. */
  left?: string;
  /** Milliseconds until the whole limit is available again. */
  full_in_ms?: number;
}

/** What one of the signer's addresses holds of one asset. Amounts are in whole units, such as "12.5". */
export interface Balance {
  chain: string;
  address: string;
  asset: string;
  /** The wallet's name in the rules. */
  wallet?: string;
  /** The contract or the mint. Absent for the chain's coin. */
  token?: string;
  /** Absent if the node could not tell it. Then `error` says why. */
  balance?: string;
  /** What payments that are not mined yet will take of it, without their fees. */
  in_flight?: string;
  error?: string;
  /** When to ask again, if the node is rate limiting requests. */
  retry_after_ms?: number;
}

/** What would become of a payment. It only informs: the enclave decides. */
export interface Forecast {
  chain: string;
  from: string;
  to: string;
  amount: string;
  name?: string;
  /** The token's contract or mint. */
  token?: string;
  /** Absent if the payment with this id is already signed or cancelled. */
  forecast?: "permitted" | "approval_required" | "not_permitted" | "over_budget" | "no_grant" | "fee_too_high";
  explanation?: string;
  /** The doubt about the recipient for which the payment needs approvals, such as a look-alike address. */
  warning?: string;
  /** With `correct`: whether it would replace the terms of `payment`. */
  corrects?: boolean;
  /** Whether a person has rejected this ID. Then only new approvals can pay it, whatever `forecast` says. */
  rejected?: boolean;
  rejected_by?: string;
  /** Whether the balances cover the amount and the fee. Undefined if the amount is covered, but the fee is unknown. */
  has_funds: boolean | undefined;
  balance: string | undefined;
  max_fee: string | undefined;
  /** What the journal has for the id. */
  payment?: Payment;
}

/** The response of `POST sign`. Which fields it has, and in which form, depends on the chain. */
export interface Signed {
  address?: string;
  public_key?: string;
  signature?: string;
  signed_transaction?: string;
  transaction_id?: string;
  psbt?: string;
  hint?: string;
}
