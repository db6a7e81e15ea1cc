# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Reconciliation on Tron, whose nodes keep no past balances, and no list of an address's transactions."""

import itertools
import json

import pytest
from bookkeeping import Business, found, fund
from evm import DOLLAR
from ledgers import Tron
from tron_chain import TRX
from tronpy.keys import to_hex_address

HOURLY = "--state state.json"


@pytest.fixture
def on_tron(trial, instance, stack):
    """Its wallet has money, and an hourly run has seen that."""
    business = Business(trial, instance, Tron(stack))
    fund(business)
    business.reconcile(HOURLY)
    return business


def position(business):
    return json.loads((business.trial.home / "state.json").read_text())["chains"][0]["block"]


def pay(business, dollars):
    business.ledger.submit(business.sign(dollars))
    business.ledger.mine()


def steal(business, amount, is_token=True):
    return business.ledger.pay(business.export(), business.ann, amount, is_token)


def test_a_theft_of_exactly_a_deposit_is_named_by_the_hourly_run_and_by_the_month(on_tron):
    ledger, start = on_tron.ledger, position(on_tron)
    ledger.node.fund(on_tron.ann)  # Activating it would cost the thief a fee.
    before = ledger.coins(on_tron.hot)
    ledger.deposit(on_tron.hot, coins=5000)
    stolen = steal(on_tron, 5000 * TRX, is_token=False)
    assert ledger.coins(on_tron.hot) == before
    ledger.node.pass_blocks(100)
    assert found(on_tron.reconcile(HOURLY, 1)) == [stolen]
    on_tron.reconcile(f"{HOURLY} --acknowledge", 1)
    end = ledger.node.chain.blocks[position(on_tron)].time // 1000
    on_tron.reconcile(HOURLY)
    month = f"{HOURLY} --from-block tron={start + 1} --until $(date -u -d @{end} +%FT%TZ)"
    assert found(on_tron.reconcile(month, 1)) == [stolen]


def test_an_account_from_a_backend_that_lags_far_behind_hides_no_theft(on_tron):
    ledger, path = on_tron.ledger, "walletsolidity/getaccount"
    ledger.node.fund(on_tron.ann)
    stale = ledger.node.honest(path, {"address": to_hex_address(on_tron.hot)})
    ledger.deposit(on_tron.hot, coins=5000)
    stolen = steal(on_tron, 5000 * TRX, is_token=False)
    ledger.node.pass_blocks(100)
    answers = iter([stale] * 3)
    ledger.node.faults[path] = lambda request: next(answers, None) or ledger.node.honest(path, request)
    assert found(on_tron.reconcile(HOURLY, 1)) == [stolen]


def test_blocks_that_failed_are_read_by_a_repeat_on_the_same_block(on_tron):
    ledger, start = on_tron.ledger, position(on_tron)
    ledger.deposit(on_tron.hot, coins=6000)
    ledger.node.pass_blocks(40)
    stolen = steal(on_tron, 5000 * TRX, is_token=False)
    number = ledger.node.head.number
    ledger.node.pass_blocks(100)
    for path in [f"wallet{solid}/getblock{how}" for solid in ("", "solidity") for how in ("", "bylimitnext")]:
        ledger.node.faults[path] = lambda request, path=path: (
            {"Error": "internal server error"} if "startNum" in request or request.get("id_or_num") == str(number)
            else ledger.node.honest(path, request))
    unread = found(on_tron.reconcile(HOURLY, 3), "not_checked")
    assert position(on_tron) > start, unread
    ledger.node.faults.clear()
    again = on_tron.run(f"renclave audit reconcile {on_tron.node} --json {HOURLY}", 1)
    assert found(json.loads(again.stdout)) == [stolen]


def test_blocks_are_read_only_after_a_key_was_used_and_a_strangers_odd_transaction_stops_nothing(on_tron):
    node, path = on_tron.ledger.node, "wallet/getblockbylimitnext"

    def reads_block_after(action):
        on_tron.ledger.deposit(on_tron.ann, coins=1)  # Its receipt shows that the node has its history.
        node.pass_blocks(30)
        action()
        number = node.head.number
        node.pass_blocks(50)
        node.calls.clear()
        on_tron.reconcile(HOURLY)
        return any(call == path and request["startNum"] <= number < request["endNum"] for call, request in node.calls)

    def with_odd_transactions(request):
        response = node.honest(path, request)
        for block in response["block"]:
            block.setdefault("transactions", []).extend(
                {"txID": "00" * 32, "raw_data": {"contract": contracts}}
                for contracts in ([], [{"type": "CustomContract", "parameter": {}}]) if block["transactions"])
        return response

    node.faults[path] = with_odd_transactions
    assert not reads_block_after(lambda: on_tron.ledger.deposit(on_tron.hot, coins=5))
    assert reads_block_after(lambda: pay(on_tron, 3))


def test_eight_addresses_on_a_node_that_is_slow_limited_and_lagging_are_clean_until_a_theft(on_tron):
    ledger, node = on_tron.ledger, on_tron.ledger.node
    addresses = [on_tron.deposit_address(customer) for customer in range(7)]
    hourly = HOURLY + "".join(f" --address tron={address}" for address in addresses)
    lags, calls = itertools.cycle([2, 0, 1]), itertools.count()
    node.calls_per_block, node.lag, node.is_over_limit = 3, lambda: next(lags), lambda: next(calls) == 9
    for address in addresses:
        ledger.deposit(address, dollars=10, coins=1)
    pay(on_tron, 3)
    balances = on_tron.reconcile(hourly)["chains"][0]["balances"]
    assert {(each["address"], on_tron.units(each["closing"], "USDT")) for each in balances if each["asset"] == "USDT"
            } == {(address, ledger.dollars(address)) for address in (on_tron.hot, *addresses)}
    stolen = steal(on_tron, 90 * DOLLAR)
    assert found(on_tron.reconcile(hourly, 1)) == [stolen]


def test_a_balance_or_a_receipt_that_fails_is_a_gap_of_one_address_and_hides_no_theft(on_tron):
    ledger, node, start = on_tron.ledger, on_tron.ledger.node, position(on_tron)
    pay(on_tron, 3)

    def failing(path, word):
        node.faults[path] = lambda request: (
            {"Error": "internal server error"} if word in json.dumps(request) else node.honest(path, request))

    failing("walletsolidity/getaccount", to_hex_address(on_tron.hot))
    failing("walletsolidity/triggerconstantcontract", to_hex_address(on_tron.hot))
    assert on_tron.hot in found(on_tron.reconcile(HOURLY, 3), "not_checked")[0] and position(on_tron) > start
    stolen = steal(on_tron, 5 * TRX, is_token=False)
    assert found(on_tron.reconcile(f"{HOURLY} --acknowledge", 1)) == [stolen]
    node.faults.clear()
    on_tron.reconcile(HOURLY)

    ledger.deposit(on_tron.hot, dollars=1)
    start, paid = position(on_tron), ledger.submit(on_tron.sign(4))
    failing("wallet/gettransactioninfobyid", paid)
    assert "Not all transactions" in found(on_tron.reconcile(HOURLY, 3), "not_checked")[0]
    assert position(on_tron) > start
    node.faults.clear()
    on_tron.reconcile(HOURLY)


@pytest.mark.parametrize("says_so", [True, False], ids=["4.8.3", "earlier"])
def test_blocks_that_a_snapshot_lacks_are_given_up_once_and_a_later_theft_is_named(on_tron, says_so):
    node = on_tron.ledger.node
    pay(on_tron, 3)
    node.pass_blocks(50)
    pay(on_tron, 4)  # The snapshot has this block, but not its receipts.
    node.restart_from_snapshot()
    node.reports_pruned_logs = says_so
    pay(on_tron, 5)
    result = on_tron.reconcile(HOURLY, 3)
    gap, = found(result, "not_checked")
    assert f"through block {node.receipts_from - 1} " in gap
    on_tron.reconcile(HOURLY)
    stolen = steal(on_tron, 90 * DOLLAR)
    assert found(on_tron.reconcile(HOURLY, 1)) == [stolen]

    start, node.has_history = position(on_tron), False
    node.chain.traffic_per_block = 1  # Only a transaction can show that receipts are missing.
    assert found(on_tron.reconcile(f"{HOURLY} --acknowledge", 1)) == [stolen]
    assert position(on_tron) == start


def test_a_range_of_logs_that_the_node_cuts_short_is_read_again_and_never_taken_as_complete(on_tron):
    ledger, node, start = on_tron.ledger, on_tron.ledger.node, position(on_tron)
    node.pass_blocks(40)
    ledger.deposit(on_tron.hot, dollars=77)
    node.log_lag = lambda: 30
    assert "/jsonrpc hasn't reached" in found(on_tron.reconcile(HOURLY, 3), "not_checked")[0]
    assert position(on_tron) == start
    ledger.deposit(on_tron.hot, dollars=3)
    lags = itertools.cycle([30, 30, 0])
    node.log_lag = lambda: next(lags)
    line, = (each for each in on_tron.reconcile(HOURLY)["chains"][0]["balances"] if each["asset"] == "USDT")
    assert on_tron.units(line["closing"], "USDT") - on_tron.units(line["opening"], "USDT") == 80 * DOLLAR


def test_a_node_with_only_the_solid_api_and_no_batches_is_enough(on_tron):
    node = on_tron.ledger.node
    node.faults |= dict.fromkeys(("wallet/getblock", "walletsolidity/getblockbylimitnext"), lambda _: b"not found")
    node.faults["jsonrpc"] = lambda request: (
        {"error": {"code": -32600, "message": "no batches"}} if isinstance(request, list)
        else node.honest("jsonrpc", request))
    pay(on_tron, 3)
    on_tron.reconcile(HOURLY)
    stolen = steal(on_tron, 5 * TRX, is_token=False)
    assert found(on_tron.reconcile(HOURLY, 1)) == [stolen]


def test_a_period_of_more_blocks_than_a_run_reads_is_not_clean(on_tron):
    pay(on_tron, 3)
    on_tron.ledger.node.pass_blocks(29_000)
    gap, = found(on_tron.reconcile(code=3), "not_checked")
    assert "checked only by its balance" in gap
