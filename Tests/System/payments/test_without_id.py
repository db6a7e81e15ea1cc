# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Clients that name no id, time out, and ask again."""

import contextlib
import json

import pytest
from evm_chain import GWEI, decoded
from payer import ANN, LARGE, MAX_FEE


@pytest.mark.both_stores
def test_by_default_a_transfer_that_equals_a_recent_one_is_refused_also_once_that_is_final(payer):
    payer.usual_options = []
    first = payer.start().pay()
    payer.pay(value=2)
    payer.settle()
    payer.until("it is final", lambda: payer.payment(first)["final"])
    refusal = payer.refusal()
    assert (refusal["reason"], refusal["transaction_id"]) == ("equal_transfer", first)
    assert "--allow-equal-transfers" in refusal["error"]
    payer.pay("on purpose")
    payer.pay(value=3)
    assert payer.paid() == [1, 2, 1, 3]


def test_a_hash_that_never_reached_its_client_answers_one_equal_request(payer):
    lost = payer.start().time_out()
    payer.pay(value=2)
    assert payer.pay() == lost and payer.paid() == [1, 2]
    assert payer.pay() != lost and payer.paid() == [1, 2, 1]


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


def test_a_burst_of_payments_skips_the_nonce_of_a_transaction_that_was_mined_just_before(payer, stack):
    payer.start()
    payer.pay(value=1)
    payer.time.advance(0.1)  # so that the next reading of the account is newer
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
