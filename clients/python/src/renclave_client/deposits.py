# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the calls about deposits return."""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Any, Literal, Self

from .results import Result

DepositState = Literal["received", "held", "credited", "swept", "too_small"]


@dataclasses.dataclass(frozen=True, kw_only=True)
class Deposit(Result):
    """All that one final transaction brought to one deposit address, in one token."""

    id: str
    """The same in every journal. Book the deposit under a unique key on it."""
    state: DepositState
    number: int | None = None
    """The customer's number. None for a wallet from the signer's --deposits-file."""
    data: str
    """The wallet's exact seed data, such as "42"."""
    chain: str
    """Such as "base", "solana" or "tron"."""
    chain_id: str
    """Decimal digits on an EVM chain. Otherwise the same as `chain`."""
    address: str
    amount: str
    """Such as "25.5 USDC"."""
    quantity: str
    """The exact number in `amount`, such as "25.5". Read it with `Decimal`, because `float` would round it."""
    symbol: str
    token: str
    """The contract or the mint."""
    senders: list[str]
    """For screening. Never refund to them: one can be an exchange or a look-alike."""
    transaction_id: str
    block: int
    """On Solana, the slot."""
    block_time: str
    """When it was mined, in RFC 3339."""
    payment_id: str | None = None
    """The payment that has swept it."""

    @classmethod
    def read(cls, body: Mapping[str, Any]) -> Self:
        return super().read({"senders" if name == "from" else name: value for name, value in body.items()})


@dataclasses.dataclass(frozen=True, kw_only=True)
class DepositPage(Result):
    deposits: list[Mapping[str, Any]]
    next: str | None = None
    """Only the last page has none. An earlier one can be empty."""
    unverified: Sequence[str] = ()


@dataclasses.dataclass(frozen=True, kw_only=True)
class DepositWatch(Result):
    highest: int


@dataclasses.dataclass(frozen=True, kw_only=True)
class PendingAmount(Result):
    """Money that has arrived, but isn't final. Show it, but never book it."""

    amount: str
    quantity: str
    symbol: str


@dataclasses.dataclass(frozen=True, kw_only=True)
class WatchedAddress(Result):
    """A customer's deposit address, which the enclave has proven."""

    number: int
    data: str
    """The wallet's seed data, which `renclave sweep --data` takes."""
    chain: str
    address: str
    pending: list[PendingAmount] | None = None
    """None if the node didn't respond."""

    @classmethod
    def read(cls, body: Mapping[str, Any]) -> Self:
        pending = [PendingAmount.read(each) for each in body["pending"]] if "pending" in body else None
        return super().read({**body, "pending": pending})
