# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Payments with an id, through JSON-RPC and through `payments`."""

import concurrent.futures
import json

import pytest
from calls import entries
from evm import DOLLAR, ETHER
from evm_chain import FINALITY, GWEI
from payer import ANN, BEN, FORBIDDEN, LARGE, MAX_FEE, SUBJECTS, TOKEN, call_data, transfer

pytestmark = pytest.mark.both_stores


def test_the_same_id_gets_the_first_hash_by_field_or_header_also_after_its_block_and_a_restart(payer):
    first = payer.start().pay("invoice 1/ü")
    payer.node.tip = 5 * GWEI
    assert payer.pay("invoice 1/ü", gas="0x6000") == first
    second = payer.signer.ask("", payer.call(value=2), **{"Idempotency-Key": "invoice-2"})[1]["result"]
    assert payer.paid() == [1, 2]
    payer.restart()
    assert payer.pay("invoice 1/ü") == first and payer.pay("invoice-2", 2) == second
    assert payer.signer.ask("", payer.call(value=2), **{"Idempotency-Key": "invoice-2"})[1]["result"] == second
    assert payer.reaches("invoice 1/ü", "mined")["transaction_id"] == first
    assert payer.paid() == [1, 2] and len(payer.gateway.signed) == 2


def test_the_same_id_with_another_sender_receiver_value_or_data_is_a_conflict(payer, subtests):
    first = payer.start("--count", "2").pay("invoice")
    other = payer.signer.result("eth_accounts")[1]
    payer.node.set_balance(other, ETHER)
    for change in {"from": other}, {"to": BEN}, {"value": 2}, {"data": "0x00"}:
        with subtests.test(change=change):
            assert payer.refusal("invoice", **change)["reason"] == "id_conflict"
    assert [each.hash for each in payer.settle()] == [first] and len(payer.gateway.signed) == 1


def test_other_terms_are_told_to_correct_an_unsigned_payment_and_to_take_a_new_id_once_it_is_cancelled(payer):
    assert payer.start().order("invoice", "2 ETH")["state"] == "waiting"
    assert "--correct" in payer.order("invoice", "3 ETH")["hint"]
    payer.cancel("invoice")
    payer.reaches("invoice", "cancelled")
    hint = payer.order("invoice", "3 ETH")["hint"]
    assert "needs a new ID" in hint and "--correct" not in hint


def test_repeats_at_the_same_moment_pay_once_and_equal_payments_with_two_ids_pay_twice(payer):
    payer.start()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        hashes = [*pool.map(payer.pay, ["one", "two"] * 4)]
    assert len({*hashes[::2]}) == len({*hashes[1::2]}) == 1
    assert sorted(each.hash for each in payer.settle()) == sorted(hashes[:2])


def test_an_id_that_is_invalid_pays_nothing(payer, subtests):
    payer.start()
    for name in "", "x" * 129, "a\nb", 7, ["a"]:
        with subtests.test(id=name):
            assert payer.ask(name)["error"]["code"] == -32602
    with subtests.test("the header has another id"):
        assert "error" in payer.signer.ask("", payer.call("one"), **{"Idempotency-Key": "two"})[1]
    assert not payer.gateway.signed


def test_one_header_does_not_make_two_payments_of_a_batch_into_one(payer):
    """Both would be reported as paid."""
    payer.start()
    _, answers = payer.signer.ask("", [payer.call(), payer.call() | {"id": 2}], **{"Idempotency-Key": "batch"})
    hashes = [each["result"] for each in answers if "result" in each] if isinstance(answers, list) else []
    assert [each.hash for each in payer.settle()] == hashes


def test_a_payment_that_was_refused_may_be_asked_again(office, payer):
    assert payer.start().refusal("invoice", FORBIDDEN)["reason"] == "not_permitted"
    assert payer.payment("invoice")["state"] == "rejected"
    office.load(SUBJECTS | {"name": "all ether", "max_value": "1000 ETH"})
    try:
        assert payer.pay("invoice", FORBIDDEN) == payer.pay("invoice", FORBIDDEN)
    finally:
        office.load()
    assert payer.paid() == [FORBIDDEN]


@pytest.mark.parametrize("name", [None, "rejected invoice"])
def test_a_rejected_payment_is_asked_again_with_a_note(office, payer, name):
    name = name and f"{name} of {payer.wallet['seed_data']}"  # A new journal imports the caller's rejections.
    rejected = payer.start(*MAX_FEE).refusal(name, LARGE)["request"]
    office.inbox.reject(rejected, office.dora, "which order?")
    assert payer.refusal(name, LARGE)["reason"] == "rejected"
    again = payer.refusal(name, LARGE, note="order 17")
    assert again["reason"] == "approval_required" and "order 17" in office.inbox[again["request"]]["text"]
    office.approve(again["request"])
    payer.pay(name, LARGE, note="order 17")
    assert payer.paid() == [LARGE]


@pytest.mark.parametrize("options", [MAX_FEE, ()], ids=["flexible", "exact"])
def test_the_id_reaches_the_approver_and_the_audit_log(office, payer, options):
    small, large = f"small-{len(options)}", f"large-{len(options)}"
    hashes = {small: payer.start(*options).pay(small)}
    request = payer.refusal(large, LARGE)["request"]
    assert large in office.inbox[request]["text"]
    office.approve(request)
    hashes[large] = payer.pay(large, LARGE)
    lines = [*map(json.dumps, entries(office.instance))]
    assert all(any(name in line and transaction in line for line in lines) for name, transaction in hashes.items())


def test_two_equal_invoices_need_an_approval_each_and_both_are_paid(office, payer):
    payer.start(*MAX_FEE)
    first, second = (payer.refusal(name, LARGE)["request"] for name in ("january", "february"))
    assert first != second
    office.approve(first)
    assert payer.refusal("february", LARGE)["reason"] == "approval_required"
    payer.pay("january", LARGE)
    payer.settle()
    office.approve(second)
    payer.until("February is sent", lambda: "result" in payer.ask("february", LARGE))
    assert payer.paid() == [LARGE, LARGE]


def test_an_order_in_names_and_symbols_is_paid_once_and_counts_its_confirmations(payer):
    payer.start().mint()
    sent = payer.order("dollars", "25.5 USD", "Ben", note="March")
    assert (sent["state"], sent["confirmations"], sent["note"], sent["to"]) == ("sent", 0, "March", BEN)
    assert payer.order("dollars", "25.5 USD", "Ben", note="March")["transaction_id"] == sent["transaction_id"]
    assert payer.pay("dollars", **transfer(BEN, 25_500_000)) == sent["transaction_id"]
    assert payer.order("dollars", "25.6 USD", "Ben")["reason"] == "id_conflict"
    payer.order("ether", "0.5 ETH", ANN)
    payer.node.mine()
    assert payer.reaches("dollars", "mined")["confirmations"] == 1
    payer.node.pass_blocks()
    payer.is_confirmed("dollars", 2)
    assert [each.to for each in payer.settle()] == [TOKEN.lower(), ANN.lower()]
    assert (payer.dollars(BEN), payer.node.chain.balance(ANN)) == (25_500_000, ETHER // 2)
    assert payer.payment("no such invoice")["reason"] == "unknown_payment"


def test_an_order_takes_no_name_from_rules_that_the_gateway_has_changed(payer):
    def swap(answer):
        text = json.dumps(answer)
        assert ANN in text
        return json.loads(text.replace(ANN, BEN))

    payer.gateway.changes["/rules"] = swap
    assert "reason" in payer.start().order("invoice") and not payer.gateway.signed


def test_an_order_waits_for_its_approval_by_itself_also_after_a_restart(office, payer):
    waiting = payer.start().order("large invoice", "2 ETH")
    assert waiting["state"] == "waiting" and payer.metric('payments{state="waiting"}') == 1
    payer.pay("small")
    payer.settle()
    payer.restart()
    office.approve(waiting["request"])
    assert payer.reaches("large invoice", "sent")["nonce"] == 1
    payer.until("the node has it", payer.node.pooled)
    assert payer.paid() == [1, LARGE]


def test_an_order_that_an_approver_rejects_is_rejected(office, payer):
    name = f"wrong invoice of {payer.wallet['seed_data']}"
    office.inbox.reject(payer.start().order(name, "3 ETH")["request"], office.dora, "not ours")
    assert "not ours" in payer.reaches(name, "rejected")["explanation"] and not payer.gateway.signed


def test_a_transaction_that_reverts_has_failed_once_it_is_final_and_is_not_sent_again(payer):
    payer.start().mint(10 * DOLLAR)
    payer.pay("first", **transfer(ANN, 6 * DOLLAR))
    second = payer.pay("second", **transfer(ANN, 4 * DOLLAR))
    with payer.node.lock, payer.node.chain.edited() as state:  # a spender takes a dollar before the block
        payer.node.chain.call(TOKEN, call_data("transfer(address,uint256)", BEN, DOLLAR), payer.address, state=state)
    payer.node.mine()
    payer.reaches("first", "mined")
    assert payer.payment("second")["state"] == "sent"
    payer.node.pass_blocks(FINALITY)
    assert payer.reaches("second", "failed")["transaction_id"] == second and payer.payment("second")["final"]
    assert payer.pay("second", **transfer(ANN, 4 * DOLLAR)) == second and len(payer.settle()) == 2


def test_with_require_id_a_payment_whose_library_drops_the_id_is_refused(payer):
    payer.start("--require-id")
    for error in payer.ask()["error"], payer.ask(nonce="0x0")["error"]:
        assert (error["code"], error["data"]["reason"]) == (-32602, "missing_field")
        assert "payment_id" in error["message"]
    assert not payer.gateway.signed
    payer.pay("by field", 1)
    assert "result" in payer.signer.ask("", payer.call(value=2), **{"Idempotency-Key": "by header"})[1]
    assert payer.paid() == [1, 2]


def test_with_require_id_a_payment_can_still_be_cancelled(payer):
    payer.start("--require-id").pay("invoice")
    assert payer.cancel("invoice")["cancelling"] and payer.paid() == [0]


def test_an_id_is_the_same_whether_its_accents_are_composed_or_not(payer):
    composed, decomposed = "M\u00fcller", "Mu\u0308ller"
    first = payer.start().pay(decomposed)
    assert payer.pay(composed) == payer.payment(composed)["transaction_id"] == first
    assert payer.refusal(composed, 2)["reason"] == "id_conflict" and payer.paid() == [1]
