# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An exception for each kind of refusal. Two reasons are of one kind if the caller does the same about them."""

from collections.abc import Mapping
from typing import Any, ClassVar


class RenclaveError(Exception):
    """A call has no result. A reason that this release does not know raises this class itself.

    `details` has all fields of the refusal. They and the message can quote other people. `next_step` never does.
    """

    reasons: ClassVar[tuple[str, ...]] = ()
    next_step: ClassVar[str] = "Contact the operator. If you retry a payment, use the same ID."

    def __init__(self, message: str, details: Mapping[str, Any] | None = None) -> None:
        super().__init__(message)
        self.message = message
        self.details = dict(details or {})
        self.reason: str | None = self.details.get("reason")
        self.field: str | None = self.details.get("field")
        self.hint: str | None = self.details.get("hint")

    def __str__(self) -> str:
        hint = f" ({self.hint})" if self.hint else ""
        return f"{self.message}{hint} {self.next_step}"


class InvalidRequest(RenclaveError):
    """The request is malformed, or does not fit the wallet or the signer. `field` names the wrong field, if present."""

    next_step = "Fix the request and retry. For a payment, use the same ID."
    reasons = (
        "bad_request", "invalid_json", "duplicate_key", "unknown_field", "missing_field", "wrong_type", "out_of_range",
        "bad_encoding", "not_found", "method_not_allowed", "body_too_large", "headers_too_large",
        "unsupported_media_type", "unknown_account", "unknown_chain", "bad_curve", "bad_path", "path_too_deep",
        "path_not_hardened", "wrong_coin_type", "not_supported", "bad_transaction", "already_signed", "trailing_bytes",
        "bad_chain_id", "bad_typed_data", "bad_wallet", "bad_phrase", "missing_utxo", "wrong_utxo", "foreign_key",
        "bad_sighash", "message_is_transaction", "sealed_seed_required", "bad_approval", "unknown_member",
        # The rest belongs to the calls of members and of other enclaves.
        "bad_public_key", "duplicate_member", "no_manifest", "no_genesis", "manifest_not_approved",
        "namespace_mismatch", "bad_share", "share_still_encrypted", "sealed_share_required", "key_mismatch",
        "bad_commitments", "bad_manifest", "pivot_mismatch", "measurement_mismatch", "not_enough_approvals",
        "manifest_mismatch", "lower_nonce", "other_quorum_key", "other_namespace", "other_manifest_set",
        "share_set_changed", "bad_attestation", "untrusted_attestation", "expired_attestation", "stale_attestation",
        "bad_nonce", "not_a_setup_document", "debug_enclave", "bad_signature", "bad_ciphertext", "bad_rules",
        "unknown_request", "request_closed", "other_run", "grant_used", "grant_ended", "grant_in_force",
        "handover_used", "handover_late", "handover_for_other_run", "unlisted_machine", "other_level", "own_machine",
        "unknown_proposal", "proposal_closed", "inbox_full", "log_unread",
    )


class NotAuthorized(RenclaveError):
    """The signer does not take the token in the URL, or the gateway or the enclave does not take the signer's."""

    next_step = "Ask the operator to check the signer's URL, token and caller. If you retry a payment, use the same ID."
    reasons = ("token_required", "bad_token", "wrong_role", "caller_required", "bad_caller", "bad_origin")


class NotPermitted(RenclaveError):
    """No rule permits it, or the screening program has denied it."""

    next_step = (
        "Do not retry, split the request or try other terms. Tell a person: only the members can change the rules."
    )
    reasons = ("not_permitted", "screening_denied")


class OverBudget(RenclaveError):
    """A budget has too little left. `retry_after_ms` is None if its whole limit is too little, or if not known."""

    next_step = "Retry when the budget has enough left, or tell a person. For a payment, use the same ID."
    reasons = ("over_budget",)

    def __init__(self, message: str, details: Mapping[str, Any] | None = None) -> None:
        super().__init__(message, details)
        self.budget: str | None = self.details.get("budget")
        self.left: str | None = self.details.get("left")
        self.retry_after_ms: int | None = self.details.get("retry_after_ms")


class ApprovalRequired(RenclaveError):
    """People must approve it first. `request` is its id in the inbox."""

    next_step = "Ask a person to approve it in the inbox. Then send the same request again."
    reasons = ("approval_required",)

    def __init__(self, message: str, details: Mapping[str, Any] | None = None) -> None:
        super().__init__(message, details)
        self.request: str | None = self.details.get("request")


class Rejected(RenclaveError):
    """An approver has rejected it, or it has waited too long for approvals."""

    next_step = (
        "Do not retry, and do not pay it under a new ID, in parts or by other means. Tell a person. Only if they "
        "want to ask the approvers again, send the payment with the same ID and a changed note, or correct it."
    )
    reasons = ("rejected", "payment_stopped")


class SigningStopped(RenclaveError):
    """The enclave is locked or frozen, or lacks valid rules or the grant for their budgets."""

    next_step = (
        "Tell a person: the members must act before signing can resume. Then retry. For a payment, use the same ID."
    )
    reasons = ("frozen", "no_grant", "rules_required", "rules_expired", "older_rules", "wrong_state")


class InsufficientFunds(RenclaveError):
    """The wallet has too few coins or tokens for the amount and the fee."""

    next_step = "Ask a person to fund the wallet. Then retry with the same ID."
    reasons = ("insufficient_funds",)


class NodeRefused(RenclaveError):
    """The node expects the transaction to fail, as when a token is paused."""

    next_step = (
        "Tell a person: the token may be paused, an address blocked, or the balance too low. Once that's fixed, "
        "retry with the same ID."
    )
    reasons = ("node_refused",)


class IdConflict(RenclaveError):
    """The id belongs to a payment with another sender, receiver or amount."""

    next_step = (
        "Look up the existing payment with this ID. Use a new ID only for an additional payment, never to replace "
        "one that is paid, pending or rejected by a person. If a person wants to change a payment that was never "
        "signed, correct it under the same ID."
    )
    reasons = ("id_conflict", "equal_transfer")


class PaymentClosed(RenclaveError):
    """The payment has ended unpaid: it is `failed`, `cancelled` or `replaced`."""

    next_step = (
        "This payment wasn't made, and its ID is closed. Someone may have stopped it on purpose, so use a new ID "
        "only if a person confirms that it's still owed."
    )
    reasons = ("payment_closed",)


class CannotCancel(RenclaveError):
    """It's too late to cancel the payment, or that isn't possible now. Only its state says whether it is paid."""

    next_step = (
        "This call cancelled nothing, and the payment may have gone through. Look up its state, and do not pay it "
        "again under a new ID or by other means."
    )
    reasons = ("cannot_cancel",)


class UnknownPayment(RenclaveError):
    """The signer's journal has no such payment."""

    next_step = (
        "Check the payment ID. If a call to pay got no response, it may still arrive, so retry it with the same ID, "
        "never with a new one."
    )
    reasons = ("unknown_payment",)


class UnknownCursor(RenclaveError):
    """The signer's journal didn't write this event cursor, because the journal was lost or restored."""

    next_step = (
        "Read the events again without a cursor. Recognize those that you have already handled by the payment's ID "
        "and state, because event IDs may have changed."
    )
    reasons = ("unknown_cursor",)


class NotWatched(RenclaveError):
    """The signer doesn't watch deposits, or not on this chain."""

    next_step = (
        "Check the chain. Otherwise ask the operator to add a deposit rule, and to start the signer with "
        "--deposits-since."
    )
    reasons = ("not_watched",)


class UnknownDeposit(RenclaveError):
    """The signer's journal has no such deposit. A new journal may not have found it yet."""

    next_step = (
        "Check the deposit's ID. If you have booked it, keep the booking: while it is unswept, it will be offered "
        "again with the same ID."
    )
    reasons = ("unknown_deposit",)


class DepositConflict(RenclaveError):
    """The deposit's state doesn't allow the call, such as a hold after a credit."""

    next_step = "Look up the deposit. A credit can't be undone, so its money may be swept."
    reasons = ("deposit_conflict",)


class DepositUnverified(RenclaveError):
    """The enclave's proof or the node doesn't confirm an address or a deposit in the journal.

    `ids` are the deposits that a list has left out, if it has yielded all others. Otherwise it is empty.
    """

    next_step = "Do not book the deposit or show the address. Retry, and contact the operator if the problem persists."
    reasons = ("deposit_unverified",)

    def __init__(self, message: str, details: Mapping[str, Any] | None = None) -> None:
        super().__init__(message, details)
        self.ids: list[str] = self.details.get("unverified", [])


class OutcomeUnknown(RenclaveError):
    """The payment may be made. This is no `Unavailable`, so that code which gives up on that does not pay elsewhere."""

    next_step = (
        "The payment may have gone through, so never pay it under a new ID or by other means. Look up its state, or "
        "retry with the same ID, which is safe. If the outcome is still unknown, contact the operator."
    )
    reasons: ClassVar[tuple[str, ...]] = ("outcome_unknown",)


class StillPending(OutcomeUnknown):
    """The time of `wait` is over, and the payment can still be mined."""

    next_step = (
        "The payment can still go through, so never pay it under a new ID or by other means. Keep waiting for it."
    )
    reasons = ()


class OperatorNeeded(RenclaveError):
    """The signer's journal needs attention, or a server has failed."""

    reasons = (
        "needs_confirmation", "address_in_use", "journal_required", "journal_unavailable", "internal",
        "screening_required",
    )


class ForgedAnswer(RenclaveError):
    """The gateway's response is not the enclave's."""

    next_step = "Stop and contact the operator: this gateway cannot be trusted. Do not pay under a new ID."
    reasons = ("forged_answer",)


class Unavailable(RenclaveError):
    """The signer, the gateway, the enclave or the node is busy or away."""

    next_step = "Retry in a few seconds. For a payment, use the same ID. If the problem persists, contact the operator."
    reasons = (
        "gateway_unavailable", "node_unavailable", "nonce_pending", "busy", "rate_limited", "request_timeout",
        "fee_too_high",
        "enclave_unavailable", "enclave_timeout", "audit_unavailable", "entropy_failed", "out_of_secure_memory",
        "clock_went_back", "state_unwritable", "floor_unknown", "screening_pending",
    )


KINDS = {reason: kind for kind in RenclaveError.__subclasses__() for reason in kind.reasons}


def refusal(body: Mapping[str, Any]) -> RenclaveError:
    """The exception for the body of a refusal."""
    return KINDS.get(str(body.get("reason")), RenclaveError)(str(body.get("error", "The request was refused.")), body)
