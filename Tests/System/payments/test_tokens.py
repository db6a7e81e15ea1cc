# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A token payment is `mined` only if the token has moved, and none is signed that is bound to fail."""

import pytest
from eth_utils import keccak
from evm import DOLLAR, ETHER, compiled
from evm_chain import unhex
from payer import ANN, BEN, TOKEN, call_data, transfer


def call_token(payer, data, sender="00" * 20):
    """Change the token's state without a transaction, as its owner or an approved spender could."""
    with payer.node.lock, payer.node.chain.edited() as state:
        payer.node.chain.call(TOKEN, data, sender, state=state).raise_if_error()


def take(payer, holder, amount):
    call_token(payer, call_data("transfer(address,uint256)", BEN, amount), holder)


def mint_odd_token(payer, amount, has_events):
    chain = payer.node.chain
    with payer.node.lock, chain.edited() as state:
        state.set_code(unhex(TOKEN), chain.call(TOKEN, b"", code=unhex(compiled("odd_token")["bytecode"])).output)
    call_token(payer, call_data("mint(address,uint256)", payer.address, amount))
    if not has_events:
        call_token(payer, keccak(text="silence()")[:4])


@pytest.mark.parametrize("has_events", [True, False], ids=["with events", "without events"])
def test_a_token_that_returns_false_has_failed_and_is_never_called_mined(payer, has_events):
    mint_odd_token(payer.start(), 10 * DOLLAR, has_events)
    payer.order("invoice", "10 USD")
    take(payer, payer.address, DOLLAR)
    mined, = payer.settle()
    assert payer.node.chain.receipts[mined.hash].succeeded and payer.dollars(ANN) == 0
    failed = payer.reaches("invoice", "failed", "mined")
    assert (failed["state"], failed["final"]) == ("failed", True)
    assert "no tokens were transferred" in failed["explanation"]
    assert "payment state: mined" not in payer.log()


def test_a_token_without_events_is_mined_by_its_balances(payer):
    mint_odd_token(payer.start(), 10 * DOLLAR, has_events=False)
    for name, to in ("first", "Ann"), ("second", "Ann"), ("third", "Ben"):
        payer.order(name, "2 USD", to)
    payer.settle()
    assert all(payer.reaches(name, "mined") for name in ("first", "second", "third"))
    assert (payer.dollars(ANN), payer.dollars(BEN)) == (4 * DOLLAR, 2 * DOLLAR)


@pytest.mark.parametrize(("has_events", "states"), [(True, ["mined", "failed"]), (False, ["outcome_unknown"] * 2)],
                         ids=["with events", "without events"])
def test_of_two_equal_transfers_in_a_block_the_one_that_moved_nothing_is_not_called_mined(payer, has_events, states):
    mint_odd_token(payer.start(), 10 * DOLLAR, has_events)
    names = "first", "second"
    for name in names:
        payer.order(name, "5 USD")
    take(payer, payer.address, DOLLAR)
    payer.settle()
    assert [payer.reaches(name, "mined", "failed", "outcome_unknown")["state"] for name in names] == states
    assert payer.dollars(ANN) == 5 * DOLLAR


@pytest.mark.parametrize(("code", "state"), [("", "failed"), ("36604414600857fe5b00", "outcome_unknown")],
                         ids=["no contract", "a contract that accepts only transfer"])
def test_a_transfer_to_what_tells_no_balance_has_failed_only_if_no_contract_is_there(payer, code, state):
    payer.start()
    with payer.node.lock, payer.node.chain.edited() as edited:
        edited.set_code(unhex(TOKEN), unhex(code))
    payer.pay("invoice", **transfer(ANN, DOLLAR))
    payer.settle()
    assert payer.reaches("invoice", "mined", "failed", "outcome_unknown")["state"] == state


def test_a_transfer_has_enough_gas_if_its_recipient_is_emptied_before_its_block(payer):
    payer.start().mint()
    call_token(payer, call_data("mint(address,uint256)", ANN, DOLLAR))
    payer.order("invoice", "25 USD")
    take(payer, ANN, DOLLAR)
    payer.settle()
    assert payer.reaches("invoice", "mined", "failed")["state"] == "mined" and payer.dollars(ANN) == 25 * DOLLAR


def test_a_transfer_with_the_gas_of_a_plain_payment_is_not_signed_and_blocks_nothing(payer):
    payer.start().mint()
    refusal = payer.refusal("invoice", **transfer(ANN, DOLLAR), gas=hex(21_000))
    assert (refusal["reason"], refusal["field"]) == ("out_of_range", "transaction.gas") and not payer.gateway.signed
    payer.pay("next", 2)
    payer.pay("invoice", **transfer(ANN, DOLLAR))
    assert payer.paid() == [2, 0] and payer.dollars(ANN) == DOLLAR


@pytest.mark.parametrize("amount", ["600 USD", "0.6 ETH"])
def test_a_payment_that_those_in_flight_leave_no_money_for_is_refused_and_keeps_its_id(payer, amount):
    def fund():
        payer.mint(1000 * DOLLAR)
        payer.node.set_balance(payer.address, ETHER)

    payer.start()
    fund()
    assert payer.order("first", amount)["state"] == "sent"
    assert payer.order("second", amount)["reason"] == "insufficient_funds" and len(payer.gateway.signed) == 1
    payer.node.mine()
    fund()
    assert payer.order("second", amount)["state"] == "sent"
    payer.settle()
    assert payer.reaches("first", "mined") and payer.reaches("second", "mined")
