# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Reconciliation on a node that keeps only its last 128 states."""

import json
import time

import pytest
from bookkeeping import PAYOUTS, found, fund
from evm import DOLLAR
from geth_pool import Refusal
from http_double import JSONServer
from instances import wait_until

HOURLY, THIEF = "--state state.json", b"\6" * 32


class Chat(JSONServer):
    def __init__(self):
        super().__init__()
        self.bodies = []

    def answer(self, _method, _path, _headers, body):
        self.bodies.append(json.loads(body))
        return 202, b""


def steal(business):
    ledger = business.ledger
    return ledger.pay(business.export(), ledger.address_of(THIEF), 400 * DOLLAR)


def test_a_new_deposit_costs_only_its_opening_balance_once_and_hides_no_theft(on_evm):
    fund(on_evm)
    on_evm.reconcile(HOURLY)
    on_evm.ledger.deposit(on_evm.deposit_address(1), dollars=100)
    on_evm.sweep("--data 1")
    on_evm.ledger.node.pass_blocks(140)
    finding, = found(on_evm.reconcile(HOURLY, 3), "not_checked")
    assert on_evm.deposit_address(1) in finding and "no longer has the state of block" in finding
    on_evm.reconcile(HOURLY)
    on_evm.ledger.deposit(on_evm.deposit_address(2), dollars=100)
    on_evm.sweep("--data 2")
    stolen = steal(on_evm)
    on_evm.ledger.node.pass_blocks(140)
    assert stolen in found(on_evm.reconcile(HOURLY, 1))


@pytest.mark.parametrize("method", ["eth_getBalance", "eth_getTransactionCount", "eth_call"])
def test_an_address_that_cannot_be_read_keeps_its_place_and_stops_no_other(on_evm, method):
    def answer(parameters):
        if on_evm.hot[2:].lower() in json.dumps(parameters).lower():
            raise Refusal("internal error")
        return node.honest(method, parameters)

    def block():
        return json.loads((on_evm.trial.home / "state.json").read_text())["chains"][0]["block"]

    node = on_evm.ledger.node
    fund(on_evm)
    on_evm.ledger.submit(on_evm.sign(8, payment_id="INV-1"))
    on_evm.reconcile(HOURLY)
    before = block()
    on_evm.ledger.submit(on_evm.sign(9))
    on_evm.ledger.mine()
    node.faults[method] = answer
    finding, = found(on_evm.reconcile(HOURLY, 3), "not_checked")
    assert on_evm.hot in finding and "The next run continues" in finding and block() > before
    node.faults.clear()
    node.pass_blocks(140)
    on_evm.reconcile(HOURLY)


def test_a_receipt_that_fails_holds_back_only_its_payer_and_its_payment_then_counts_once(on_evm):
    def receipt(parameters):
        if parameters == [paid]:
            raise Refusal("internal error")
        return node.honest("eth_getTransactionReceipt", parameters)

    ledger, node = on_evm.ledger, on_evm.ledger.node
    fund(on_evm)
    on_evm.reconcile(HOURLY)
    fund(on_evm)
    paid = ledger.submit(on_evm.sign(9, payment_id="INV-1"))
    node.faults["eth_getTransactionReceipt"] = receipt
    finding, = found(on_evm.reconcile(HOURLY, 3), "not_checked")
    assert "The next run continues" in finding
    node.faults.clear()
    on_evm.reconcile(HOURLY)


def test_pruned_blocks_with_an_honest_payment_are_given_up_once_and_a_later_theft_is_named(on_evm):
    ledger = on_evm.ledger
    fund(on_evm)
    on_evm.reconcile(HOURLY)
    ledger.submit(on_evm.sign(9))
    ledger.finalize()
    ledger.node.pass_blocks(140)
    ledger.prune()
    finding, = found(on_evm.reconcile(HOURLY, 3), "not_checked")
    assert "no longer has all history" in finding
    on_evm.reconcile(HOURLY)
    stolen = steal(on_evm)
    assert found(on_evm.reconcile(HOURLY, 1)) == [stolen]


def test_coins_stolen_after_pruned_blocks_with_the_nonce_of_a_logged_attempt_are_named(on_evm):
    ledger = on_evm.ledger
    fund(on_evm)
    on_evm.reconcile(HOURLY)
    ledger.submit(on_evm.sign(9))
    ledger.finalize()
    ledger.prune()
    on_evm.sign(8)
    stolen = ledger.pay(on_evm.export(), ledger.address_of(THIEF), 1, is_token=False)
    fund(on_evm)
    assert found(on_evm.reconcile(HOURLY, 1)) == [stolen]


def test_coins_stolen_before_the_first_run_are_named_without_the_opening_state(on_evm):
    ledger = on_evm.ledger
    fund(on_evm)
    stolen = ledger.pay(on_evm.export(), ledger.address_of(THIEF), 1, is_token=False)
    ledger.node.pass_blocks(140)
    assert found(on_evm.reconcile(f"--from-block {ledger.name}=1", 1)) == [stolen]


def test_a_failed_search_for_the_nonces_below_a_payment_does_not_date_a_theft_before_the_period(on_evm):
    ledger, method = on_evm.ledger, "eth_getBlockByNumber"
    fund(on_evm)
    stolen = ledger.pay(on_evm.export(), ledger.address_of(THIEF), 1, is_token=False)
    ledger.submit(on_evm.sign(2))
    ledger.node.pass_blocks(140)

    def without_transactions(parameters):
        if parameters[1]:
            raise Refusal("internal error")
        return ledger.node.honest(method, parameters)

    ledger.node.faults[method] = without_transactions
    gaps = " ".join(found(on_evm.reconcile(f"--from-block {ledger.name}=2", 3), "not_checked"))
    assert "Not all transactions" in gaps and "Before the checked period" not in gaps
    ledger.node.faults.clear()
    assert found(on_evm.reconcile(f"--from-block {ledger.name}=2", 1)) == [stolen]


def test_events_that_a_provider_repeats_or_withdraws_are_no_theft(on_evm):
    def logs(parameters):
        honest = node.honest("eth_getLogs", parameters)
        return 2 * honest + [each | {"transactionHash": "0x" + "77" * 32, "removed": True} for each in honest]

    node = on_evm.ledger.node
    fund(on_evm)
    on_evm.ledger.submit(on_evm.sign(9))
    node.faults["eth_getLogs"] = logs
    line, = (each for each in on_evm.reconcile()["chains"][0]["balances"] if each["asset"] == "USD")
    assert [line[name] for name in ("received", "paid", "difference")] == ["500", "9", "0"]


def test_a_teams_workflow_gets_a_card(on_evm, stack):
    fund(on_evm)
    stolen, chat = steal(on_evm), stack.enter_context(Chat().running())
    on_evm.reconcile(f"--notify {chat.url} --notify-format teams", 1)
    card, = chat.bodies
    assert card["attachments"][0]["content"]["type"] == "AdaptiveCard" and stolen in json.dumps(card)


def test_a_month_stays_explained_when_a_used_key_is_imported_later(on_evm):
    ledger, key = on_evm.ledger, b"\x21" * 32
    fund(on_evm)
    ledger.deposit(ledger.address_of(key), dollars=50, coins=ledger.float)
    earlier = ledger.pay(key, ledger.address_of(THIEF), DOLLAR)
    wait_until("that block's second is over", lambda: time.time() >= ledger.node.chain.head.time + 1)
    on_evm.run(f"echo {key.hex()} | renclave wallet import old.wallet --key-file - --chain ethereum {PAYOUTS}; "
               "renclave rules add wallet old.wallet")
    on_evm.change_rules()
    result = on_evm.reconcile(f"--from-block {ledger.name}=1", 3)
    assert found(result, "not_checked") == [earlier] and "before this wallet was in the rules" in json.dumps(result)
    stolen = ledger.pay(key, ledger.address_of(THIEF), DOLLAR)
    assert found(on_evm.reconcile(f"--from-block {ledger.name}=1", 1)) == [stolen]
