# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Whose nonce is whose, behind nodes that hide or fail, and a gateway that keeps a signature."""

import concurrent.futures

from evm_chain import FINALITY, GWEI
from geth_node import METHODS, SEND, HTTPFailure
from geth_pool import Refusal
from http_double import Hangup
from instances import PATIENCE
from payer import LARGE, MAX_FEE

UNCLEAR = {"already known": Refusal("already known"), "-32002": Refusal("request timed out", -32002),
           "429": HTTPFailure(429), "502": HTTPFailure(502), "lost": Hangup()}


def has_no_second_nonce(payer, kept):
    return {each.nonce for each in payer.gateway.signed if each.value == kept.value} == {kept.nonce}


def test_a_transaction_that_the_node_took_is_never_reported_as_refused(payer, subtests):
    def take(parameters):
        payer.node.honest(SEND, parameters)
        raise error

    payer.start().node.hides_pool = True
    payer.node.faults[SEND] = take
    for value, (kind, error) in enumerate(UNCLEAR.items(), 1):  # noqa: B007
        with subtests.test(kind):
            answer = payer.ask(value=value)
            facts = answer.get("error", {}).get("data", {})
            assert "result" in answer or facts.get("reason") == "outcome_unknown", answer
            assert (answer.get("result") or facts["transaction_id"]) == payer.node.pooled()[-1].hash
    assert payer.paid() == [1, 2, 3, 4, 5]


def test_a_429_of_the_node_does_not_end_a_wait(office, payer):
    def limit(_):
        limited.append(True)
        raise HTTPFailure(429)

    limited, before = [], office.inbox.all().keys()
    payer.start("--wait", "600", *MAX_FEE)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        sent = pool.submit(payer.ask, value=LARGE)
        request, = payer.until("it waits", lambda: office.inbox.all().keys() - before)
        payer.node.faults |= dict.fromkeys(METHODS, limit)
        askings = len(payer.gateway.bodies)
        payer.until("it has asked again", lambda: limited or len(payer.gateway.bodies) > askings + 1)
        payer.node.faults.clear()
        office.approve(request)
        assert "result" in sent.result(PATIENCE)
    assert payer.paid() == [LARGE]


def test_a_gateway_that_refuses_and_sends_the_payment_itself_does_not_get_it_twice(payer):
    kept = payer.start().hide_log().keep_signature("invoice")
    payer.node.mine(kept)
    payer.node.pass_blocks(FINALITY)
    payer.node.tip = 2 * GWEI
    assert payer.refusal("next", 2)["reason"] == "needs_confirmation"
    payer.confirm()
    payer.pay("next", 2)
    payer.settle()
    payer.reaches("next", "mined")
    assert [payer.refusal("invoice")["reason"] for _ in range(2)] == ["outcome_unknown"] * 2
    payer.restart()
    assert payer.refusal("invoice")["reason"] == payer.payment("invoice")["state"] == "outcome_unknown"
    assert payer.paid() == [1, 2] and has_no_second_nonce(payer, kept)
