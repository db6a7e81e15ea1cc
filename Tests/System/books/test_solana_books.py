# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Hourly runs on a Solana node that lags, prunes and has holes. SolanaHistoryTests.swift has the single cases."""

import pytest
from bookkeeping import Business, found, fund
from evm import DOLLAR
from ledgers import Solana

THIEF, HOURLY = b"\6" * 32, "--state state.json"


@pytest.fixture
def on_solana(trial, instance, stack):
    business = Business(trial, instance, Solana(stack))
    fund(business)
    business.reconcile(HOURLY)
    return business


def test_pruned_blocks_are_given_up_once_and_thefts_in_them_and_after_them_are_reported(on_solana):
    ledger, secret = on_solana.ledger, on_solana.export()
    thief = ledger.address_of(THIEF)

    def restart():
        ledger.mine()
        ledger.node.restart_with_fresh_ledger()

    ledger.pay(secret, thief, ledger.unit // 4, is_token=False)
    restart()
    ledger.deposit(on_solana.hot, coins=1)
    finding, = found(on_solana.reconcile(f"{HOURLY} --acknowledge", 1))
    assert "lost 0.250005 SOL" in finding

    ledger.submit(on_solana.sign(9))
    ledger.mine()
    restart()
    finding, = found(on_solana.reconcile(HOURLY, 3), "not_checked")
    assert "no longer has all history" in finding
    on_solana.reconcile(HOURLY)
    stolen = ledger.pay(secret, thief, DOLLAR)
    assert found(on_solana.reconcile(HOURLY, 1)) == [stolen]


def test_lag_leaves_every_run_clean_and_a_hole_is_given_up_once(on_solana):
    ledger, node = on_solana.ledger, on_solana.ledger.node
    node.is_superbank = True
    node.lag_sometimes()
    for dollars in 1, 2, 3:
        ledger.finalize()
        ledger.submit(on_solana.sign(dollars))
        ledger.mine()
        on_solana.run(f"renclave audit reconcile {on_solana.node} {HOURLY}")
    on_solana.reconcile(HOURLY)

    # Only the blocks' heights show a hole in which no balance has changed.
    for deposit in 0, 50:
        first = ledger.chain.head.slot + 1
        ledger.deposit(on_solana.hot, dollars=deposit)
        ledger.mine()
        node.hole = range(first, ledger.chain.head.slot + 1)
        finding, = found(on_solana.reconcile(HOURLY, 3), "not_checked")
        assert "no longer has all history" in finding
    on_solana.reconcile(HOURLY)
