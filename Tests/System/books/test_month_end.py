# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A past period on a node without old balances, and the file that lists its deposit wallets."""

import datetime
import json
import time

from bookkeeping import PAYOUTS, found, fund
from evm import DOLLAR
from instances import wait_until

HOURLY = "--state state.json"


def end_period(ledger):
    """Return a time after every block so far, and before the next."""
    head = ledger.node.head.time / 1000 if ledger.network == "tron" else ledger.node.chain.head.time
    end = int(head) + 1
    if ledger.network == "ethereum":
        wait_until("the period has ended", lambda: time.time() >= end)
    else:
        ledger.node.pass_blocks(5)
    return f"{datetime.datetime.fromtimestamp(end, datetime.UTC):%Y-%m-%dT%H:%M:%SZ}"


def holdings(ledger, addresses):
    return {(address, symbol): amount for address in addresses
            for symbol, amount in ((ledger.coin, ledger.coins(address)), (ledger.token, ledger.dollars(address)))
            if amount}


def pay(business, dollars):
    business.ledger.submit(business.sign(dollars))
    business.ledger.mine()


def test_a_period_closes_to_the_last_unit_although_its_ends_lie_between_runs_and_wallets_are_added(business):
    ledger = business.ledger
    addresses = business.hot, business.deposit_address(1), business.deposit_address(2)

    def hourly():
        ledger.finalize()
        said = business.run(f"renclave audit reconcile {business.node} {HOURLY} || true").stdout
        assert "UNEXPLAINED" not in said

    fund(business)
    hourly()
    pay(business, 1)
    ledger.deposit(business.hot, coins=ledger.float)
    ledger.deposit(addresses[1], dollars=30)
    opening, since = holdings(ledger, addresses), end_period(ledger)
    pay(business, 2)
    ledger.deposit(business.hot, coins=ledger.float)
    hourly()
    business.sweep("--data 1")
    hourly()
    ledger.deposit(addresses[2], dollars=40)
    pay(business, 3)
    closing, until = holdings(ledger, addresses), end_period(ledger)
    business.sweep("--data 2")
    hourly()
    period, state = f"--since {since} --until {until}", (business.trial.home / "state.json").read_text()
    if ledger.network == "ethereum":
        ledger.node.pass_blocks(140)
    if ledger.network != "solana":
        business.reconcile(period, 3)
    result = business.reconcile(f"{period} {HOURLY}")
    lines = result["chains"][0]["balances"]
    for end, expected in ("opening", opening), ("closing", closing):
        assert {(each["address"], each["asset"]): business.units(each[end], each["asset"])
                for each in lines if each[end] != "0"} == expected
    assert {each["difference"] for each in lines} == {"0"} and "hourly runs" not in json.dumps(result["scope"])
    assert (business.trial.home / "state.json").read_text() == state


def test_changed_seed_data_fails_a_reconciliation_which_still_shows_thefts_and_keeps_its_place(on_evm):
    ledger, address = on_evm.ledger, on_evm.deposit_address("0042")
    options, state = f"{HOURLY} --deposits list.csv {PAYOUTS}", on_evm.trial.home / "state.json"
    fund(on_evm)
    on_evm.trial.write("list.csv", f"customer,deposit_address\n0042,{address}\n")
    assert "seed data is right" not in json.dumps(on_evm.reconcile(options)["scope"])
    before = json.loads(state.read_text())["chains"]
    on_evm.trial.write("list.csv", f"customer,deposit_address\n42,{address}\n")
    assert 'Row 2: The seed data "42" has the address' in found(on_evm.reconcile(options, 1), "not_checked")[0]
    stolen = ledger.pay(on_evm.export(), on_evm.ann, DOLLAR)
    assert found(on_evm.reconcile(f"{options} --acknowledge", 1)) == [stolen]
    assert json.loads(state.read_text())["chains"] == before


def test_a_reconciliation_fails_if_no_wallet_of_a_file_without_addresses_was_ever_used(on_evm):
    fund(on_evm)
    on_evm.ledger.deposit(on_evm.deposit_address("0042"), dollars=50)
    for text, words in ("42\n", "No wallet in the file was ever used"), ("0042\n43.0\n", "by a spreadsheet"):
        on_evm.trial.write("list.txt", text)
        assert words in found(on_evm.reconcile(f"--deposits list.txt {PAYOUTS}", 1), "not_checked")[0]
    on_evm.trial.write("list.txt", "0042\n0043\n")
    for deposits in "list.txt", "41-43":
        assert not on_evm.reconcile(f"--deposits {deposits} {PAYOUTS}")["findings"]


def test_a_balance_refuses_changed_seed_data_and_accepts_a_deposit_wallet_that_the_rules_name(on_evm):
    address, balance = on_evm.deposit_address("0042"), f"renclave balance --deposits list.csv {on_evm.node} {PAYOUTS}"
    on_evm.trial.write("list.csv", f"customer,deposit_address\n42,{address}\n")
    refused = on_evm.run(balance, 1)
    assert 'Row 2: The seed data "42" has the address' in refused.stderr and not refused.stdout
    rules = json.loads((on_evm.trial.home / "rules.json").read_text())
    named = {"name": "vip", "seed_type": "deposit", "seed_data": "0042"}
    on_evm.trial.write("rules.json", rules | {"wallets": [*rules["wallets"], named]})
    on_evm.change_rules()
    on_evm.trial.write("list.csv", f"customer,deposit_address\n0042,{address}\n7,\n")
    assert "such as row 3, couldn't be checked" in on_evm.run(balance).stderr
