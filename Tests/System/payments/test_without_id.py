# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Clients that name no id, time out, and ask again."""

import contextlib
import json
import sqlite3

import pytest
from evm_chain import GWEI, decoded
from geth_node import SEND, HTTPFailure
from geth_pool import Refusal
from payer import ANN, LARGE, MAX_FEE, raising


def age(payer, minutes):
    """Restart the signer with a journal whose payments are older."""
    payer.kill()
    with contextlib.closing(sqlite3.connect(payer.journal)) as journal, journal:
        journal.execute("UPDATE payments SET created_ms = created_ms - ?1, since_ms = since_ms - ?1",
                        [minutes * 60_000])
    payer.start()


def test_equal_requests_whose_hashes_arrived_are_separate_payments(payer):
    payer.start()
    assert len({payer.pay() for _ in range(3)}) == 3 and payer.paid() == [1, 1, 1]


def test_a_hash_that_never_reached_its_client_answers_one_equal_request(payer):
    lost = payer.start().time_out()
    payer.pay(value=2)
    assert payer.pay() == lost and payer.paid() == [1, 2]
    assert payer.pay() != lost and payer.paid() == [1, 2, 1]


def test_so_does_the_hash_that_a_killed_signer_has_sent(payer):
    lost = payer.start().die_in_sending()
    payer.settle()
    assert payer.start().pay() == lost.hash and payer.paid() == [1]


def test_a_client_that_repeats_after_a_502_until_it_has_a_hash_pays_once(payer):
    def take(parameters):
        payer.node.faults.clear()
        payer.node.honest(SEND, parameters)
        payer.node.mine()
        payer.node.faults["eth_getTransactionByHash"] = lambda _: None
        raise HTTPFailure(502)

    payer.start().node.faults[SEND] = take
    result = payer.until("it has a hash", lambda: payer.ask().get("result"))
    assert [each.hash for each in payer.settle()] == [result]


def test_a_lost_hash_answers_for_ten_minutes_and_then_the_outcome_is_unknown_once(payer):
    early = payer.start().time_out(value=1)
    late = payer.time_out(value=2)
    payer.settle()
    age(payer, 5)
    assert payer.pay(value=1) == early
    age(payer, 5)
    refusal = payer.refusal(value=2)
    assert (refusal["reason"], refusal["transaction_id"]) == ("outcome_unknown", late) and payer.paid() == [1, 2]
    assert payer.pay(value=2) != late and payer.paid() == [1, 2, 2]


@pytest.mark.parametrize("error", [None, Refusal("txpool is full"), Refusal("transaction underpriced"),
                                   HTTPFailure(502)], ids=["taken again", "full", "underpriced", "502"])
def test_the_twin_of_a_payment_that_the_node_has_dropped_gets_outcome_unknown_once(payer, error):
    """Its client cannot find the first, and may mean to repeat it. But the signer sends the first again."""
    first = payer.start().pay()
    payer.node.faults |= {SEND: raising(error)} if error else {}
    payer.node.drop()
    payer.node.tip = 2 * GWEI
    refusal = payer.refusal()
    assert (refusal["reason"], refusal["transaction_id"]) == ("outcome_unknown", first)
    payer.node.faults.clear()
    payer.until("the node has it again", payer.node.pooled)
    assert payer.paid() == [1]
    assert payer.pay() != first and payer.paid() == [1, 1]


def test_behind_a_node_that_hides_its_pool_equal_requests_are_separate_payments_too(payer):
    payer.start().node.hides_pool = True
    first = payer.pay()
    payer.is_sent_again(2)
    assert payer.pay() != first and payer.paid() == [1, 1]


def test_a_payment_that_is_mined_while_it_is_sent_again_was_not_dropped(payer):
    def mine_meanwhile(parameters):
        payer.node.faults.clear()
        try:
            return payer.node.honest(SEND, parameters)
        finally:
            payer.node.mine()

    payer.start().node.hides_pool = True
    first = payer.pay()
    payer.node.faults[SEND] = mine_meanwhile
    payer.reaches(first, "mined")
    assert payer.pay() != first and payer.paid() == [1, 1]


def test_a_refusal_that_is_certain_is_passed_on_and_frees_the_nonce(payer):
    error = payer.start().ask(gas="0x5207")["error"]
    assert error == {"code": -32000, "message": "intrinsic gas too low: gas 20999, minimum needed 21000"}
    payer.pay(value=2)
    assert payer.paid() == [2]


def test_a_refusal_of_bytes_that_may_have_been_taken_before_frees_no_nonce(payer):
    first = payer.start().pay()
    payer.node.hides_pool = True
    payer.node.faults[SEND] = raising(Refusal("transaction underpriced"))
    payer.is_sent_again(2)
    payer.node.faults.clear()
    second = payer.pay(value=2)
    assert [each.hash for each in payer.settle()] == [first, second]


def test_a_wait_ends_with_its_connection_and_no_later_approval_pays(office, payer):
    before = office.inbox.all().keys()
    payer.start("--wait", "600", *MAX_FEE)
    with contextlib.closing(payer.begin(payer.call(value=LARGE))):
        request, = payer.until("it waits", lambda: office.inbox.all().keys() - before)
    payer.until("the call has ended", lambda: 'call="eth_sendTransaction"' in payer.signer.ask("metrics")[1])
    office.approve(request)
    payer.restart()
    payer.pay("later")
    payer.settle()
    payer.reaches("later", "mined")
    assert payer.paid() == [1] and office.inbox[request]["state"] == "approved"


def test_the_twin_of_the_second_of_two_equal_payments_is_warned_of_its_drop_too(payer):
    first, second = payer.start("--resend-after", "600").pay(), payer.pay()
    with contextlib.closing(sqlite3.connect(payer.journal)) as journal:
        payer.until("both are noted as told", lambda: journal.execute(
            "SELECT count(repeat_mark) FROM payments").fetchall() == [(0,)])
    payer.node.drop(payer.node.pooled()[1])
    refusal = payer.refusal()
    assert (refusal["reason"], refusal["transaction_id"]) == ("outcome_unknown", second)
    assert [each.hash for each in payer.settle()] == [first, second]


def test_a_transaction_whose_nonce_was_too_low_never_passes_for_the_payment(payer):
    payer.node.mine(payer.start().foreign(2))
    payer.node.lag = lambda: 1
    first = payer.refusal(value=9)
    payer.node.lag = lambda: 0
    for refusal in first, payer.refusal(value=9):
        assert (refusal["reason"], refusal["transaction_id"]) == ("outcome_unknown", payer.node.offered[0].hash)
    payer.pay(value=9)
    assert payer.paid() == [2, 9]


def test_a_burst_of_payments_skips_the_nonce_of_a_transaction_that_was_mined_just_before(payer, stack):
    payer.start()
    payer.pay(value=1)
    payer.node.pool.add(decoded(payer.signer.result("eth_signTransaction", {
        "from": payer.address, "to": ANN, "value": "0x2", "nonce": "0x1", "gas": "0x5208", "gasPrice": hex(2 * GWEI)})))
    payer.node.mine()
    with payer.node.lock:  # all of them arrive before the node responds
        calls = [stack.enter_context(contextlib.closing(payer.begin(payer.call(value=value))))
                 for value in range(3, 33)]
        payer.signer.ask("metrics")
    answers = [json.load(each.getresponse()) for each in calls]
    assert [each["error"]["message"] for each in answers if "error" in each] == []
    assert sorted(payer.paid()) == [*range(1, 33)]
