# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A day's work through a provider that limits calls, without any setting for it."""

import json
import shutil

from bookkeeping import PAYOUTS, fund
from evm import DOLLAR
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
