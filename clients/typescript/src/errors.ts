// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A class for each kind of refusal. Two reasons share a class if the caller does the same about them.

/** All fields of a refusal. Its strings can quote other people. */
export type Details = Readonly<Record<string, unknown>>;

/** A call has no result. A reason that this release doesn't know throws this class itself. */
export class RenclaveError extends Error {
  static readonly reasons: readonly string[] = [];
  override readonly name: string = "RenclaveError";
  /** The package's own advice. Unlike `message`, it never quotes other people. */
  readonly nextStep: string = "Contact the operator. If you retry a payment, use the same ID.";
  readonly reason: string | undefined;
  readonly field: string | undefined;
  readonly hint: string | undefined;

  constructor(message: string, readonly details: Details = {}) {
    super(message);
    this.reason = text(details.reason);
    this.field = text(details.field);
    this.hint = text(details.hint);
  }
}

/** The request is malformed, or doesn't fit the wallet or the signer. `field` names the wrong field, if present. */
export class InvalidRequest extends RenclaveError {
  static override readonly reasons = [
    "bad_request", "invalid_json", "duplicate_key", "unknown_field", "missing_field", "wrong_type", "out_of_range",
    "bad_encoding", "not_found", "method_not_allowed", "body_too_large", "headers_too_large", "unsupported_media_type",
    "unknown_account", "unknown_chain", "bad_curve", "bad_path", "path_too_deep", "path_not_hardened",
    "wrong_coin_type", "not_supported", "bad_transaction", "already_signed", "trailing_bytes", "bad_chain_id",
    "bad_typed_data", "bad_wallet", "bad_phrase", "missing_utxo", "wrong_utxo", "foreign_key", "bad_sighash",
    "message_is_transaction", "sealed_seed_required", "bad_approval", "unknown_member", "bad_public_key",
    "duplicate_member", "no_manifest", "no_genesis", "manifest_not_approved", "namespace_mismatch", "bad_share",
    "share_still_encrypted", "sealed_share_required", "key_mismatch", "bad_commitments", "bad_manifest",
    "pivot_mismatch", "measurement_mismatch", "not_enough_approvals", "manifest_mismatch", "lower_nonce",
    "other_quorum_key", "other_namespace", "other_manifest_set", "share_set_changed", "bad_attestation",
    "untrusted_attestation", "expired_attestation", "stale_attestation", "bad_nonce", "not_a_setup_document",
    "debug_enclave", "bad_signature", "bad_ciphertext", "bad_rules", "unknown_request", "request_closed", "other_run",
    "grant_used", "grant_ended", "grant_in_force", "handover_used", "handover_late", "handover_for_other_run",
    "unlisted_machine", "other_level", "own_machine", "unknown_proposal", "proposal_closed", "inbox_full",
    "log_unread",
  ];
  override readonly name = "InvalidRequest";
  override readonly nextStep = "Fix the request and retry. For a payment, use the same ID.";
}

/** The signer rejects the token in the URL, or the gateway or the enclave rejects the signer's credentials. */
export class NotAuthorized extends RenclaveError {
  static override readonly reasons = [
    "token_required", "bad_token", "wrong_role", "caller_required", "bad_caller", "bad_origin",
  ];
  override readonly name = "NotAuthorized";
  override readonly nextStep =
    "Ask the operator to check the signer's URL, token and caller. If you retry a payment, use the same ID.";
}

/** No rule permits it, or the screening program has denied it. */
export class NotPermitted extends RenclaveError {
  static override readonly reasons = ["not_permitted", "screening_denied"];
  override readonly name = "NotPermitted";
  override readonly nextStep =
    "Do not retry, split the request or try other terms. Tell a person: only the members can change the rules.";
}

/** A budget has too little left. */
export class OverBudget extends RenclaveError {
  static override readonly reasons = ["over_budget"];
  override readonly name = "OverBudget";
  override readonly nextStep =
    "Retry when the budget has enough left, or tell a person. For a payment, use the same ID.";
  readonly budget = text(this.details.budget);
  readonly left = text(this.details.left);
  /** Undefined if the whole limit is too little, or if the time isn't known. */
  readonly retryAfterMs = typeof this.details.retry_after_ms === "number" ? this.details.retry_after_ms : undefined;
}

/** People must approve it first. */
export class ApprovalRequired extends RenclaveError {
  static override readonly reasons = ["approval_required"];
  override readonly name = "ApprovalRequired";
  override readonly nextStep = "Ask a person to approve it in the inbox. Then send the same request again.";
  /** Its id in the inbox. */
  readonly request = text(this.details.request);
}

/** An approver has rejected it, or it has waited too long for approvals. */
export class Rejected extends RenclaveError {
  static override readonly reasons = ["rejected", "payment_stopped"];
  override readonly name = "Rejected";
  override readonly nextStep =
    "Do not retry, and do not pay it under a new ID, in parts or by other means. Tell a person. Only if they " +
    "want to ask the approvers again, send the payment with the same ID and a changed note, or correct it.";
}

/** The enclave is locked or frozen, or lacks valid rules or the grant for their budgets. */
export class SigningStopped extends RenclaveError {
  static override readonly reasons = [
    "frozen", "no_grant", "rules_required", "rules_expired", "older_rules", "wrong_state",
  ];
  override readonly name = "SigningStopped";
  override readonly nextStep =
    "Tell a person: the members must act before signing can resume. Then retry. For a payment, use the same ID.";
}

/** The wallet has too few coins or tokens for the amount and the fee. */
export class InsufficientFunds extends RenclaveError {
  static override readonly reasons = ["insufficient_funds"];
  override readonly name = "InsufficientFunds";
  override readonly nextStep = "Ask a person to fund the wallet. Then retry with the same ID.";
}

/** The node expects the transaction to fail, as when a token is paused. */
export class NodeRefused extends RenclaveError {
  static override readonly reasons = ["node_refused"];
  override readonly name = "NodeRefused";
  override readonly nextStep =
    "Tell a person: the token may be paused, an address blocked, or the balance too low. Once that's fixed, " +
    "retry with the same ID.";
}

/** The id belongs to a payment with another chain, sender, recipient or amount. */
export class IdConflict extends RenclaveError {
  static override readonly reasons = ["id_conflict", "equal_transfer"];
  override readonly name = "IdConflict";
  override readonly nextStep =
    "Look up the existing payment with this ID. Use a new ID only for an additional payment, never to replace " +
    "one that is paid, pending or rejected by a person. If a person wants to change a payment that was never " +
    "signed, correct it under the same ID.";
}

/** The payment has ended unpaid: it is `failed`, `cancelled` or `replaced`. */
export class PaymentClosed extends RenclaveError {
  static override readonly reasons = ["payment_closed"];
  override readonly name = "PaymentClosed";
  override readonly nextStep =
    "This payment wasn't made, and its ID is closed. Someone may have stopped it on purpose, so use a new ID " +
    "only if a person confirms that it's still owed.";
}

/** It's too late to cancel the payment, or that isn't possible now. Only its state says whether it is paid. */
export class CannotCancel extends RenclaveError {
  static override readonly reasons = ["cannot_cancel"];
  override readonly name = "CannotCancel";
  override readonly nextStep =
    "This call cancelled nothing, and the payment may have gone through. Look up its state, and do not pay it " +
    "again under a new ID or by other means.";
}

/** The signer's journal has no such payment. */
export class UnknownPayment extends RenclaveError {
  static override readonly reasons = ["unknown_payment"];
  override readonly name = "UnknownPayment";
  override readonly nextStep =
    "Check the payment ID. If a call to pay got no response, it may still arrive, so retry it with the same ID, " +
    "never with a new one.";
}

/** The signer's journal didn't write this event cursor, because the journal was lost or restored. */
export class UnknownCursor extends RenclaveError {
  static override readonly reasons = ["unknown_cursor"];
  override readonly name = "UnknownCursor";
  override readonly nextStep =
    "Read the events again without a cursor. Recognize those that you have already handled by the payment's ID " +
    "and state, because event IDs may have changed.";
}

/** The signer doesn't watch deposits, or not on this chain. */
export class NotWatched extends RenclaveError {
  static override readonly reasons = ["not_watched"];
  override readonly name = "NotWatched";
  override readonly nextStep =
    "Check the chain. Otherwise ask the operator to add a deposit rule, and to start the signer with " +
    "--deposits-since.";
}

/** The signer's journal has no such deposit. A new journal may not have found it yet. */
export class UnknownDeposit extends RenclaveError {
  static override readonly reasons = ["unknown_deposit"];
  override readonly name = "UnknownDeposit";
  override readonly nextStep =
    "Check the deposit's ID. If you have booked it, keep the booking: while it is unswept, it will be offered " +
    "again with the same ID.";
}

/** The deposit's state doesn't allow the call, such as a hold after a credit. */
export class DepositConflict extends RenclaveError {
  static override readonly reasons = ["deposit_conflict"];
  override readonly name = "DepositConflict";
  override readonly nextStep =
    "Look up the deposit. A credit can't be undone, so its money may be swept.";
}

/** The enclave's proof or the node doesn't confirm an address or a deposit in the journal. */
export class DepositUnverified extends RenclaveError {
  static override readonly reasons = ["deposit_unverified"];
  override readonly name = "DepositUnverified";
  override readonly nextStep =
    "Do not book the deposit or show the address. Retry, and contact the operator if the problem persists.";
  /** The deposits that a list has left out, if it has yielded all others. Otherwise it's empty. */
  readonly ids: readonly string[] = Array.isArray(this.details.unverified) ? this.details.unverified : [];
}

/** It may be paid. This isn't an `Unavailable`, so that code which gives up on that doesn't pay elsewhere. */
export class OutcomeUnknown extends RenclaveError {
  static override readonly reasons: readonly string[] = ["outcome_unknown"];
  override readonly name: string = "OutcomeUnknown";
  override readonly nextStep: string =
    "The payment may have gone through, so never pay it under a new ID or by other means. Look up its state, or " +
    "retry with the same ID, which is safe. If the outcome is still unknown, contact the operator.";
}

/** `wait` timed out, and the payment can still be mined. */
export class StillPending extends OutcomeUnknown {
  static override readonly reasons = [];
  override readonly name = "StillPending";
  override readonly nextStep =
    "The payment can still go through, so never pay it under a new ID or by other means. Keep waiting for it.";
}

/** The signer's journal needs attention, or a server has failed. */
export class OperatorNeeded extends RenclaveError {
  static override readonly reasons = [
    "needs_confirmation", "address_in_use", "journal_required", "journal_unavailable", "internal", "screening_required",
  ];
  override readonly name = "OperatorNeeded";
}

/** The gateway's response is not the enclave's. */
export class ForgedAnswer extends RenclaveError {
  static override readonly reasons = ["forged_answer"];
  override readonly name = "ForgedAnswer";
  override readonly nextStep =
    "Stop and contact the operator: this gateway cannot be trusted. Do not pay under a new ID.";
}

/** The signer, the gateway, the enclave or the node is busy or unreachable. */
export class Unavailable extends RenclaveError {
  static override readonly reasons = [
    "gateway_unavailable", "node_unavailable", "nonce_pending", "busy", "rate_limited", "request_timeout",
    "fee_too_high",
    "enclave_unavailable", "enclave_timeout", "audit_unavailable", "entropy_failed", "out_of_secure_memory",
    "clock_went_back", "state_unwritable", "floor_unknown", "screening_pending",
  ];
  override readonly name = "Unavailable";
  override readonly nextStep =
    "Retry in a few seconds. For a payment, use the same ID. If the problem persists, contact the operator.";
}

const KINDS: readonly (typeof RenclaveError)[] = [
  InvalidRequest, NotAuthorized, NotPermitted, OverBudget, ApprovalRequired, Rejected, SigningStopped,
  InsufficientFunds, NodeRefused, IdConflict, PaymentClosed, CannotCancel, UnknownPayment, UnknownCursor,
  NotWatched, UnknownDeposit, DepositConflict, DepositUnverified, OutcomeUnknown, OperatorNeeded, ForgedAnswer,
  Unavailable,
];

/** The error for the body of a refusal. */
export function refusal(body: Details): RenclaveError {
  const Kind = KINDS.find((kind) => kind.reasons.includes(text(body.reason) ?? "")) ?? RenclaveError;
  return new Kind(text(body.error) ?? "The request was refused.", body);
}

/** The refusal inside an error from viem or ethers, which wrap the errors of a provider in their own. */
export function findRefusal(error: unknown): RenclaveError | undefined {
  type Wrapper = { cause?: unknown; error?: unknown; info?: { error?: unknown }; message?: unknown; data?: Details };
  let inner = error;
  // The limit ends a cycle of causes.
  for (let depth = 0; depth < 16 && typeof inner === "object" && inner !== null; depth++) {
    if (inner instanceof RenclaveError) return inner;
    const { cause, error, info, message, data } = inner as Wrapper;
    if (text(data?.reason) !== undefined) return refusal({ error: message, ...data });
    inner = cause ?? error ?? info?.error;
  }
  return undefined;
}

function text(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}
