# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What is Tron's own: energy, replies that prove nothing, and nodes without receipts. tronpy verifies all bytes."""

import pytest
from chain_payer import TRX
from evm import DOLLAR
from tron_account import USDT
from tron_chain import GENESIS, Token
from tron_node import API_KEY_HEADER, TronNode
from tronpy.keys import to_hex_address


@pytest.fixture
def tron(payer):
    payer.start().tron.fund()
    return payer.tron


def test_usdt_is_mined_although_its_transfer_returns_false_but_a_token_that_moves_nothing_is_not(payer, tron):
    payer.order("paid", "25 USDT")
    tron.mine()
    payer.reaches("paid", "mined")
    tron.node.add_contract(USDT, Token(returns=True, moves=False))
    payer.order("empty", "25 USDT")
    tron.finalize()
    assert "didn't report a transfer" in payer.reaches("empty", "outcome_unknown", "mined")["explanation"]


def test_the_fee_limit_covers_a_recipient_whose_balance_drops_to_zero_before_the_block(payer, tron):
    tron.node.fund_tokens(tron.ann, DOLLAR)
    payer.order("invoice", "25 USDT")
    tron.node.fund_tokens(tron.ann, -DOLLAR)
    tron.mine()
    assert payer.reaches("invoice", "mined") and tron.dollars(tron.ann) == 25 * DOLLAR


def test_too_little_energy_is_refused_before_signing_and_rented_energy_needs_no_trx(payer):
    tron = payer.start().tron
    tron.fund(coins=1)
    refusal = payer.order("invoice", "25 USDT")
    assert refusal["reason"] == "insufficient_funds" and "has 1 TRX" in refusal["error"] and not payer.gateway.signed
    assert payer.order("coins", "0.5 TRX")["reason"] == "insufficient_funds"  # a new account costs 1.1 TRX
    tron.node.fund(tron.address, -TRX, energy=131_000)
    payer.order("invoice", "25 USDT")
    tron.mine()
    payer.reaches("invoice", "mined")


def test_a_transfer_that_runs_out_of_energy_has_failed(payer, tron):
    payer.order("invoice", "25 USDT")
    tron.node.fund(tron.address, -9999 * TRX)
    tron.finalize()
    assert payer.is_final("invoice")["state"] == "failed" and tron.dollars(tron.ann) == 0


def test_a_contract_or_the_sender_itself_is_no_recipient(payer, tron):
    tron.node.add_contract(tron.stranger, Token(returns=True, moves=True))
    for to in USDT, tron.stranger, tron.address:
        refusal = payer.order("invoice", "1 USDT", to)
        assert (refusal["reason"], refusal["field"]) == ("out_of_range", "to")
    assert not payer.gateway.signed


def test_a_dry_run_refuses_the_row_to_a_contract_that_the_payment_refuses(payer, tron):
    tron.node.add_contract(tron.stranger, Token(returns=True, moves=True))
    payer.office.trial.write("list.csv", f"id,to,amount\na,Ann,1 USDT\nb,{tron.stranger},2 USDT\nc,Ann,3 USDT\n")
    shown = payer.run("send --file list.csv --dry-run", 1).stdout
    assert shown.count("node_refused") == 1 and "row 3: " in shown and "is a contract" in shown
    with payer.mining(tron.mine_quickly):
        assert "2 of 3 mined" in payer.run("send --file list.csv --yes", 1).stdout


def test_an_account_with_a_second_key_pays_only_after_a_confirmation_that_names_it(payer, tron):
    assert "nothing to confirm" in payer.tool("confirm --yes").stdout  # and it accepts no later key
    tron.node.chain.second_keys[to_hex_address(tron.address)] = to_hex_address(tron.stranger)
    refused = payer.run("send 5 USDT --to Ann --id invoice --yes", 1).stderr
    assert tron.stranger in refused and "anyway, run: renclave payments confirm" in refused
    refused = payer.tool("confirm --yes", 1).stderr
    assert tron.stranger in refused and "--accept-shared" in refused
    assert payer.order("invoice", "5 USDT")["reason"] == "needs_confirmation" and not payer.gateway.signed
    confirmed = payer.tool("confirm --yes --accept-shared")
    assert tron.stranger in confirmed.stderr and f"Confirmed for {tron.address}" in confirmed.stdout
    payer.kill()
    assert payer.start().order("invoice", "5 USDT")["state"] == "sent"


def test_an_error_after_pooling_and_a_duplicate_from_a_cache_decide_nothing(payer, tron):
    tron.node.reaches_peers = False
    assert "NOT_ENOUGH_EFFECTIVE_CONNECTION" in payer.order("pooled", "1 USDT")["explanation"]
    tron.mine()
    payer.reaches("pooled", "mined")
    tron.node.reaches_peers, tron.node.id_cache = True, set()
    first = payer.order("cached", "2 USDT")["transaction_id"]
    tron.node.drop()
    payer.until("it is sent again", lambda: [each.id for each in tron.node.offered].count(first) > 1)
    tron.expire()
    payer.until("it is mined", lambda: tron.node.pooled() and tron.node.mine())
    assert payer.reaches("cached", "mined")["transaction_id"] != first and tron.dollars(tron.ann) == 3 * DOLLAR


@pytest.mark.parametrize("is_lite", [False, True], ids=["history switched off", "a node that became lite"])
def test_without_receipts_the_blocks_show_what_is_mined_and_nothing_is_paid_again(payer, tron, is_lite):
    payer.order("coins", "1 TRX")
    payer.order("token", "1 USDT")
    tron.node.has_history, tron.node.pruned_below = is_lite, 2 * is_lite
    tron.mine()
    tron.expire()
    assert payer.is_final("coins")["state"] == "mined"
    assert "no receipt" in payer.reaches("token", "stuck")["explanation"]
    tron.node.has_history, tron.node.pruned_below = True, 0
    assert payer.is_final("token")["state"] == "mined" and len(payer.gateway.signed) == 2


def test_a_hosted_node_gets_its_key_in_a_header_and_a_test_network_is_refused(payer, stack):
    trial, tron = payer.office.trial, payer.tron
    tron.fund()
    tron.node.api_key = "secret"
    send = (f"renclave send 1 TRX --to Ann --id invoice --yes --type hot --data '{payer.wallet['seed_data']}' "
            f"--caller payouts.pem --state {payer.state} --node tron=")
    assert "denied access" in trial.run(payer.gateway.url, send + tron.node.url, 1).stderr
    nile = stack.enter_context(TronNode(GENESIS["tron-nile"]).running())
    assert "is on tron-nile" in trial.run(payer.gateway.url, send + nile.url, 1).stderr
    with payer.mining(tron.mine_quickly):
        trial.run(payer.gateway.url, f"RENCLAVE_NODE_HEADER='{API_KEY_HEADER}: secret' {send}{tron.node.url}")
    assert tron.coins(tron.ann) == TRX
