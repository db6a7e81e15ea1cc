# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A node that lacks transactions of the journal, and what `renclave payments confirm` does about it."""

import json

import pytest
from evm_chain import FINALITY
from geth_node import GethNode, HTTPFailure
from payer import FUNDS, raising


def begin_again(payer, node):
    """The payer uses this node, whose chain is empty and has the same first block."""
    genesis = payer.node.chain.blocks[0].hash
    with node.lock:
        node.reset()
        node.chain.head.hash = genesis
        node.set_balance(payer.address, FUNDS)
    payer.node = node


def change_node(payer, stack, *mined):
    payer.stop()
    begin_again(payer, stack.enter_context(GethNode().running()))
    payer.node.mine(*mined)
    payer.start()
    payer.until("the watch has met the node", lambda: payer.node.offered or "refusing payments" in payer.log())


def confirm(payer, flag):
    confirmed, = json.loads(payer.tool(f"confirm --yes --json {flag}").stdout)["confirmed"]
    assert confirmed["address"] == payer.address and payer.metric("needs_confirmation") == 0


def pay_finally(payer):
    first = payer.start().pay("final", 1)
    payer.settle()
    payer.is_confirmed("final", FINALITY + 1)
    return first


@pytest.mark.parametrize("has_sent", [False, True], ids=["a new address", "has sent before"])
def test_a_rehearsal_on_a_fork_is_not_sent_to_the_real_chain(payer, stack, has_sent):
    payer.start()
    earlier = [payer.foreign(7)] if has_sent else []
    payer.node.mine(*earlier)
    rehearsed = payer.pay(value=5)
    change_node(payer, stack, *earlier)
    assert not payer.node.offered
    assert [payer.refusal(name, 2)["reason"] for name in ("real", None)] == ["needs_confirmation"] * 2
    confirm(payer, "--reset")
    assert payer.payment(rehearsed)["state"] == "outcome_unknown"
    real = payer.pay("real", 2)
    assert payer.settle()[:-1] == earlier and {each.hash for each in payer.node.offered} == {real}


def test_a_payment_that_still_waits_from_a_rehearsal_is_not_paid_on_the_real_chain(payer, stack):
    payer.start().pay(value=5)
    payer.node.faults["eth_estimateGas"] = raising(HTTPFailure(502))
    assert payer.order("queued")["goes_on"]
    change_node(payer, stack)
    confirm(payer, "--reset")
    assert payer.payment("queued")["state"] == "rejected"
    payer.pay("real", 2)
    assert payer.paid() == [2]


def test_another_provider_gets_the_open_payments_only_after_confirm_resend(payer, stack):
    first = payer.start().pay("mined", 1)
    payer.node.mine()
    payer.reaches("mined", "mined")
    second = payer.pay("open", 2)
    change_node(payer, stack)
    assert "The node is missing transactions" in payer.tool("confirm --yes", 1).stderr
    assert not payer.node.offered
    confirm(payer, "--resend")
    third = payer.pay("new", 3)
    payer.until("the node has them all", lambda: len(payer.node.pooled()) == 3)
    assert [each.hash for each in payer.settle()] == [first, second, third]


def test_confirm_does_not_take_a_node_that_lags_for_a_reset(payer):
    first, second = pay_finally(payer), payer.pay("open", 2)
    payer.node.lag = lambda: FINALITY + 1
    for fields in {}, {"lacking": "resend"}:
        assert payer.signer.ask("payments/confirm", fields)[1]["reason"] == "needs_confirmation"
    assert payer.payment("open")["state"] == "sent"
    payer.node.lag = lambda: 0
    assert payer.tool("confirm --yes --reset").stdout == "There is nothing to confirm.\n"
    third = payer.pay("new", 1)
    assert [each.hash for each in payer.settle()] == [first, second, third]


def test_after_a_reset_with_the_same_first_block_payments_without_an_id_wait_for_confirm_reset(payer):
    pay_finally(payer)
    payer.node.pass_blocks(12)
    payer.is_confirmed("final", FINALITY + 13)
    begin_again(payer, payer.node)
    assert payer.refusal(value=3)["reason"] == "needs_confirmation" and payer.metric("needs_confirmation") == 1
    confirm(payer, "--reset")
    payer.pay(value=3)
    assert payer.paid() == [3]


def test_a_plain_confirm_that_does_not_suffice_names_the_flags_that_do(payer, stack):
    payer.start().pay("open")
    change_node(payer, stack)
    hint = payer.tool("confirm --yes", 1).stderr
    assert "--resend" in hint and "--reset" in hint


def test_a_rate_limit_on_the_first_block_does_not_switch_off_the_check_for_another_chain(payer):
    def limit(parameters):
        if parameters[0] in ("0x0", "earliest"):
            raise HTTPFailure(429)
        return payer.node.honest("eth_getBlockByNumber", parameters)

    payer.node.pass_blocks()
    payer.node.faults["eth_getBlockByNumber"] = limit
    payer.start().ask("rehearsed")
    payer.node.faults.clear()
    payer.pay("rehearsed")
    payer.node.mine()
    payer.reaches("rehearsed", "mined")
    with payer.node.lock:
        payer.node.reset()
        payer.node.set_balance(payer.address, FUNDS)
    assert payer.refusal("real", 2)["reason"] == "needs_confirmation" and not payer.paid()
