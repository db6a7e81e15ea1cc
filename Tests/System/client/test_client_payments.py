# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The Python package pays once, whatever becomes of a response, and tells why it does not."""

import threading

import pytest
import renclave_client as client
from client_trial import Relay, hang_up
from eth_account import Account
from evm import DOLLAR, FEES
from evm_chain import CHAIN_ID
from geth_pool import Refusal
from instances import PATIENCE
from payer import ANN, BEN, Payer, raising


@pytest.fixture
def signer(payer):
    return client.Signer(payer.signer.url)


def test_a_payment_whose_response_is_lost_has_an_unknown_outcome_and_its_repeat_pays_once(payer, signer, stack):
    relay, gone = stack.enter_context(Relay(payer.signer).running()), threading.Event()
    stack.callback(gone.set)
    faults = {"closed": (hang_up, PATIENCE), "proxy": (lambda: (504, b"<h1>Timeout</h1>"), PATIENCE),
              "cut": (lambda: (200, b'{"state":'), PATIENCE), "empty": (lambda: (200, b"{}"), PATIENCE),
              "silent": (lambda: gone.wait() and hang_up(), 0.2)}
    for name, (relay.fault, timeout) in faults.items():
        with pytest.raises(client.OutcomeUnknown, match="same ID"):
            client.Signer(relay.url, timeout=timeout).pay("1 USDC", to=ANN, id=name)
        payer.is_broadcast(name)
        assert signer.pay("1 USDC", to=ANN, id=name).state == "sent"
    assert len(payer.settle()) == len(faults) and payer.dollars(ANN) == len(faults) * DOLLAR


def test_a_signer_that_dies_while_it_sends_pays_once_after_its_restart(payer, signer):
    payer.on_next_payment(lambda _: payer.kill())
    for _ in "it dies", "it is down":
        with pytest.raises(client.OutcomeUnknown):
            signer.pay("1 USDC", to=ANN, id="a")
    with pytest.raises(client.StillPending, match="didn't respond"):
        signer.wait("a", timeout=0)
    payer.start()
    client.Signer(payer.signer.url).pay("1 USDC", to=ANN, id="a")
    assert len(payer.settle()) == 1


def test_a_repeat_returns_its_payment_after_its_recipient_was_renamed(payer, signer, office, stack):
    first = signer.pay("1 USDC", to="Northwind", id="a")
    stack.callback(office.load)
    office.load(northwind="Renamed")
    assert signer.check("1 USDC", to=ANN).name == "Renamed"
    assert signer.pay("1 USDC", to="Northwind", id="a") == first
    with pytest.raises(client.OutcomeUnknown, match="But the payment with this ID is sent"):
        signer.pay("2 USDC", to="Northwind", id="a")
    with pytest.raises(client.InvalidRequest) as raised:
        signer.pay("1 USDC", to="Northwind", id="b")
    assert raised.value.field == "to"


def test_each_refusal_raises_its_exception(payer, signer, subtests):
    signer.pay("30 USDC", to="Ben", id="first")
    with pytest.raises(client.OverBudget) as raised:
        signer.pay("30 USDC", to="Ben", id="second")
    assert (raised.value.budget, raised.value.left) == ("daily", "20 USDC") and raised.value.retry_after_ms > 0
    for kind, call in {
        client.IdConflict: lambda: signer.pay("31 USDC", to="Ben", id="first"),
        client.NotPermitted: lambda: signer.pay("1 USDC", to="0x" + "11" * 20, id="stranger"),
        client.InvalidRequest: lambda: signer.pay("0.30000000000000004 USDC", to=ANN, id="float"),
        client.InsufficientFunds: lambda: signer.pay("1000000 ETH", to=ANN, id="coins"),
        client.UnknownPayment: lambda: signer.wait("../upcheck?"),
        client.OverBudget: lambda: signer.wait("second"),
        client.StillPending: lambda: signer.wait("first", timeout=0),
        client.NotAuthorized: lambda: client.Signer(payer.signer.url[:-2]).pay("1 USDC", to=ANN, id="token"),
    }.items():
        with subtests.test(kind.__name__), pytest.raises(kind):
            call()
    assert len(payer.settle()) == 1
    assert [(each.name, each.limit, each.left) for each in signer.budgets()] == [("daily", "50 USDC", "20 USDC")]


def test_too_few_tokens_are_told_apart_from_another_failure(payer, signer):
    with pytest.raises(client.InsufficientFunds):
        signer.pay("2000000 USDC", to=ANN, id="short")
    payer.node.faults["eth_estimateGas"] = raising(Refusal("execution reverted: paused", 3))
    with pytest.raises(client.NodeRefused):
        signer.pay("1 USDC", to=ANN, id="paused")


def test_a_payment_waits_for_people_and_one_that_has_ended_is_not_returned(payer, signer, office):
    approved, rejected, cancelled = (signer.pay("2000 USDC", to=ANN, id=name) for name in ("check", "ü/..", "c"))
    assert (approved.state, approved.sender, approved.goes_on) == ("waiting", payer.address, True)
    office.inbox.reject(rejected.request, office.dora, "Too much")
    with pytest.raises(client.Rejected, match="Too much"):
        signer.wait("ü/..")
    payer.cancel(cancelled.id)
    with pytest.raises(client.PaymentClosed):
        signer.pay("2000 USDC", to=ANN, id=cancelled.id)
    office.approve(approved.request)
    with payer.mining():
        assert signer.wait("check", confirmations=3).confirmations >= 3
    assert payer.dollars(ANN) == 2000 * DOLLAR


def test_a_check_pays_nothing(payer, signer):
    small = signer.check("1 USDC", to=ANN)
    assert (small.forecast, small.name, small.has_funds, small.balance) == (
        "permitted", "Northwind", True, "1000000 USDC")
    large = signer.check("2000000 USDC", to=ANN)
    assert (large.forecast, large.has_funds) == ("approval_required", False)
    assert payer.node.offered == []
    paid = signer.pay("1 USDC", to=ANN, id="a")
    assert signer.check("1 USDC", to=ANN, id="a").payment == paid
    with pytest.raises(client.IdConflict):
        signer.check("2 USDC", to=ANN, id="a")


def test_a_check_without_an_estimate_does_not_call_a_funded_wallet_short(payer, signer):
    payer.node.faults["eth_estimateGas"] = raising(Refusal("execution reverted: paused", 3))
    forecast = signer.check("1 USDC", to=ANN)
    assert (forecast.has_funds, forecast.max_fee, forecast.balance) == (None, None, "1000000 USDC")


def test_a_signature_is_that_of_the_address_and_may_need_approval(payer, signer, office):
    transaction = FEES | {"chainId": CHAIN_ID, "nonce": 0, "to": BEN, "value": 2**200 + 1, "data": b""}
    with pytest.raises(client.ApprovalRequired) as raised:
        signer.sign("ethereum", transaction=transaction)
    office.approve(raised.value.request)
    signed = signer.sign("ethereum", transaction=transaction).signed_transaction
    assert [Account.recover_transaction(signed)] == [signer.address()] == signer.senders() == [payer.address]
    assert f"{2**200 + 1:x}" in signed


def test_a_named_wallet_pays_and_signs_in_place_of_the_first(office, folder, stack):
    stack.callback(office.load)
    office.load(wallets=[{"name": "fees", "seed_type": "hot", "seed_data": "fees"}])
    payer = Payer(office, folder, stack).start("--data", "fees")
    first, fees = (client.Signer(payer.signer.url, wallet=name) for name in (None, "fees"))
    assert first.senders() == [first.address(), fees.address()] and fees.senders() == [fees.address()]
    payer.node.set_balance(fees.address(), 10**18)
    assert fees.pay("0.5 ETH", to=ANN, id="a").sender == fees.address()
    transaction = FEES | {"chainId": CHAIN_ID, "nonce": 1, "to": ANN, "value": 1}
    assert fees.sign("ethereum", transaction=transaction).address == fees.address()
    with pytest.raises(client.InvalidRequest):
        client.Signer(payer.signer.url, wallet="other").pay("0.5 ETH", to=ANN, id="b")


def test_a_gateway_that_keeps_the_signature_cannot_say_that_the_payment_is_closed(payer, signer):
    payer.gateway.on_signature = lambda _: (409, "payment_closed")
    with pytest.raises((client.ForgedAnswer, client.OutcomeUnknown)):
        signer.pay("1 USDC", to=ANN, id="kept")
    assert payer.payment("kept").get("reason") != "payment_closed"
