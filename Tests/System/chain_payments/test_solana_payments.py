# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What is Solana's own: token programs, accounts that aren't wallets, the reference, and nodes with gaps."""

import base64
import struct

import pytest
from chain_payer import PYUSD, VAULT
from evm import DOLLAR
from payer import raising
from solana_chain import TOKEN_2022, TOWER_FINALITY, USDC, key, token_amount
from solana_node import DEVNET
from solana_rpc import BEHIND, NOT_AVAILABLE, NOT_IN_ARCHIVE, NOT_INDEXED, RPCError
from solders.account import Account
from solders.transaction import Transaction


@pytest.fixture
def solana(payer):
    payer.start().solana.fund()
    return payer.solana


def test_token_2022_is_paid_into_a_new_account(payer, solana):
    payer.order("invoice", "25 PYUSD")
    solana.mine()
    assert payer.reaches("invoice", "mined") and solana.node.chain.token_balance(solana.ann, PYUSD) == 25 * DOLLAR


def test_a_token_that_scales_its_amounts_is_neither_paid_nor_swept(payer, solana):
    chain, office = solana.node.chain, payer.office
    office.load({"name": "sweep", "callers": ["payouts"], "seed_types": ["deposit"], "to_wallets": ["hot"],
                 "chain": "solana", "max_amount": "1000 PYUSD", "max_fee": "0.005 SOL"},
                wallets=[{"name": "hot"} | payer.wallet])
    deposit = office.members.caller(office.instance, seed_type="deposit", seed_data="1")
    chain.give_tokens(deposit.call("/derive-address", chain="solana")["address"], 100 * DOLLAR, PYUSD)
    chain.create_mint(PYUSD, program=TOKEN_2022, multiplier=1.08)
    assert "scales its amounts" in payer.run("send 100 PYUSD --to Ann --id invoice --dry-run", 1).stderr
    assert payer.order("invoice", "100 PYUSD")["reason"] == "out_of_range"
    swept = payer.run("sweep PYUSD --data 1 --to hot --gas-from hot", 1)
    assert "scales its amounts" in swept.stdout + swept.stderr and not payer.gateway.signed


def test_a_token_account_or_a_mint_is_no_recipient_unless_the_rules_name_the_account(payer, solana, subtests):
    chain = solana.node.chain
    account = chain.give_tokens(solana.stranger, 0)
    for to, words in (account, "token account"), (USDC, "contract"), (chain.create_mint(solana.stranger), "mint"):
        for amount in "1 USDC", "1 SOL":
            with subtests.test(f"{words}, {amount}"):
                refusal = payer.order("invoice", amount, str(to))
                assert (refusal["reason"], refusal["field"]) == ("out_of_range", "to") and words in refusal["error"]
    assert not payer.gateway.signed
    chain.set_account(VAULT, chain.account(account))
    assert "a token other than" in payer.order("invoice", "1 PYUSD", "Vault")["error"]
    payer.order("invoice", "1 USDC", "Vault")
    solana.mine()
    assert token_amount(chain.account(VAULT)) == DOLLAR


def test_a_wallet_with_a_token_delegate_pays_only_after_a_confirmation_that_names_it(payer, solana):
    chain = solana.node.chain
    address = chain.token_account(solana.address, PYUSD)
    account = chain.account(address)
    data = bytearray(account.data)
    data[72:108], data[121:129] = struct.pack("<I32s", 1, bytes(key(solana.stranger))), struct.pack("<Q", DOLLAR)
    chain.set_account(address, Account(account.lamports, bytes(data), account.owner))
    assert payer.order("invoice", "1 SOL")["reason"] == "needs_confirmation" and not payer.gateway.signed
    assert f"{solana.stranger} is a delegate of its PYUSD account" in payer.tool("confirm --yes --accept-shared").stderr
    assert payer.order("invoice", "1 SOL")["state"] == "sent"


def test_too_little_sol_for_the_rent_or_too_few_tokens_are_refused_before_signing(payer):
    payer.start().solana.fund(coins=0.002, dollars=10)
    refusals = [payer.order("invoice", amount) for amount in ("1 USDC", "11 USDC", "0.0019 SOL")]
    assert [each["reason"] for each in refusals] == ["insufficient_funds"] * 3 and not payer.gateway.signed
    assert "has 0.002 SOL" in refusals[0]["error"] and "has 10 of the token" in refusals[1]["error"]


def test_what_the_simulation_fails_is_refused_before_signing(payer, solana):
    solana.node.chain.give_tokens(solana.ann, 0)
    solana.node.chain.freeze(solana.ann)
    assert "would fail" in payer.order("frozen", "1 USDC")["error"] and not payer.gateway.signed


def test_a_transfer_that_fails_in_its_block_is_failed_only_once_that_is_final(payer, solana):
    solana.node.chain.finality = TOWER_FINALITY
    solana.node.chain.give_tokens(solana.ann, 0)
    payer.order("invoice", "1 USDC")
    solana.node.chain.freeze(solana.ann)
    solana.mine()
    before = solana.node.count("getSignatureStatuses")
    payer.until("it was looked up", lambda: solana.node.count("getSignatureStatuses") > before + 1)
    assert payer.payment("invoice")["state"] == "sent"
    solana.finalize()
    assert payer.is_final("invoice")["state"] == "failed"


def test_a_new_transaction_keeps_the_reference_and_offers_a_higher_fee_within_the_rules(payer, solana):
    solana.node.drops, solana.node.priority_fee = True, 10**12
    payer.order("invoice", "1 USDC")
    solana.expire()
    payer.has_signed(2)
    first, second = (Transaction.from_bytes(base64.b64decode(each["signed_transaction"])).message
                     for each in payer.gateway.signed)
    assert first.account_keys == second.account_keys and b"invoice" not in bytes(first)
    assert [int.from_bytes(each.instructions[1].data[1:], "little") for each in (first, second)] == [10**6, 4 * 10**6]


@pytest.mark.parametrize("fault", ["gap", "no history", "late index"])
def test_a_paid_transaction_that_the_node_does_not_show_is_not_built_again(payer, solana, fault):
    payer.order("invoice", "1 USDC")
    payer.kill()
    solana.mine()
    node, slot = solana.node, solana.node.chain.head.slot
    solana.expire()
    node.status_cache_blocks = 0
    node.gap = range(slot, slot + 1) if fault == "gap" else range(0)
    node.has_history, node.index_lag = fault != "no history", 220 * (fault == "late index")
    payer.start().reaches("invoice", "stuck")
    node.gap, node.has_history, node.index_lag = range(0), True, 0
    assert payer.is_final("invoice")["state"] == "mined" and len(payer.gateway.signed) == 1


def test_payments_in_a_short_hole_of_a_providers_history_wait_for_its_blocks_and_are_paid_once(payer, solana):
    node, names = solana.node, ("first", "second", "third")
    node.holds = True
    for name in names:
        payer.order(name, "1 USDC")
    payer.until("the node has them", lambda: len({*node.held}) == 3)
    with node.chain.lock:
        last = node.chain.head.slot
        node.hole = range(last + 1, last + 21)
        node.release()
        solana.expire()
    shown = [payer.until(name, lambda name=name: len(payer.gateway.signed) > 3 or (
        (found := payer.payment(name))["state"] == "stuck" and found["explanation"])) for name in names]
    node.hole = range(0)
    with payer.mining(solana.mine_quickly):
        assert [payer.is_final(name)["state"] for name in names] == ["mined"] * 3
    assert solana.dollars(solana.ann) == 3 * DOLLAR
    assert all(f"the one after slot {last} is missing" in each for each in shown)


def test_empty_blocks_prove_that_a_dropped_payment_of_a_lost_journal_was_not_mined(payer, solana):
    solana.node.drops = True
    payer.order("invoice", "1 USDC")
    payer.lose_disk()
    solana.node.drops = False
    payer.start().order("invoice", "1 USDC")
    with payer.mining(solana.mine_quickly):
        assert payer.reaches("invoice", "mined", "stuck")["state"] == "mined"
    assert solana.dollars(solana.ann) == DOLLAR


def test_many_skipped_slots_are_no_hole_although_superbank_lists_no_block_for_them(payer, solana):
    solana.node.drops = solana.node.is_superbank = True
    payer.order("invoice", "1 USDC")
    solana.node.chain.pass_time(10)
    solana.expire()
    payer.has_signed(2)


def test_a_node_that_refuses_blocks_leaves_one_payment_stuck_and_holds_up_no_other(payer, solana):
    solana.node.drops, solana.node.faults["getBlock"] = True, raising(RPCError("Not in your plan", -32601))
    payer.order("expired", "1 USDC")
    solana.expire()
    assert "Not in your plan" in payer.reaches("expired", "stuck")["explanation"]
    payer.order("dropped", "2 USDC")
    solana.node.drops = False
    payer.until("it is sent again", lambda: solana.mine() or solana.mined())
    assert payer.reaches("dropped", "mined") and solana.dollars(solana.ann) == 2 * DOLLAR


def test_a_recovery_does_not_take_a_gap_in_the_ledger_for_an_unpaid_id(payer, solana):
    payer.order("invoice", "1 USDC")
    solana.mine()
    solana.node.gap, solana.node.status_cache_blocks = [solana.node.chain.head.slot], 0
    payer.lose_disk()
    solana.expire()
    payer.start()
    with payer.mining(solana.mine_quickly):
        payer.reaches("invoice", "stuck")
    assert payer.order("invoice", "1 USDC")["state"] == "stuck"
    solana.node.gap = range(0)
    assert payer.is_final("invoice")["state"] == "mined" and len(payer.gateway.signed) == 1


def test_a_backend_that_is_a_moment_behind_delays_no_payment(payer, solana):
    def behind_twice(method, code):
        left = [code, code]

        def respond(parameters):
            if left:
                raise RPCError("Not yet", left.pop())
            return node.honest(method, parameters)
        node.faults[method] = respond

    node = solana.node
    for code in NOT_AVAILABLE, NOT_INDEXED, BEHIND, NOT_IN_ARCHIVE:
        behind_twice("getBlockTime", code)
        assert payer.order(f"after {code}", "1 SOL")["state"] == "sent"


def test_no_backend_that_lacks_the_last_payment_judges_the_next(payer, solana):
    def lagging_once(parameters):
        del node.faults["simulateTransaction"]
        node.lag = lambda: 1
        try:
            return node.honest("simulateTransaction", parameters)
        finally:
            node.catch_up()

    node = solana.node
    payer.order("first", "1 SOL")
    solana.mine()
    payer.is_final("first")
    node.faults["simulateTransaction"] = lagging_once
    # Ann's account exists only since the first payment, and a new one can't have so little.
    assert payer.order("second", "0.00001 SOL").get("state") == "sent" and not node.faults


def test_a_node_on_another_cluster_stops_the_start_or_gets_no_payment(payer, solana):
    payer.kill()
    solana.node.genesis = DEVNET
    ran = payer.office.trial.run(payer.gateway.url, "renclave signer --type hot --data 1 --caller payouts.pem "
                                 f"--listen 127.0.0.1:0 --state none --node solana={solana.node.url}", 1)
    assert "is on solana-devnet, but the command line specifies solana" in ran.stderr
    solana.node.http_status = 502
    payer.start()
    solana.node.http_status = None
    assert payer.order("invoice", "1 SOL")["reason"] == "bad_chain_id" and not payer.gateway.signed
