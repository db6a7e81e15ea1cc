# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A payment's state is true, behind nodes that finalize late, prune, lag or repeat what they get."""

import pytest
from evm_chain import FINALITY, GWEI
from geth_pool import Refusal

BLOCK = "eth_getBlockByNumber"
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


@pytest.mark.real_timers
def test_a_payment_is_mined_from_its_first_block_and_final_once_the_node_has_finalized_that(payer):
    assert payer.start().order("invoice")["final"] is False
    is_final_at(payer, "invoice", FINALITY + 1)
    assert payer.order("invoice")["final"] is payer.signer.ask("payments")[1]["payments"][0]["final"] is True
    assert payer.cancel("invoice")["reason"] == "cannot_cancel"


def test_confirmations_take_the_place_of_the_finalized_block(payer):
    payer.start("--confirmations", "2").pay("invoice")
    is_final_at(payer, "invoice", 2)


def test_on_a_chain_without_finalized_blocks_twelve_blocks_are_final(payer):
    def block(parameters):
        if parameters[0] in ("finalized", "safe"):
            raise Refusal(f"{parameters[0]} block not found")
        return payer.node.honest(BLOCK, parameters)

    payer.node.faults[BLOCK] = block
    payer.start().pay("invoice")
    is_final_at(payer, "invoice", 12)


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


def test_a_payment_behind_an_old_cheap_transaction_names_that_nonce(payer):
    payer.start("--stuck-after", "0").node.chain.base_fee = 10 * GWEI
    payer.node.pool.add(payer.foreign(7))
    payer.node.mine()
    payer.pay("invoice")
    payer.until("it names the nonce", lambda: "behind nonce 0" in payer.payment("invoice").get("explanation", ""))
    payer.pay(value=0, to=payer.address, nonce="0x0", maxFeePerGas=hex(30 * GWEI), maxPriorityFeePerGas=hex(3 * GWEI))
    assert payer.paid() == [0, 1] and payer.reaches("invoice", "mined")
