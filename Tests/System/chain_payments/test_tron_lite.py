# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Payments and `doctor` on a java-tron that starts from a snapshot, lags, or limits its rate."""

import json

import pytest
from chain_payer import TRX
from evm import DOLLAR
from tron_api import BROADCAST
from tron_chain import DAY, SLOT


@pytest.fixture
def tron(payer):
    payer.tron.fund()
    return payer.tron


def examine(payer, code=0):
    command = f"renclave doctor --json --node tron={payer.tron.node.url}"
    report, = json.loads(payer.office.trial.run(payer.gateway.url, command, code).stdout)["nodes"]
    return {each["name"]: each for each in report["checks"]}


def refuse_once(node, *paths):
    """Returns the paths whose refusal is still to come."""
    def is_over_limit():
        path, _ = node.calls[-1]
        is_first = path in left
        left.discard(path)
        return is_first

    left, node.is_over_limit = set(paths), is_over_limit
    return left


def test_doctor_tells_a_young_snapshot_from_a_history_that_is_switched_off(payer):
    node = payer.tron.node
    node.chain.traffic_per_block = 1
    node.pass_blocks(DAY // SLOT)
    node.restart_from_snapshot(blocks=DAY // SLOT + 100)
    node.pass_blocks(30)
    checks = examine(payer)
    assert (checks["history"]["result"], checks["reads"]["result"]) == ("warning", "ok")
    assert "less than a day" in checks["history"]["finding"]
    node.has_history = False
    assert "transHistory" in examine(payer, 1)["history"]["cure"]


def test_doctor_accepts_a_backend_that_lags_or_limits_but_not_one_that_omits_the_logs_of_solid_blocks(payer):
    node = payer.tron.node
    node.chain.traffic_per_block = 1
    node.restart_from_snapshot()
    node.pass_blocks(30)
    node.lag = lambda: 2 * ("id_or_num" in node.calls[-1][1])
    left = refuse_once(node, "jsonrpc")
    checks = examine(payer)
    assert (checks["history"]["result"], checks["reads"]["result"]) == ("warning", "ok")
    assert checks["deposits"]["result"] == "ok" and not left
    node.log_lag = lambda: 20
    events = examine(payer)["deposits"]
    assert events["result"] == "warning" and "/jsonrpc. The node hasn't reached" in events["finding"]


def test_a_snapshot_without_the_receipts_pays_nothing_twice_and_new_payments_continue(payer, tron):
    payer.start().order("coins", "1 TRX")
    payer.order("token", "1 USDT")
    payer.kill()
    tron.mine()
    tron.node.restart_from_snapshot(blocks=100)
    tron.expire()
    assert payer.start().is_final("coins")["state"] == "mined"
    assert "no receipt" in payer.reaches("token", "stuck")["explanation"]
    assert payer.order("later", "2 USDT")["state"] == "sent"
    tron.finalize()
    assert payer.is_final("later")["state"] == "mined" and len(payer.gateway.signed) == 3
    assert (tron.coins(tron.ann), tron.dollars(tron.ann)) == (TRX, 3 * DOLLAR)


def test_the_refusals_of_java_trons_rate_limit_only_delay_a_payment(payer, tron):
    payer.start()
    left = refuse_once(tron.node, "wallet/triggerconstantcontract", BROADCAST, "walletsolidity/gettransactioninfobyid")
    with payer.time.passing():
        payer.order("invoice", "25 USDT")
    payer.until("it is in the pool", tron.node.pooled)
    tron.finalize()
    assert payer.is_final("invoice")["state"] == "mined" and not left
    assert tron.dollars(tron.ann) == 25 * DOLLAR and len(payer.gateway.signed) == 1
