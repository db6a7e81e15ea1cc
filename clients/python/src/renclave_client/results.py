# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the calls return. An amount is a text with its symbol, such as "25.5 USDC", so nothing is rounded."""

import dataclasses
from collections.abc import Mapping
from typing import Any, Literal, Self

from .errors import Unavailable

State = Literal["waiting", "rejected", "sent", "stuck", "mined", "failed", "cancelled", "replaced", "outcome_unknown"]


@dataclasses.dataclass(frozen=True, kw_only=True)
class Result:
    @classmethod
    def read(cls, body: Mapping[str, Any]) -> Self:
        """Ignore the fields that a later signer may add. `from` is a keyword, so it becomes `sender`."""
        names = {field.name for field in dataclasses.fields(cls)}
        renamed = {"sender" if name == "from" else name: value for name, value in body.items()}
        try:
            return cls(**{name: value for name, value in renamed.items() if name in names})
        except TypeError:
            raise Unavailable("The signer's response is missing a field.") from None


@dataclasses.dataclass(frozen=True, kw_only=True)
class Payment(Result):
    """A payment in the signer's journal. Only the state `mined` means that it is paid."""

    state: State
    chain_id: str
    """Decimal digits on an EVM chain. Otherwise the same as `chain`."""
    sender: str
    confirmations: int
    chain: str | None = None
    """Such as "base", "solana" or "tron"."""
    number: int | None = None
    """Its position in the journal."""
    created: str | None = None
    id: str | None = None
    to: str | None = None
    name: str | None = None
    """The receiver's name in the rules."""
    amount: str | None = None
    note: str | None = None
    list: str | None = None
    """The name of the list that it belongs to."""
    list_rejected_ms: int | None = None
    """When a person last rejected its whole list."""
    require_approvals: bool = False
    """Whether its sender has held it for approval."""
    withdrawing: bool = False
    """Whether its request must still leave the approvers' inbox."""
    awaits_log: bool = False
    """Whether the signer has stored a stop, such as a cancellation, that the audit log doesn't have yet."""
    removed: bool = False
    """Whether it was removed from its list. It then waits until it is sent again or cancelled."""
    own: bool = False
    """Whether it is the signer's own payment: a sweep or its top-up."""
    nonce: int | None = None
    """Only on EVM chains."""
    transaction_id: str | None = None
    """It can change until the payment is final, such as when an expired transaction is rebuilt."""
    cancelling: bool = False
    """Whether a cancellation is pending. Until it completes, the payment can still be mined."""
    goes_on: bool = False
    """Whether the signer asks again by itself while the payment is `waiting`."""
    final: bool | None = None
    """Whether the state can no longer change."""
    request: str | None = None
    """Its id in the inbox, while it waits for approvals."""
    reason: str | None = None
    explanation: str | None = None
    quantity: str | None = None
    """The number in `amount`, such as "25.5"."""
    symbol: str | None = None
    """The symbol in `amount`, such as "USDC"."""
    fee: str | None = None
    """The fee that was actually paid, such as "0.000021 ETH"."""
    block_time: str | None = None
    """When it was mined, in RFC 3339."""
    rejected_by: str | None = None
    """The approver's name, if a person has rejected it."""
    warning: str | None = None
    """The doubt about the recipient for which the payment needs approvals, such as a look-alike address."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class CancelledRow(Result):
    """What has become of a row that was to be cancelled."""

    outcome: Literal["cancelled", "cancelling", "awaits_log", "too_late", "unsigned", "invalid"]
    """Only `cancelled` means that it will never be paid."""
    id: str | None = None
    error: Mapping[str, Any] | None = None
    """Why it is `invalid`, with `reason` and `error`."""
    amount: str | None = None
    chain: str | None = None
    sender: str | None = None
    payment: Payment | None = None
    """None if the signer hasn't received it."""
    other_id: str | None = None
    """For an ID that the signer has never seen: a payment to the same recipient that you may have meant."""

    @classmethod
    def read(cls, body: Mapping[str, Any]) -> Self:
        return super().read({**body, "payment": Payment.read(body["payment"]) if "payment" in body else None})


JOURNAL_RESTORED = "journal.restored"
"""The `type` of the event after which you must send all unfinished payments again, with the same IDs."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class Event(Result):
    """A change of a payment's `state`, `final` or `request`, or news of a deposit or of the journal."""

    id: str
    """The cursor to store once the event is handled."""
    type: str
    """Names the new state, such as `payment.mined` or `deposit.received`, or is `JOURNAL_RESTORED`."""
    timestamp: str
    data: Payment
    """The payment at the time of the event. If the event isn't about a payment, this is a placeholder without `id`."""
    deposit_id: str | None = None
    """Only in a `deposit.` event, which has nothing to book. It tells you to call `Signer.deposits` now."""

    @classmethod
    def read(cls, body: Mapping[str, Any]) -> Self:
        return super().read({**body, "data": Payment.read(body.get("data", {}))})


@dataclasses.dataclass(frozen=True, kw_only=True)
class EventPage(Result):
    """Events, oldest first."""

    events: list[Event]
    cursor: str | None = None
    """The `after` of the next call. None while the journal has no event."""

    @classmethod
    def read(cls, body: Mapping[str, Any]) -> Self:
        page = super().read(body)
        return dataclasses.replace(page, events=[Event.read(each) for each in body["events"]])


@dataclasses.dataclass(frozen=True, kw_only=True)
class Signed(Result):
    """The response of POST /sign. Which fields it has, and in which form, depends on the chain."""

    address: str | None = None
    public_key: str | None = None
    signature: str | None = None
    signed_transaction: str | None = None
    transaction_id: str | None = None
    psbt: str | None = None
    hint: str | None = None


@dataclasses.dataclass(frozen=True, kw_only=True)
class Budget(Result):
    """A budget that the signer's caller spends from."""

    name: str
    limit: str
    window: str
    left: str | None = None
    """None if no enclave holds the grant. Then nothing can be spent."""
    full_in_ms: int | None = None
    """Milliseconds until all that is spent is back."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class Balance(Result):
    """What one of the signer's addresses holds of one asset. Amounts are in whole units, such as "12.5"."""

    chain: str
    address: str
    asset: str
    wallet: str | None = None
    """The wallet's name in the rules."""
    token: str | None = None
    """The contract or the mint. None for the chain's coin."""
    balance: str | None = None
    """None if the node could not tell it. Then `error` says why."""
    in_flight: str | None = None
    """What payments that are not mined yet will take of it, without their fees."""
    error: str | None = None
    retry_after_ms: int | None = None
    """When to ask again, if the node is rate limiting requests."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class Forecast(Result):
    """What would become of a payment. It only informs: the enclave decides."""

    to: str
    amount: str
    has_funds: bool | None
    """Whether the balances cover the amount and the fee. None if the amount is covered, but the fee is unknown."""
    chain: str | None = None
    """The chain that would pay."""
    sender: str | None = None
    name: str | None = None
    forecast: (
        Literal["permitted", "approval_required", "not_permitted", "over_budget", "no_grant", "fee_too_high"] | None
    ) = None
    """None if the payment with this id is already signed or cancelled."""
    explanation: str | None = None
    balance: str | None = None
    max_fee: str | None = None
    rejected: bool | None = None
    """Whether a person has rejected this ID. Then only new approvals can pay it, whatever `forecast` says."""
    rejected_by: str | None = None
    warning: str | None = None
    """The doubt about the recipient for which the payment needs approvals, such as a look-alike address."""
    corrects: bool = False
    """With `correct`: whether it would replace the terms of `payment`."""
    payment: Payment | None = None
    """What the journal has for the id."""
