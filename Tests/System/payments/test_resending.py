# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What happens to a payment between its hash and its block: resending, bumps, cancelling, and being stuck."""

import itertools

import pytest
from evm import ETHER
from evm_chain import FINALITY, GWEI
from geth_node import SEND, HTTPFailure
from geth_pool import Refusal
from payer import ANN, APPROVED, FUNDS, LARGE, MAX_FEE, SUBJECTS, Payer, PayoutOffice, raising

BUMP = "--bump", "--bump-after", "0"


def replacement(payer, first):
    """Wait until the node has another transaction in place of this one."""
    return payer.until("it is replaced", lambda: [each for each in payer.node.pooled() if each.hash != first])[0]


def test_without_bump_no_price_rises_and_the_payment_is_stuck_until_it_is_mined(payer):
    first = payer.start("--stuck-after", "0", "--bump-after", "0", *MAX_FEE).pay("invoice")
    payer.node.chain.base_fee = 10 * GWEI
    payer.node.mine()
    assert payer.reaches("invoice", "stuck")["explanation"]
    payer.until("the log tells it", lambda: "payment state: stuck" in payer.log())
    assert payer.metric('payments{state="stuck"}') == 1
    payer.node.drop()
    payer.until("the node has it again", payer.node.pooled)
    payer.node.chain.base_fee = GWEI
    assert [each.hash for each in payer.settle()] == [first] and len(payer.gateway.signed) == 1
    payer.reaches("invoice", "mined")
    assert payer.metric('payments{state="stuck"}') == 0 and payer.log().count("payment state: stuck") == 1


def test_a_signer_that_starts_while_its_node_is_down_reports_its_payment_and_sends_it_later(payer):
    first = payer.start().pay("invoice")
    payer.kill()
    payer.node.drop()
    payer.node.faults["eth_chainId"] = raising(HTTPFailure(502))
    payer.start("--stuck-after", "0")
    payer.until("the metric shows it", lambda: payer.metric('payments{state="stuck"}') == 1)
    payer.node.faults.clear()
    payer.until("the node has it again", payer.node.pooled)
    assert [each.hash for each in payer.settle()] == [first]


def test_a_payment_that_the_node_refuses_is_stuck_with_its_reason(payer):
    payer.start().node.faults[SEND] = raising(Refusal("transaction underpriced"))
    payer.pay("invoice")
    assert "transaction underpriced" in payer.reaches("invoice", "stuck")["explanation"]
    payer.until("the log tells it", lambda: "transaction underpriced" in payer.log())


@pytest.mark.parametrize("name", [None, "invoice"])
def test_an_empty_wallet_has_a_log_line_and_a_metric_until_it_is_filled(payer, name):
    payer.start().node.set_balance(payer.address, 0)
    assert "error" in payer.ask(name) and not payer.node.pooled()
    payer.until("the metric shows it", lambda: payer.metric("lacks_fees") == 1)
    assert "a wallet cannot pay its fees" in payer.log()
    payer.node.set_balance(payer.address, FUNDS)
    payer.pay(name)
    assert payer.paid() == [1]
    payer.until("the metric is 0", lambda: payer.metric("lacks_fees") == 0)


def test_a_bump_raises_both_prices_by_a_tenth_and_the_first_hash_finds_the_mined_one(payer):
    first = payer.start(*BUMP, *MAX_FEE).pay("invoice")
    replacement(payer, first)
    mined, = payer.settle()
    assert payer.reaches("invoice", "mined")["transaction_id"] == mined.hash != first
    for before, after in itertools.pairwise(dict.fromkeys(payer.gateway.signed)):
        assert after.cap * 10 >= before.cap * 11 and after.tip * 10 >= before.tip * 11
        assert (after.nonce, after.to, after.value) == (0, ANN.lower(), 1)
    assert payer.signer.result("eth_getTransactionReceipt", first)["transactionHash"] == mined.hash
    assert payer.signer.result("eth_getTransactionByHash", first)["blockNumber"]
    assert payer.payment(first)["id"] == "invoice" and payer.pay("invoice") in (first, mined.hash)


def test_a_payment_is_mined_if_its_first_transaction_wins_against_the_bump(payer):
    first = payer.start(*BUMP, *MAX_FEE).pay("invoice")
    bumped = replacement(payer, first)
    payer.node.mine(payer.gateway.signed[0])
    assert payer.reaches("invoice", "mined")["transaction_id"] == first
    assert payer.signer.result("eth_getTransactionReceipt", bumped.hash)["transactionHash"] == first
    assert payer.paid() == [1]


def test_bumps_end_at_the_fee_limit_and_the_payment_keeps_its_nonce(payer):
    """The rule's limit has room for one bump."""
    payer.node.tip = 2100 * GWEI
    first = payer.start(*BUMP, "--max-fee", "1 ETH", "--stuck-after", "0").pay("invoice")
    last = replacement(payer, first)
    for _ in range(2):
        payer.node.drop()
        assert payer.until("the node has it again", payer.node.pooled) == [last]
    assert last.gas * last.cap <= ETHER // 20
    payer.reaches("invoice", "stuck")
    payer.node.tip = GWEI
    payer.pay("next", 2)
    assert payer.paid() == [1, 2]


def test_an_approved_payment_is_bumped_without_a_new_approval_in_the_same_run(office, payer):
    office.approve(payer.start(*BUMP, *MAX_FEE).refusal("invoice", LARGE)["request"])
    before = office.inbox.all().keys()
    replacement(payer, payer.pay("invoice", LARGE))
    assert payer.paid() == [LARGE] and office.inbox.all().keys() == before


def test_after_its_run_has_ended_the_bump_of_an_approved_payment_is_approved_as_exact_bytes(
        trial, instance, members, folder, stack):
    office = PayoutOffice(members, instance)
    payer = Payer(office, folder, stack).start(*MAX_FEE)
    office.approve(payer.refusal("invoice", LARGE)["request"])
    first = payer.pay("invoice", LARGE)
    payer.stop()
    instance.restart("enclave")
    trial.unlock(instance)
    assert office.inbox.call("/rules", office.rules)[0] == 200
    payer.start(*BUMP, *MAX_FEE)
    request, = payer.until("the bump waits", office.waiting)
    assert "flexible" not in office.inbox.text(request) and "invoice" in office.inbox[request]["text"]
    payer.node.tip = 2 * GWEI  # the bytes that wait must not follow it
    payer.node.drop()
    assert payer.until("the node has it again", payer.node.pooled)[0].hash == first
    assert payer.payment("invoice")["state"] == "sent" and office.waiting() == [request]
    office.approve(request)
    assert replacement(payer, first).nonce == 0 and payer.paid() == [LARGE]


def test_a_cancellation_pays_nothing_to_the_sender_and_counts_when_it_is_final(payer):
    first = payer.start().pay("invoice")
    assert payer.cancel("invoice")["cancelling"]
    cancellation = replacement(payer, first)
    assert (cancellation.to, cancellation.value, cancellation.data) == (payer.address.lower(), 0, b"")
    payer.pay("next", 2)
    payer.node.mine()
    payer.reaches("next", "mined")
    assert payer.payment("invoice")["state"] == "sent"
    assert payer.signer.result("eth_getTransactionReceipt", first) is None
    payer.node.pass_blocks(FINALITY)
    payer.reaches("invoice", "cancelled")
    assert payer.signer.result("eth_getTransactionReceipt", first) is None  # a client would take it for paid
    payer.ask("invoice")
    assert payer.paid() == [0, 2]


def test_a_rule_with_receivers_permits_a_cancellation_only_with_also_cancel(office, payer):
    rule = SUBJECTS | {"name": "only Ann", "seed_types": ["listed"], "to": ["Ann"], "max_value": "1 ETH"}
    payer.wallet["seed_type"] = "listed"
    office.load(rule)
    first = payer.start().pay("invoice")
    assert payer.cancel("invoice")["reason"] == "not_permitted"
    assert payer.payment("invoice")["cancelling"]
    office.load(rule | {"also": ["cancel"]})
    dear = {"maxFeePerGas": hex(3000 * GWEI), "maxPriorityFeePerGas": hex(3 * GWEI)}
    assert payer.refusal(value=0, to=payer.address, nonce="0x0", **dear)["reason"] == "not_permitted"
    assert payer.cancel("invoice")["cancelling"]
    replacement(payer, first)
    assert payer.paid() == [0]


def test_the_next_payment_takes_the_nonce_once_a_person_has_rejected_the_cancellation(office, payer):
    payer.wallet["seed_type"] = "listed"
    rule = SUBJECTS | {"seed_types": ["listed"], "max_value": "1 ETH"}
    office.load(rule | {"name": "only Ann", "to": ["Ann"]}, rule | APPROVED | {"name": "others"})
    name = "due"
    payer.start(*MAX_FEE).pay(name)
    assert payer.cancel(name)["reason"] == "approval_required"
    office.inbox.reject(payer.payment(name)["request"], office.dora, "It is due.")
    payer.pay("next", 2)
    assert payer.paid() == [2] and payer.reaches(name, "cancelled")
