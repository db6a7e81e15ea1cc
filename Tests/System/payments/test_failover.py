# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A repeated `--node`: one node can delay a payment, but not stop it or have it paid twice."""

import pytest
from evm_chain import FINALITY
from geth_node import METHODS, SEND, GethNode
from geth_pool import Refusal
from http_double import Hangup
from instances import Failure
from payer import raising

DEAD = dict.fromkeys(METHODS, raising(Hangup()))


@pytest.fixture
def second(payer, stack):
    """A healthy node of the payer's chain."""
    return stack.enter_context(payer.node.peer().running())


def test_the_second_node_gets_no_payment_while_the_first_is_healthy(payer, second):
    payer.start("--node", second.url).pay("invoice")
    assert payer.paid() == [1] and payer.reaches("invoice", "mined") and not second.offered


def test_a_signer_whose_first_node_is_dead_starts_pays_and_reads_through_the_second(payer, second):
    payer.node.faults |= DEAD
    first = payer.start("--node", second.url).pay("invoice")
    assert payer.paid() == [1] and payer.reaches("invoice", "mined")
    assert payer.signer.result("eth_getTransactionReceipt", first)["status"] == "0x1"


def test_a_node_whose_key_is_revoked_gives_way_although_it_responds_in_json_rpc(payer, second):
    payer.start("--node", second.url)
    payer.node.answer = lambda *_: (401, b'{"jsonrpc":"2.0","id":1,"error":{"code":-32600,"message":"Bad key"}}')
    payer.pay("invoice")
    assert payer.paid() == [1]


def test_the_first_node_is_used_again_when_the_second_dies(payer, second):
    payer.node.faults |= DEAD
    payer.start("--node", second.url).pay("first", 1)
    payer.node.faults.clear()
    second.faults |= DEAD
    payer.pay("second", 2)
    assert payer.paid() == [1, 2] and payer.reaches("first", "mined") and payer.reaches("second", "mined")


@pytest.mark.parametrize("name", [None, "invoice"])
def test_a_payment_that_a_dying_node_has_taken_is_not_called_refused_on_the_word_of_the_second(payer, second, name):
    def take_and_die(parameters):
        payer.node.honest(SEND, parameters)
        payer.node.faults |= DEAD
        raise Hangup

    payer.start("--node", second.url).node.faults[SEND] = take_and_die
    second.hides_pool, second.faults[SEND] = True, raising(Refusal("transaction underpriced"))
    answer = payer.ask(name)
    taken, = payer.node.pooled()
    assert (answer.get("result") or answer["error"]["data"]["transaction_id"]) == taken.hash
    second.faults.clear()
    payer.pay("next", 2)
    assert payer.paid() == [1, 2] and payer.reaches(taken.hash, "mined")


def test_a_node_that_lags_behind_final_payments_gives_way_and_no_one_has_to_confirm(payer, second):
    first = payer.start("--node", second.url).pay("first", 1)
    payer.settle()
    payer.until("it is final", lambda: payer.payment("first")["final"])
    payer.node.lag = lambda: 1000
    payer.pay("second", 2)
    assert payer.pay("first", 1) == first and payer.paid() == [1, 2]
    assert payer.reaches("second", "mined") and payer.metric("needs_confirmation") == 0


def test_the_second_node_supplies_a_receipt_that_the_first_has_pruned(payer, second):
    payer.node.pruned_below = FINALITY
    payer.start("--node", second.url).pay("invoice")
    assert payer.paid() == [1] and payer.reaches("invoice", "mined")


@pytest.mark.parametrize("differs_in", ["chain id", "first block"])
def test_a_signer_with_nodes_on_two_chains_does_not_start(payer, second, differs_in):
    if differs_in == "chain id":
        second.faults["eth_chainId"] = lambda _: "0x1"
    else:
        second.reset()
    with pytest.raises(Failure, match="did not start"):
        payer.start("--node", second.url)
    assert f"{second.url} is on a different chain" in payer.log()


def test_a_node_that_was_down_at_the_start_and_is_on_another_chain_gets_no_payment(payer, stack):
    other = stack.enter_context(GethNode().running())
    other.faults |= DEAD
    payer.start("--node", other.url).pay("first", 1)
    other.faults.clear()
    other.set_balance(payer.address, 10**18)
    payer.node.faults |= DEAD
    waiting = payer.order("second", "0.1 ETH")
    assert waiting.get("state") == "waiting", waiting
    payer.node.faults.clear()
    payer.until("the node has both", lambda: len(payer.node.pooled()) == 2)
    assert payer.paid() == [1, 10**17] and not other.offered


@pytest.mark.parametrize(("files", "variable", "keys"), [
    (["one", "two"], "", ["one", "two"]), (["one"], "", ["one", None]), ([], "X-API-Key: one", ["one", None])],
    ids=["two files", "one file", "the variable"])
def test_each_node_gets_only_its_own_headers(payer, second, folder, files, variable, keys):
    options = []
    for name in files:
        (folder / name).write_text(f"X-API-Key: {name}\n")
        options += ["--node-header-file", str(folder / name)]
    payer.start("--node", second.url, *options, **{"RENCLAVE_NODE_HEADER": variable} if variable else {})
    payer.node.faults |= DEAD
    payer.pay("invoice")
    assert second.offered and [node.last_headers["X-API-Key"] for node in (payer.node, second)] == keys
