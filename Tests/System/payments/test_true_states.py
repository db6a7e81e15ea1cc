# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A payment's state is true, behind nodes that finalize late, prune, lag or repeat what they get."""

import pytest
from evm_chain import FINALITY, GWEI
from geth_node import SEND
from geth_pool import Refusal

RECEIPT, COUNT, BLOCK = "eth_getTransactionReceipt", "eth_getTransactionCount", "eth_getBlockByNumber"
DEEP = 31  # blocks, about a minute on Base


def becomes_final(payer, name):
    payer.until(f"{name} is final", lambda: payer.payment(name)["final"])
    return payer.payment(name)


def is_final_at(payer, name, depth):
    """Mine the payment, and check that it takes this many blocks to make it final."""
    payer.node.mine()
    payer.node.pass_blocks(depth - 2)
    payer.is_confirmed(name, depth - 1)
    assert (payer.payment(name)["state"], payer.payment(name)["final"]) == ("mined", False)
    payer.node.pass_blocks()
    assert becomes_final(payer, name)["state"] == "mined"


def undo_deep_blocks(payer, *mined):
    with payer.node.lock:
        for _ in range(DEEP):
            payer.node.undo(returns_to_pool=False)
        payer.node.drop()
        payer.node.mine(*mined)
        payer.node.pass_blocks(DEEP)


def test_a_payment_is_mined_from_its_first_block_and_final_once_the_node_has_finalized_that(payer):
    assert payer.start().order("invoice")["final"] is False
    is_final_at(payer, "invoice", FINALITY + 1)
    assert payer.order("invoice")["final"] is payer.signer.ask("payments")[1]["payments"][0]["final"] is True
    assert payer.cancel("invoice")["reason"] == "cannot_cancel"


@pytest.mark.parametrize("depth", [2, FINALITY + 5])
def test_confirmations_take_the_place_of_the_finalized_block(payer, depth):
    payer.start("--confirmations", str(depth)).pay("invoice")
    is_final_at(payer, "invoice", depth)


def test_on_a_chain_without_finalized_blocks_twelve_blocks_are_final(payer):
    def block(parameters):
        if parameters[0] in ("finalized", "safe"):
            raise Refusal(f"{parameters[0]} block not found")
        return payer.node.honest(BLOCK, parameters)

    payer.node.faults[BLOCK] = block
    payer.start().pay("invoice")
    is_final_at(payer, "invoice", 12)


def test_a_payment_is_sent_again_after_a_deep_reorg_of_blocks_that_were_not_finalized(payer):
    payer.node.chain.finality = 2 * DEEP
    first = payer.start().pay("invoice")
    payer.node.mine()
    payer.node.pass_blocks(DEEP - 1)
    payer.is_confirmed("invoice", DEEP)
    assert payer.payment("invoice")["final"] is False
    undo_deep_blocks(payer)
    assert payer.reaches("invoice", "sent")["confirmations"] == 0
    payer.until("the node has it again", payer.node.pooled)
    assert [each.hash for each in payer.settle()] == [first] and payer.reaches("invoice", "mined")


def test_a_payment_is_not_called_cancelled_while_a_deep_reorg_can_still_pay_it(payer):
    payer.node.chain.finality = 2 * DEEP
    first = payer.start().pay("invoice")
    payer.cancel("invoice")
    payer.pay("next", 2)
    payer.node.mine()
    payer.node.pass_blocks(DEEP - 1)
    payer.is_confirmed("next", DEEP)
    assert payer.payment("invoice")["state"] == "sent"
    undo_deep_blocks(payer, payer.gateway.signed[0])
    assert payer.reaches("invoice", "mined")["transaction_id"] == first


def test_paid_payments_stay_mined_after_the_node_has_pruned_their_receipts(payer):
    payer.start()
    hashes = {name: payer.pay(name) for name in ("monday", "tuesday")}
    payer.node.mine()
    payer.reaches("tuesday", "mined")
    payer.stop()
    payer.node.pass_blocks(20)
    payer.node.pruned_below = 10
    payer.start().pay("today", 2)
    assert payer.paid() == [1, 1, 2] and payer.reaches("today", "mined")
    for name, transaction in hashes.items():
        found = becomes_final(payer, name)
        assert (found["state"], found["transaction_id"]) == ("mined", transaction)
    assert "payment state: sent" not in payer.log()


def test_a_receipt_that_comes_after_stuck_after_still_counts_and_no_one_has_to_confirm(payer):
    first = payer.start("--stuck-after", "0").pay("invoice")
    payer.node.faults[RECEIPT] = lambda _: None
    with payer.node.mining(0.05):
        assert payer.reaches("invoice", "outcome_unknown")["final"] is False
    assert payer.pay("invoice") == first
    payer.node.faults.clear()
    assert payer.reaches("invoice", "mined")["transaction_id"] == first
    payer.pay("next", 2)
    assert payer.paid() == [1, 2] and payer.metric("needs_confirmation") == 0


def test_a_forwarder_that_repeats_a_broadcast_and_gets_nonce_too_low_stops_no_id(payer):
    def send_twice(parameters):
        payer.node.honest(SEND, parameters)
        payer.node.mine()
        return payer.node.honest(SEND, parameters)

    payer.start().node.faults |= {SEND: send_twice, "eth_getTransactionByHash": lambda _: None}
    first = payer.pay("invoice")
    assert payer.reaches("invoice", "mined")["transaction_id"] == first
    payer.pay("next", 2)
    payer.reaches("next", "mined")
    assert payer.paid() == [1, 2] and payer.metric("needs_confirmation") == 0


@pytest.mark.parametrize("wrong_counts", [1, 20], ids=["once", "for a while"])
def test_a_pending_count_that_was_too_high_stops_no_id_and_leaves_no_gap(payer, wrong_counts):
    def count(parameters):
        is_wrong = parameters[1] == "pending" and next(wrong, False)
        return "0x5" if is_wrong else payer.node.honest(COUNT, parameters)

    wrong = iter([True] * wrong_counts)
    payer.start().pay("first", 1)
    payer.node.faults[COUNT] = count
    payer.until("it is sent", lambda: "result" in payer.ask("second", 2))
    assert payer.paid() == [1, 2] and payer.metric("needs_confirmation") == 0


def test_a_payment_behind_an_old_cheap_transaction_names_that_nonce(payer):
    payer.start("--stuck-after", "0").node.chain.base_fee = 10 * GWEI
    payer.node.pool.add(payer.foreign(7))
    payer.node.mine()
    payer.pay("invoice")
    payer.until("it names the nonce", lambda: "behind nonce 0" in payer.payment("invoice").get("explanation", ""))
    payer.pay(value=0, to=payer.address, nonce="0x0", maxFeePerGas=hex(30 * GWEI), maxPriorityFeePerGas=hex(3 * GWEI))
    assert payer.paid() == [0, 1] and payer.reaches("invoice", "mined")
