# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The client of a running `renclave signer`."""

import os
import time
import uuid
from collections.abc import Mapping
from typing import Any

from .connection import Connection
from .errors import (
    IdConflict,
    InvalidRequest,
    NotAuthorized,
    OutcomeUnknown,
    PaymentClosed,
    RenclaveError,
    StillPending,
    Unavailable,
    UnknownPayment,
    refusal,
)
from .results import Budget, Forecast, Payment, Signed

ENDED_UNPAID = "failed", "cancelled", "replaced"
POLL_SECONDS = 0.5


class Signer:
    """A running signer. Threads can share one.

    `url` is what the signer printed, by default RENCLAVE_SIGNER. `wallet` is the name of one of its wallets, by
    default its first one for the chain. `timeout` is the seconds to wait for a response.
    """

    def __init__(self, url: str | None = None, *, wallet: str | None = None, timeout: float = 60) -> None:
        url = os.environ.get("RENCLAVE_SIGNER") if url is None else url
        if not url:
            raise ValueError("No signer is named. Set RENCLAVE_SIGNER to the URL that renclave signer printed.")
        self._connection, self._wallet = Connection(url, timeout), wallet

    def __repr__(self) -> str:
        return f"<Signer at {self._connection.origin}>"

    def call(self, route: str, /, **fields: object) -> dict[str, Any]:
        """Make any wallet call of the REST API, such as `call("derive-account", chain="bitcoin")`."""
        return self._connection.call(route.removeprefix("/"), {"wallet_name": self._wallet} | fields)

    def address(self, chain: str = "ethereum", *, path: str | None = None) -> str:
        """The wallet's address, which the enclave has proven. Every EVM chain is "ethereum"."""
        return str(self.call("derive-address", chain=chain, path=path)["address"])

    def senders(self) -> list[str]:
        """The addresses that can `pay`. The first one does, unless `sender` names another."""
        if self._wallet is not None:
            return [self.address()]
        answer = self._connection.call("", {"jsonrpc": "2.0", "id": 1, "method": "eth_accounts", "params": []})
        if "result" not in answer:
            raise refusal(answer.get("error", {}).get("data", {}))
        return list(answer["result"])

    def sign(
        self, chain: str, *, transaction: str | Mapping[str, Any] | None = None, message: str | bytes | None = None,
        typed_data: Mapping[str, Any] | None = None, path: str | None = None, note: str | None = None,
    ) -> Signed:
        """Sign one transaction, message or typed data. Nothing is sent to a chain."""
        text = {"hex": bytes(message).hex()} if isinstance(message, bytes) else message
        return Signed.read(self.call(
            "sign", chain=chain, transaction=transaction, message=text, typed_data=typed_data, path=path, note=note))

    def budgets(self) -> list[Budget]:
        """The budgets of the signer's caller, and what they have left."""
        return [Budget.read(each) for each in self._connection.call("budgets")["budgets"]]

    def pay(self, amount: str, *, to: str, id: str, note: str | None = None, sender: str | None = None) -> Payment:
        """Pay an amount such as "25 USDC" to an address or a name in the rules, on the signer's EVM chain.

        An id is paid at most once, so after any exception, repeat the call with the same id. The payment that is
        returned is `waiting`, `sent`, `stuck` or `mined`. Use `wait` to know that it is paid.
        """
        terms = _terms(amount, to, id, note)
        try:
            payment = Payment.read(self._connection.call("payments", terms | {"from": self._sender(sender)}))
        except (IdConflict, OutcomeUnknown):
            raise
        except Unavailable as error:
            raise OutcomeUnknown(error.message, error.details) from error
        except RenclaveError as error:
            self._require_unpaid(id, error)
            raise
        return _unless_ended(payment)

    def check(
        self, amount: str, *, to: str, id: str | None = None, note: str | None = None, sender: str | None = None
    ) -> Forecast:
        """Tell what `pay` would do, and pay nothing. It raises what is wrong with the terms, the id or the journal."""
        terms = _terms(amount, to, str(uuid.uuid4()) if id is None else id, note)
        answer = self._connection.call("payments/check", {"from": self._sender(sender), "payments": [terms]})
        row = answer["payments"][0]
        if error := row.get("error") or answer.get("obstacle"):
            raise refusal(error)
        totals, fees = answer["totals"], answer.get("fees")
        # Without `fees`, the node expects the payment to fail. Without `totals`, nothing is left to pay.
        has_funds: bool | None = all(total["enough"] for total in totals)
        if totals and has_funds:
            has_funds = fees["enough"] if fees else None
        return Forecast.read(row | {
            "has_funds": has_funds,
            "balance": totals[0]["balance"] if totals else None,
            "max_fee": fees["amount"] if fees else None,
            "payment": Payment.read(row["payment"]) if "payment" in row else None,
        })

    def payment(self, id: str) -> Payment:
        """The payment with this id, in any state."""
        # Every byte is escaped, so that no id, such as "..", reads as another path.
        escaped = "".join(f"%{byte:02x}" for byte in id.encode(errors="surrogatepass"))
        return Payment.read(self._connection.call(f"payments/{escaped}"))

    def wait(self, id: str, *, confirmations: int = 1, timeout: float = 300) -> Payment:
        """Return the payment once it is mined. Raise why it has ended, or `StillPending` after `timeout` seconds."""
        deadline = time.monotonic() + timeout
        while True:
            try:
                payment = self.payment(id)
            except Unavailable as error:
                last_seen = error.message
            else:
                if _unless_ended(payment).state == "mined" and payment.confirmations >= confirmations:
                    return payment
                last_seen = f"The payment is {payment.state}, with {payment.confirmations} confirmations."
            if time.monotonic() >= deadline:
                raise StillPending(last_seen)
            time.sleep(POLL_SECONDS)

    def _sender(self, named: str | None) -> str | None:
        return self.address() if named is None and self._wallet is not None else named

    def _require_unpaid(self, id: str, refused: RenclaveError) -> None:
        """The signer reads the terms before its journal. So new rules can refuse the repeat of what is already paid."""
        try:
            earlier = self.payment(id)
        except (UnknownPayment, InvalidRequest, NotAuthorized):
            return
        except RenclaveError as error:
            raise OutcomeUnknown(f"{refused.message} The id cannot be looked up: {error.message}") from refused
        if earlier.state not in ("rejected", *ENDED_UNPAID):
            raise OutcomeUnknown(f"{refused.message} But the payment with this id is {earlier.state}.") from refused


def _terms(amount: str, to: str, id: str, note: str | None) -> dict[str, object]:
    if not isinstance(amount, str):
        raise TypeError('The amount must be a text with its symbol, such as "25.5 USDC".')
    if not isinstance(id, str):
        raise TypeError('The id must be a text that is the same for each repeat, such as "invoice-4711".')
    terms: dict[str, object] = {"id": id, "to": to, "amount": amount}
    return terms if note is None else terms | {"note": note}


def _unless_ended(payment: Payment) -> Payment:
    """Code that does not read the state must not take a payment that has ended for one that is under way."""
    if payment.state in ("waiting", "sent", "stuck", "mined"):
        return payment
    message = f"The payment is {payment.state}. {payment.explanation or ''}".strip()
    if payment.state in ENDED_UNPAID:
        raise PaymentClosed(message, {"reason": "payment_closed"})
    if payment.state == "rejected":
        raise refusal({"error": message, "reason": payment.reason or "rejected", "request": payment.request})
    raise OutcomeUnknown(message, {"reason": "outcome_unknown"})
