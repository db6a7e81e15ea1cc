# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A day's work through a provider that limits calls, without any setting for it."""

import datetime
import json
import shutil

from bookkeeping import PAYOUTS, Business, fund
from evm import DOLLAR
from geth_pool import Refusal
from instances import ROOT
from ledgers import Tron
from provider import QUICKNODE, TRONGRID, Provider

PLANS = {"ethereum": QUICKNODE._replace(calls=10, latency=0), "solana": QUICKNODE._replace(latency=0, status=429),
         "tron": TRONGRID._replace(suspension=1, latency=0)}


def test_a_list_a_sweep_and_a_recovery_pay_everything_once_through_a_limited_node(business, stack):
    ledger = business.ledger
    provider = stack.enter_context(Provider(ledger.node, PLANS[ledger.network]).running())
    business.node = f"--node {ledger.name}={provider.url} --state journal"
    fund(business)
    ledger.deposit(business.deposit_address(1), dollars=250)
    recipients = [ledger.address_of(bytes([byte]) * 32) for byte in range(20, 25)]
    business.trial.write("list.csv", "id,to,amount\n" + "".join(
        f"INV-{number},{to},10 {ledger.token}\n" for number, to in enumerate(recipients)))
    assert "5 of 5 mined" in business.send("--file list.csv --timeout 120").stdout
    assert business.sweep("--data 1 --timeout 120")["1"]["state"] == "swept"

    ledger.finalize()
    shutil.rmtree(business.trial.home / "journal")
    with ledger.node.mining(0.005 if ledger.network == "solana" else 0.03):  # A recovery waits out the longest expiry.
        ran = business.run(f"renclave payments recover --wallet hot {business.node} {PAYOUTS} --json")
    assert json.loads(ran.stdout)["unsettled"] == []
    assert "Nothing was paid this time" in business.send("--file list.csv --timeout 120").stdout
    assert [*map(ledger.dollars, (business.hot, *recipients))] == [700 * DOLLAR] + [10 * DOLLAR] * 5


def test_a_failing_node_loses_no_finding_and_no_slice_and_the_repeat_gives_the_whole_statement(on_evm):
    ledger, node, home = on_evm.ledger, on_evm.ledger.node, on_evm.trial.home
    fund(on_evm)
    paid = ledger.submit(on_evm.sign(9))
    ledger.mine()
    stolen = ledger.pay(on_evm.export(), on_evm.ann, DOLLAR)
    node.pass_blocks(40)
    ledger.finalize()
    node.most_log_blocks, pages, missing, most_pages = 5, [], {paid}, 3

    def logs(parameters):
        if len(pages) == most_pages:
            raise Refusal("internal error")
        result = node.honest("eth_getLogs", parameters)
        pages.append((parameters[0]["fromBlock"], len(parameters[0]["topics"])))
        return result

    def receipt(parameters):
        return missing.clear() if parameters[0] in missing else node.honest("eth_getTransactionReceipt", parameters)

    def findings(options):
        ran = on_evm.run(f"XDG_CACHE_HOME={home}/cache renclave audit reconcile {on_evm.node} --json {options}", 1)
        return [(each["kind"], each.get("transaction_id")) for each in json.loads(ran.stdout)["findings"]]

    node.faults |= {"eth_getLogs": logs, "eth_getTransactionReceipt": receipt}
    assert findings("--evidence resumed") == [("unexplained", stolen), ("not_checked", None)]
    saved, = home.glob("cache/renclave/*")
    saved.write_text(saved.read_text() + '\n["cut off",[1')
    most_pages = None
    assert findings("--evidence resumed") == [("unexplained", stolen)]
    assert len(pages) == len(set(pages)) and not saved.exists()
    findings("--statement whole")
    assert on_evm.statement("resumed/statement") == on_evm.statement("whole")


def test_saved_runs_give_the_trx_balances_of_a_period_that_has_ended(trial, instance, stack):
    business, state = Business(trial, instance, ledger := Tron(stack)), trial.home / "state.json"
    times, balances = [], []
    for _ in range(4):
        business.reconcile("--state state.json")
        seconds = json.loads(state.read_text())["chains"][0]["time_ms"] // 1000
        times.append(f"{datetime.datetime.fromtimestamp(seconds, datetime.UTC):%Y-%m-%dT%H:%M:%SZ}")
        balances.append(ledger.coins(business.hot))
        fund(business)
    before, period = state.read_text(), f"--since {times[1]} --until {times[2]}"
    business.reconcile(period, 3)
    lines = business.reconcile(f"{period} --state state.json")["chains"][0]["balances"]
    line, = (each for each in lines if each["asset"] == "TRX")
    assert [business.units(line[end], "TRX") for end in ("opening", "closing")] == balances[1:3]
    assert state.read_text() == before

    sample = json.loads((ROOT / "Tests/Vectors/files/26/state.json").read_text())
    state.write_text(json.dumps(sample | {"quorum_key": json.loads(before)["quorum_key"]}, indent=1))
    ledger.node.faults["walletsolidity/getblock"] = lambda _: {}
    business.reconcile("--state state.json", 3)
    rewritten, = state.read_text().splitlines()
    assert json.loads(rewritten)["chains"][1]["runs"] == sample["chains"][1]["runs"]
