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
        """Ignore the fields that a later signer may add."""
        names = {field.name for field in dataclasses.fields(cls)}
        try:
            return cls(**{name: value for name, value in body.items() if name in names})
        except TypeError:
            raise Unavailable("The signer's response lacks a field.") from None


@dataclasses.dataclass(frozen=True, kw_only=True)
class Payment(Result):
    """A payment in the signer's journal. Only the state `mined` means that it is paid."""

    state: State
    chain_id: str
    sender: str
    confirmations: int
    id: str | None = None
    to: str | None = None
    name: str | None = None
    """The receiver's name in the rules."""
    amount: str | None = None
    note: str | None = None
    transaction_id: str | None = None
    goes_on: bool = False
    """Whether the signer asks again by itself while the payment is `waiting`."""
    final: bool | None = None
    """Whether the state can no longer change. None if the signer is too old to report it."""
    request: str | None = None
    """Its id in the inbox, while it waits for approvals."""
    reason: str | None = None
    explanation: str | None = None

    @classmethod
    def read(cls, body: Mapping[str, Any]) -> Self:
        return super().read({"sender" if name == "from" else name: value for name, value in body.items()})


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
class Forecast(Result):
    """What would become of a payment. It only informs: the enclave decides."""

    to: str
    amount: str
    has_funds: bool | None
    """Whether the balances cover the amount and the fee. None if the amount is covered, but the fee is unknown."""
    name: str | None = None
    forecast: Literal["permitted", "approval_required", "not_permitted", "over_budget", "no_grant"] | None = None
    """None if the payment with this id is already signed or cancelled."""
    explanation: str | None = None
    balance: str | None = None
    max_fee: str | None = None
    payment: Payment | None = None
    """What the journal has for the id."""
