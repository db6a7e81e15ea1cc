# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Watching through nodes with limits. EventSourceTests.swift and SolanaSourceTests.swift have the single cases."""

from bookkeeping import PAYOUTS
from ledgers import Solana, Tron


def amounts(watch):
    return sorted(each["quantity"] for each in watch.received())


def test_a_rollups_node_without_the_final_state_shows_only_what_is_final(watch):
    watch.node.kept_states, watch.node.most_log_blocks, watch.node.most_topics = 0, 2, 200
    watch.start().address(1)
    watch.round()
    watch.pay(1, 10)
    watch.ledger.finalize()
    watch.pay(1, 20)
    watch.time.run("deposits", 60)
    assert amounts(watch) == ["10"]
    watch.round()
    assert amounts(watch) == ["10", "20"]


def test_tron_needs_its_json_rpc_and_finds_a_deposit_minutes_later_if_that_silently_ended_early(watch_on):
    watch = watch_on(Tron)
    watch.node.has_jsonrpc = False
    options = f"{watch.business.node} {PAYOUTS} --listen 127.0.0.1:0 --state {watch.state} --deposits-since 2000-01-01"
    refusal = watch.business.run(f"renclave signer hot {options}", 1).stderr
    assert "does not serve jsonrpc" in refusal and "its own port" in refusal

    watch.node.has_jsonrpc = True
    watch.start().receive(1, 10)
    before = watch.ledger.requests()
    watch.round()
    assert watch.ledger.requests() - before == 3
    watch.pay(1, 20)
    watch.node.log_lag = lambda: 25
    watch.round()
    assert amounts(watch) == ["10"]
    watch.node.log_lag = lambda: 0
    for _ in range(120):
        watch.ledger.mine()
    watch.round()
    assert amounts(watch) == ["10", "20"]


def test_solana_is_read_through_a_node_that_allows_five_accounts_and_repeats_a_signature(watch_on):
    watch = watch_on(Solana)
    watch.node.most_accounts = 5
    watch.start().receive(7, 10)
    watch.ledger.repeat(watch.pay(7, 20))
    watch.round()
    assert amounts(watch) == ["10", "20"]
