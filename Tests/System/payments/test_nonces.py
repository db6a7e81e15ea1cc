# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Whose nonce is whose, behind nodes that hide or fail, and a gateway that keeps a signature."""

import concurrent.futures
import contextlib
import socket
import threading

import pytest
from evm_chain import FINALITY, GWEI
from geth_node import METHODS, SEND, HTTPFailure
from geth_pool import Refusal
from http_double import Hangup
from instances import PATIENCE
from payer import FORBIDDEN, LARGE, MAX_FEE, raising

UNCLEAR = {"already known": Refusal("already known"), "-32002": Refusal("request timed out", -32002),
           "429": HTTPFailure(429), "502": HTTPFailure(502), "lost": Hangup()}


@contextlib.contextmanager
def asking_again(payer, name):
    """A call that waits, because another payment has taken its last nonce."""
    with contextlib.closing(payer.begin(payer.call(name))) as connection:
        payer.until("it waits for the nonce", lambda: payer.payment(name).get("reason") == "nonce_pending")
        yield connection


def has_no_second_nonce(payer, kept):
    return {each.nonce for each in payer.gateway.signed if each.value == kept.value} == {kept.nonce}


@pytest.mark.parametrize("fault", ["hides its pool", "lags and limits look-ups"])
def test_no_payment_replaces_another_when_prices_rise(payer, fault):
    payer.start()
    if fault == "hides its pool":
        payer.node.hides_pool = True
    else:
        payer.node.faults |= {"eth_getTransactionCount": lambda _: "0x0",
                              "eth_getTransactionByHash": raising(HTTPFailure(429))}
    first = payer.pay(value=1)
    payer.node.tip = 2 * GWEI
    second = payer.pay(value=2)
    assert [each.hash for each in payer.settle()] == [first, second]


def test_behind_a_node_that_hides_its_pool_a_payment_waits_for_no_block(payer):
    payer.start().node.hides_pool = True
    for value in range(1, 11):
        payer.pay(value=value)
    assert payer.paid() == [*range(1, 11)]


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


def test_a_payment_with_an_id_gets_its_hash_and_keeps_its_nonce_whatever_the_node_says(payer):
    payer.start()
    hashes = []
    for value, error in enumerate([*UNCLEAR.values(), Refusal("txpool is full"), Refusal("transaction underpriced")]):
        payer.node.faults[SEND] = raising(error)
        hashes.append(payer.pay(f"invoice {value}", value))
    payer.node.faults.clear()
    payer.until("the node has them all", lambda: len(payer.node.pooled()) == len(hashes))
    assert [each.hash for each in payer.settle()] == hashes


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


def test_a_429_at_the_sending_does_not_cost_the_approvals(office, payer):
    office.approve(payer.start(*MAX_FEE).refusal(value=LARGE)["request"])
    payer.node.faults[SEND] = raising(HTTPFailure(429))
    payer.ask(value=LARGE)
    payer.node.faults.clear()
    small = payer.pay(value=1)
    assert [each.nonce for each in payer.gateway.signed if each.hash == small] == [1]
    payer.until("the node has both", lambda: len(payer.node.pooled()) == 2)
    assert payer.paid() == [LARGE, 1]


def test_a_payment_that_is_refused_or_waits_holds_no_nonce(payer):
    payer.start(*MAX_FEE)
    assert payer.refusal("refused", FORBIDDEN)["reason"] == "not_permitted"
    assert payer.refusal("waits", LARGE)["reason"] == "approval_required"
    payer.pay("small")
    assert payer.paid() == [1]


def test_a_client_that_names_a_nonce_replaces_its_payment(payer):
    payer.start().pay("first", 1)
    payer.pay("second", 2, nonce="0x0", maxFeePerGas=hex(9 * GWEI), maxPriorityFeePerGas=hex(3 * GWEI))
    payer.pay("third", 3)
    payer.node.mine()
    payer.reaches("second", "mined")
    assert payer.payment("first")["state"] == "sent"
    payer.node.pass_blocks(FINALITY)
    payer.reaches("first", "replaced")
    assert payer.paid() == [2, 3]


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


def test_a_refused_payment_takes_another_nonce_only_after_its_last_is_final_for_another(payer):
    kept = payer.start().keep_signature("invoice")
    payer.pay("other", 2)
    with asking_again(payer, "invoice"):
        payer.node.mine()
        for confirmations in range(1, FINALITY + 1):
            payer.is_confirmed("other", confirmations)
            assert has_no_second_nonce(payer, kept)
            payer.node.pass_blocks()
    payer.until("it is sent", lambda: "result" in payer.ask("invoice"))
    assert payer.paid() == [2, 1]


def test_a_refused_request_does_not_pass_its_far_nonce_on_to_an_equal_one(payer):
    """The gateway may have the first signature, so the equal request is warned once."""
    payer.start().keep_signature(None, nonce="0x32")
    assert payer.refusal()["reason"] == "outcome_unknown"
    payer.pay()
    assert [each.nonce for each in payer.node.offered[:1]] == [0] and payer.paid() == [1]


def test_a_refused_payment_with_an_id_does_not_keep_a_far_nonce_that_it_no_longer_names(payer):
    kept = payer.start().keep_signature("invoice", 1, nonce="0x32")
    with contextlib.closing(payer.begin(payer.call("invoice"))):
        before = payer.node.calls.count("eth_getTransactionCount")
        payer.until("it has tried three times", lambda: payer.node.offered
                    or payer.node.calls.count("eth_getTransactionCount") > before + 3)
    assert payer.gateway.signed == [kept] and payer.payment("invoice")["reason"] == "nonce_pending"


def test_a_waiting_payment_keeps_its_reason_if_its_client_leaves_during_a_retry(payer):
    def estimate(parameters):
        retrying.set()
        gone.wait(PATIENCE)
        return payer.node.honest("eth_estimateGas", parameters)

    retrying, gone = threading.Event(), threading.Event()
    payer.start().keep_signature("invoice", 1, nonce="0x32")
    with asking_again(payer, "invoice") as connection:
        payer.node.faults["eth_estimateGas"] = estimate
        assert retrying.wait(PATIENCE)
        connection.sock.shutdown(socket.SHUT_WR)
        assert connection.sock.recv(1) == b""
    gone.set()
    # Payments take turns, so the retry has ended once the next one is sent.
    payer.pay("next", 2)
    assert payer.payment("invoice")["reason"] == "nonce_pending" and payer.paid() == [2]


def test_a_timestamp_in_place_of_a_nonce_does_not_hold_up_the_address(payer):
    payer.start().ask("mistake", 1, nonce=hex(2**60))
    payer.pay("next", 2)
    assert payer.paid() == [2]
