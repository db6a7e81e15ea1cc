# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The client of a running `renclave signer`."""

import os
import time
import uuid
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Literal

from .connection import Connection, with_query
from .deposits import Deposit, DepositPage, DepositState, DepositWatch, WatchedAddress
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
from .results import Balance, Budget, CancelledRow, Event, EventPage, Forecast, Payment, Signed, State

ENDED_UNPAID = "failed", "cancelled", "replaced"
POLL_SECONDS = 0.5
# Below the idle timeout of common proxies, which is a minute.
LONG_POLL_SECONDS = 30


class Signer:
    """A running signer. Threads can share one.

    `url` is what the signer printed, by default RENCLAVE_SIGNER. `wallet` is the name of one of its wallets, by
    default its first one for the chain. `timeout` is the seconds to wait for a response.

    `token` is sent in a header. `ca_file` has the PEM certificates to trust instead of the system's. Without a `url`,
    they default to RENCLAVE_SIGNER_TOKEN and RENCLAVE_SIGNER_CA_FILE.
    """

    def __init__(self, url: str | None = None, *, wallet: str | None = None, timeout: float = 60,
                 token: str | None = None, ca_file: str | os.PathLike[str] | None = None) -> None:
        # The environment's token goes only to the environment's signer.
        if url is None:
            url = os.environ.get("RENCLAVE_SIGNER")
            token = os.environ.get("RENCLAVE_SIGNER_TOKEN") if token is None else token
            ca_file = os.environ.get("RENCLAVE_SIGNER_CA_FILE") if ca_file is None else ca_file
        if not url:
            raise ValueError("Missing signer URL. Set RENCLAVE_SIGNER to the URL that renclave signer printed.")
        self._connection, self._wallet = Connection(url, timeout, token, ca_file), wallet

    def __repr__(self) -> str:
        return f"<Signer at {self._connection.origin}>"

    def call(self, route: str, /, **fields: object) -> dict[str, Any]:
        """Make any wallet call of the REST API, such as `call("derive-account", chain="bitcoin")`."""
        return self._connection.call(route.removeprefix("/"), {"wallet_name": self._wallet} | fields)

    def address(self, chain: str = "ethereum", *, path: str | None = None) -> str:
        """The wallet's address, which the enclave has proven. Every EVM chain is "ethereum"."""
        return str(self.call("derive-address", chain=chain, path=path)["address"])

    def deposit_address(self, data: str, *, chain: str = "ethereum", type: str = "deposit") -> str:
        """The proven address of any derived wallet. `renclave sweep --data` takes the same `data`.

        This doesn't make the signer watch it. For an address whose deposits `deposits` lists, use `watched_address`.
        """
        if not isinstance(data, str) or not data.strip():
            raise TypeError('The data must be a string that identifies the customer, such as "42".')
        fields = {"seed_type": type, "seed_data": data, "chain": chain}
        return str(self._connection.call("derive-address", fields)["address"])

    def senders(self, chain: str | None = None) -> list[str]:
        """The addresses that can `pay`, by default on EVM chains. The first one does, unless `sender` names another.

        On Solana and Tron, only that first address is listed.
        """
        if self._wallet is not None or family_of(chain) != "ethereum":
            return [self.address(family_of(chain))]
        answer = self._connection.call("", {"jsonrpc": "2.0", "id": 1, "method": "eth_accounts", "params": []})
        if "result" not in answer:
            raise refusal(answer.get("error", {}).get("data", {}))
        return list(answer["result"])

    def sign(
        self, chain: str, *, transaction: str | Mapping[str, Any] | None = None, message: str | bytes | None = None,
        typed_data: Mapping[str, Any] | None = None, path: str | None = None, note: str | None = None,
        payment_id: str | None = None, replaces_expired: str | Mapping[str, Any] | None = None,
    ) -> Signed:
        """Sign one transaction, message or typed data. Nothing is sent to a chain.

        A second transaction with the same `payment_id` raises `IdConflict` if both could be mined. If the first has
        expired and was never mined, pass it as `replaces_expired`.
        """
        text = {"hex": bytes(message).hex()} if isinstance(message, bytes) else message
        return Signed.read(self.call(
            "sign", chain=chain, transaction=transaction, message=text, typed_data=typed_data, path=path, note=note,
            payment_id=payment_id, replaces_expired=replaces_expired))

    def budgets(self) -> list[Budget]:
        """The budgets of the signer's caller, and what they have left."""
        return [Budget.read(each) for each in self._connection.call("budgets")["budgets"]]

    def balances(self) -> list[Balance]:
        """What each of the signer's addresses holds, of every asset in the rules."""
        return [Balance.read(each) for each in self._connection.call("balances")["balances"]]

    def pay(
        self, amount: str, *, to: str, id: str, note: str | None = None, sender: str | None = None,
        chain: str | None = None, list: str | None = None, require_approvals: bool = False, send_again: bool = False,
        correct: bool = False,
    ) -> Payment:
        """Pay an amount such as "25 USDC" to an address or a name in the rules.

        `chain` is required if the recipient and the asset fit several of the signer's chains. With a named wallet, it
        is also required on Solana and Tron. People approve the payments with the same `list` name together.
        `require_approvals` holds the payment until people approve it, even if a budget would pay it. `send_again` asks
        them again about a payment that was rejected with its whole list. `correct` replaces the amount or the
        recipient of an id that was never signed, and the new terms always need approval.

        An id is paid at most once, so after any exception, repeat the call with the same id. The payment that is
        returned is `waiting`, `sent`, `stuck` or `mined`. Use `wait` to know that it is paid.
        """
        terms = _terms(amount, to, id, note, chain, list)
        terms |= _options(require_approvals=require_approvals, send_again=send_again, correct=correct)
        try:
            payment = Payment.read(self._connection.call("payments", terms | {"from": self._sender(sender, chain)}))
        except (IdConflict, OutcomeUnknown):
            raise
        except Unavailable as error:
            raise OutcomeUnknown(error.message, error.details) from error
        except RenclaveError as error:
            self._require_unpaid(id, error)
            raise
        return _unless_ended(payment)

    def check(
        self, amount: str, *, to: str, id: str | None = None, note: str | None = None, sender: str | None = None,
        chain: str | None = None, list: str | None = None, require_approvals: bool = False, send_again: bool = False,
        correct: bool = False,
    ) -> Forecast:
        """Tell what `pay` would do, and pay nothing. It raises what is wrong with the terms, the id or the journal."""
        terms = _terms(amount, to, str(uuid.uuid4()) if id is None else id, note, chain, list)
        terms |= _options(require_approvals=require_approvals, send_again=send_again, correct=correct)
        answer = self._connection.call("payments/check", {"from": self._sender(sender, chain), "payments": [terms]})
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
        return Payment.read(self._connection.call(f"payments/{_escaped(id)}"))

    def payments(
        self, *, state: State | None = None, before: int | None = None, limit: int | None = None
    ) -> list[Payment]:
        """List up to `limit` payments (100 by default), newest first. `before` is a payment's `number`."""
        response = self._connection.call(with_query("payments", state=state, before=before, limit=limit))
        return [Payment.read(each) for each in response["payments"]]

    def cancel(self, id: str) -> Payment:
        """Ask to cancel a payment. It can still be mined until its state is `cancelled`."""
        return Payment.read(self._connection.call(f"payments/{_escaped(id)}/cancel", {}))

    def cancel_list(
        self, *, list: str | None = None, payments: Iterable[Mapping[str, str]] = (), sender: str | None = None
    ) -> list[CancelledRow]:
        """Cancel the unsigned payments of the list with this name, and those in `payments`.

        Each of `payments` has `id`, `to`, `amount` and optionally `chain`. The signer need not have received it yet.
        Their results come first. Only the outcome `cancelled` is final, so repeat the call for the others.
        """
        rows = [dict(each) for each in payments]
        body = {"list": list, "payments": rows, "from": self._sender(sender, rows[0].get("chain") if rows else None)}
        return [CancelledRow.read(each) for each in self._connection.call("lists/cancel", body)["payments"]]

    def wait(self, id: str, *, confirmations: int = 1, final: bool = False, timeout: float = 300) -> Payment:
        """Return the payment once it is mined, and with `final`, once no reorg can undo that.

        Raise why it has ended, or `StillPending` after `timeout` seconds.
        """
        deadline = time.monotonic() + timeout
        while True:
            try:
                payment = self.payment(id)
            except Unavailable as error:
                last_seen = error.message
            else:
                is_mined = _unless_ended(payment).state == "mined" and payment.confirmations >= confirmations
                if is_mined and (payment.final or not final):
                    return payment
                last_seen = f"The payment is {payment.state}, with {payment.confirmations} confirmations."
                if payment.state == "waiting" and payment.explanation:
                    last_seen = f"The payment is waiting. {payment.explanation}"
            if time.monotonic() >= deadline:
                raise StillPending(last_seen)
            time.sleep(POLL_SECONDS)

    def events(self, *, after: str | None = None, limit: int | None = None, wait: int = 0) -> EventPage:
        """Up to `limit` events (100 by default) after a cursor, oldest first. Wait up to `wait` seconds for one."""
        route = with_query("events", after=after, limit=limit, wait=wait)
        return EventPage.read(self._connection.call(route, wait=wait or 0))

    def follow_events(self, *, after: str | None = None, max_outage: float = 300) -> Iterator[Event]:
        """Yield every event after a cursor, and wait for new ones. Store each event's `id` once it is handled.

        It retries while the signer is unavailable, and raises `Unavailable` after `max_outage` seconds of that.
        """
        deadline = None
        while True:
            try:
                # A retry doesn't wait for events, so that the end of an outage is noticed even if none come.
                page = self.events(after=after, wait=LONG_POLL_SECONDS if deadline is None else 0)
            except Unavailable:
                deadline = time.monotonic() + max_outage if deadline is None else deadline
                if time.monotonic() >= deadline:
                    raise
                time.sleep(POLL_SECONDS)
            else:
                deadline, after = None, page.cursor or after
                yield from page.events

    def watched_address(self, number: int, *, chain: str | None = None) -> WatchedAddress:
        """The proven deposit address of the customer with this number, from 1. Store the number before you ask.

        `chain`, such as "base", is required if the signer watches several.
        """
        if type(number) is not int:
            raise TypeError("The customer's number must be an integer, such as 42.")
        return WatchedAddress.read(self._connection.call(with_query(f"deposit_addresses/{number}", chain=chain)))

    def highest_watched(self) -> int:
        """The highest customer number that the signer has heard. A restored backend must continue above it."""
        return DepositWatch.read(self._connection.call("deposit_watch")).highest

    def deposits(
        self, *, state: DepositState | None = None, highest: int | Literal["unknown"] | None = None,
        number: int | None = None, transaction_id: str | None = None,
    ) -> Iterator[Deposit]:
        """Yield all matching deposits, oldest first, a page at a time. You can credit or hold them as they come.

        The state "received" requires `highest`: the highest customer number that you have given out, or 0. The signer
        watches every address up to it. A program that doesn't give out the numbers passes "unknown".

        A deposit that the signer can't verify is left out. If it is "received", a later call offers it. Any other list
        ends with `DepositUnverified`.
        """
        after, unverified = None, []
        while True:
            page = DepositPage.read(self._connection.call(with_query(
                "deposits", state=state, highest=highest, number=number, transaction_id=transaction_id, after=after)))
            yield from map(Deposit.read, page.deposits)
            unverified += [*page.unverified]
            if (after := page.next) is None:
                break
        if unverified and state != "received":
            raise refusal({"error": f"The list lacks deposits that the signer can't verify: {len(unverified)}.",
                           "reason": "deposit_unverified", "unverified": unverified})

    def deposit(self, id: str) -> Deposit:
        """The deposit with this ID, in any state."""
        return Deposit.read(self._connection.call(_deposit_route(id)))

    def credit(self, id: str) -> Deposit:
        """Let the signer sweep a deposit. Call it only after your booking is committed. Repeating it is harmless."""
        return Deposit.read(self._connection.call(f"{_deposit_route(id)}/credit", {}))

    def hold(self, id: str) -> Deposit:
        """Stop offering a deposit, and keep it and later money on its address, until it is credited or released."""
        return Deposit.read(self._connection.call(f"{_deposit_route(id)}/hold", {}))

    def _sender(self, named: str | None, chain: str | None) -> str | None:
        return self.address(family_of(chain)) if named is None and self._wallet is not None else named

    def _require_unpaid(self, id: str, refused: RenclaveError) -> None:
        """The signer reads the terms before its journal. So new rules can refuse the repeat of what is already paid."""
        try:
            earlier = self.payment(id)
        except (UnknownPayment, InvalidRequest, NotAuthorized):
            return
        except RenclaveError as error:
            raise _may_be_paid(f"{refused.message} Couldn't look up the payment: {error.message}") from refused
        is_this_refusal = awaits_expiry(earlier) and earlier.reason == refused.reason and not earlier.transaction_id
        if earlier.state not in ("rejected", *ENDED_UNPAID) and not is_this_refusal:
            raise _may_be_paid(f"{refused.message} But the payment with this ID is {earlier.state}.") from refused


def family_of(chain: str | None) -> str:
    """The name that wallet calls use for a payment's chain: "solana-devnet" is "solana", and "base" is "ethereum"."""
    family = (chain or "").lower().partition("-")[0]
    return family if family in ("solana", "tron") else "ethereum"


def awaits_expiry(payment: Payment) -> bool:
    """Whether it was refused on Solana or Tron, and becomes `rejected` once its transaction has expired."""
    is_held = payment.state == "waiting" and not payment.goes_on and payment.reason is not None
    return is_held and family_of(payment.chain) != "ethereum"


def rejection_reason(payment: Payment) -> str:
    """Why a payment is `rejected`. A person's rejection outranks any other reason, whose advice could be to retry."""
    return "rejected" if payment.rejected_by or not payment.reason else payment.reason


def _terms(amount: str, to: str, id: str, note: str | None, chain: str | None, list: str | None) -> dict[str, object]:
    if not isinstance(amount, str):
        raise TypeError('The amount must be a string with a symbol, such as "25.5 USDC".')
    _require_id(id)
    terms = {"id": id, "to": to, "amount": amount, "note": note, "chain": chain, "list": list}
    return {name: value for name, value in terms.items() if value is not None}


def _options(**options: bool) -> dict[str, object]:
    """Those that are set."""
    for name, value in options.items():
        if not isinstance(value, bool):
            raise TypeError(f"{name} must be True or False.")
    return {name: True for name, value in options.items() if value}


def _require_id(id: object) -> None:
    if not isinstance(id, str):
        raise TypeError('The ID must be a string that stays the same on every retry, such as "invoice-4711".')


def _escaped(id: str) -> str:
    """Every byte is escaped, so that no ID, such as "..", reads as another path."""
    _require_id(id)
    return "".join(f"%{byte:02x}" for byte in id.encode(errors="surrogatepass"))


def _deposit_route(id: str) -> str:
    if not isinstance(id, str) or not id:
        raise TypeError('The deposit ID must be a string, such as "dep_9f3a".')
    return f"deposits/{_escaped(id)}"


def _unless_ended(payment: Payment) -> Payment:
    """Code that does not read the state must not take a payment that has ended for one that is under way."""
    if payment.state in ("waiting", "sent", "stuck", "mined"):
        return payment
    message = f"The payment is {payment.state}. {payment.explanation or ''}".strip()
    if payment.state in ENDED_UNPAID:
        raise PaymentClosed(message, {"reason": "payment_closed", "rejected_by": payment.rejected_by})
    if payment.state == "rejected":
        raise refusal({"error": message, "reason": rejection_reason(payment), "request": payment.request,
                       "rejected_by": payment.rejected_by})
    raise _may_be_paid(message)


def _may_be_paid(message: str) -> OutcomeUnknown:
    return OutcomeUnknown(message, {"reason": "outcome_unknown"})
