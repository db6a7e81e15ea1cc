# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A person's rejection holds, whatever happens to the budget, the rules, the signer or its journal."""

import json
import shutil

import pytest
from evm import ETHER
from evm_chain import CHAIN_ID, GWEI
from payer import ANN, FUNDS, NAMES, RULES, BudgetOffice, Payer


@pytest.fixture
def payer(members, instance, folder, stack, database):
    return Payer(BudgetOffice(members, instance), folder, stack, database).start()


def send(payer, arguments, code):
    with payer.mining():
        return payer.office.trial.run("", f"renclave send {arguments} --yes --signer {payer.signer.url}", code).stdout


def events(payer):
    return [each["type"] for each in payer.signer.ask("events")[1]["events"]]


def test_a_rejection_holds_after_the_signer_was_down_and_only_new_approvals_pay_a_changed_note(payer):
    office, request = payer.office, payer.order("INV-1", "2 ETH")["request"]
    payer.kill()
    office.reject(request)
    office.load("50 ETH")
    assert payer.start().reaches("INV-1", "rejected")["rejected_by"] == "dora"
    repeat = payer.order("INV-1", "2 ETH")
    assert (repeat["reason"], repeat["rejected_by"], repeat["request"]) == ("rejected", "dora", request)
    assert payer.refusal("INV-1", 2 * ETHER)["reason"] == "rejected"
    assert events(payer) == ["payment.waiting", "payment.rejected"] and not payer.gateway.signed

    office.trial.write("list.csv", "id,to,amount,note\nINV-1,Ann,2 ETH,exported again\nINV-2,Ben,3 ETH,\n")
    rows = json.loads(send(payer, "--file list.csv --json", 1))["payments"]
    assert [(each["state"], each.get("rejected_by")) for each in rows] == [("rejected", "dora"), ("mined", None)]
    assert payer.paid() == [3 * ETHER]

    payer.order("INV-1", "2 ETH", note="not a duplicate")
    again = payer.until("it waits in the inbox", lambda: payer.payment("INV-1").get("request"))
    assert again != request and len(payer.gateway.signed) == 1
    because = office.inbox[again]["because"]
    assert (because["reason"], because["text"]) == ("rejected", 'dora rejected it before: "Duplicate invoice".')
    assert office.inbox.text(again)["note"] == "Sent again after a rejection. not a duplicate"
    office.approve(again)
    assert "rejected_by" not in payer.reaches("INV-1", "sent")
    payer.until("the node has both", lambda: payer.paid() == [3 * ETHER, 2 * ETHER])
    assert office.reject(again)["reason"] == "request_closed" and office.inbox[request]["state"] == "rejected"


@pytest.mark.both_stores
def test_a_recovery_imports_a_rejection_that_the_journal_never_saw(payer, snapshot):
    other = payer.another_signer(RENCLAVE_SIGNER_STATE=str(payer.state.with_name("lost")))
    payer.office.reject(other.ask("payments", {"id": "INV-1", "to": "Ann", "amount": "2 ETH"})[1]["request"])
    payer.office.load("50 ETH")
    payer.tool("recover")
    payer.office.trial.write("list.csv", "id,to,amount\nINV-1,Ann,2 ETH\nINV-2,Ben,3 ETH\n")
    snapshot(send(payer, "--file list.csv", 1))
    assert payer.order("INV-1", "2 ETH")["rejected_by"] == payer.payment("INV-1")["rejected_by"] == "dora"
    assert payer.paid() == [3 * ETHER] and len(payer.gateway.signed) == 1


def hide_requests(gateway, text):
    """The inbox seems to know nothing of a payment, in responses to the calls that contain `text`."""
    honest = gateway.answer

    def forgetful(method, path, headers, body):
        status, answer = honest(method, path, headers, body)
        if text in (body or b"") and b"payment_requests" in answer:
            answer = json.dumps(json.loads(answer) | {"payment_requests": []}).encode()
        return status, answer

    gateway.answer = forgetful


def test_the_gateway_withholds_the_signature_of_a_rejected_id_from_a_new_journal(payer):
    payer.office.reject(payer.order("INV-1", "2 ETH")["request"])
    payer.kill()
    shutil.rmtree(payer.state)
    payer.office.load("50 ETH")
    hide_requests(payer.gateway, b"dry_run")
    assert payer.start().order("INV-1", "2 ETH")["reason"] == "rejected"
    assert not payer.gateway.signed and not payer.node.offered


def signing(ether, nonce=0, price=1, to=ANN, **fields):
    transaction = {"to": to, "value": hex(int(ether * ETHER)), "nonce": hex(nonce), "gas": "0x5208",
                   "gasPrice": hex(price), "chainId": hex(CHAIN_ID)}
    return {"chain": "ethereum", "transaction": transaction} | fields


def test_no_route_signs_a_rejected_id_without_new_approvals(payer):
    def sign(body):
        return payer.signer.ask("sign", body)[1]

    office, body = payer.office, signing(2, payment_id="INV-1")
    office.reject(sign(body)["request"])
    again = sign(body | {"note": "corrected"})["request"]
    office.load("50 ETH")
    direct = office.members.caller(office.instance, **payer.wallet)
    assert direct.refuses("rejected", "/sign", **body)["rejected_by"] == sign(body)["rejected_by"] == "dora"
    results = payer.signer.ask("sign/batch", {"requests": [signing(2, price=3, payment_id="INV-1"),
                                                           signing(3, 2, payment_id="INV-2")]})[1]["results"]
    assert [each.get("reason") for each in results] == ["rejected", None]
    assert "signed_transaction" not in results[0] and "signature" not in results[0]

    office.approve(again)
    assert sign(body | {"note": "corrected"})["signed_transaction"]
    office.instance.kill("gateway")
    office.instance.start("gateway")
    payer.until("the same nonce can be bumped", lambda: "signature" in sign(signing(2, price=2, payment_id="INV-1")))
    direct.refuses("rejected", "/sign", **signing(2, 1, payment_id="INV-1"))


def test_a_rejected_fee_bump_blocks_neither_a_cheaper_bump_nor_a_cancellation(payer):
    def sign(body):
        return payer.signer.ask("sign", body | {"payment_id": "INV-1"})[1]

    payer.office.load("50 ETH", max_fee="0.001 ETH", also=["cancel"])
    assert sign(signing(2))["signature"]
    payer.office.reject(sign(signing(2, price=1000 * GWEI))["request"])
    assert sign(signing(2, price=2))["signature"] and sign(signing(0, price=3, to=payer.address))["signature"]
    direct = payer.office.members.caller(payer.office.instance, **payer.wallet)
    direct.refuses("rejected", "/sign", **signing(2, nonce=1, payment_id="INV-1"))


def test_a_payment_that_has_asked_people_is_released_by_no_higher_limit_restart_or_repeat(payer):
    waiting = payer.order("held", "2 ETH")
    assert waiting["explanation"].startswith('Over the "daily" limit.')
    payer.office.load("50 ETH")
    payer.restart()
    payer.order("held", "2 ETH")
    payer.order("new", "3 ETH")
    payer.until("it has been tried again", lambda: payer.payment("held")["explanation"].startswith("Held for approval"))
    assert payer.until("the node has the new one", payer.paid) == [3 * ETHER] and len(payer.gateway.signed) == 1
    request, = payer.office.waiting()
    payer.office.approve(request)
    payer.reaches("held", "sent")


def test_a_payment_that_waits_only_for_a_high_fee_is_paid_without_approvals_when_the_fee_drops(payer):
    payer.office.load("50 ETH", max_fee="0.001 ETH")
    usual, payer.node.tip = payer.node.tip, 100 * GWEI
    for name, amount in ("spike", "2 ETH"), ("urgent", "3 ETH"):
        waiting = payer.order(name, amount)
        assert (waiting["reason"], waiting["goes_on"]) == ("fee_too_high", True) and "--hold" in waiting["explanation"]
    assert not payer.office.waiting()
    request = payer.order("urgent", "3 ETH", require_approvals=True)["request"]
    payer.node.tip = usual
    payer.reaches("spike", "sent")
    assert payer.office.waiting() == [request] and len(payer.gateway.signed) == 1
    payer.office.approve(request)
    payer.reaches("urgent", "sent")


def test_a_payment_that_is_approved_during_a_fee_spike_keeps_its_approvals(payer):
    payer.node.tip = 1000 * GWEI
    request = payer.order("large", "2 ETH")["request"]
    payer.node.tip = 3000 * GWEI
    payer.office.approve(request)
    payer.until("it waits for the fee", lambda: payer.payment("large")["reason"] == "fee_too_high")
    assert "inbox approve" not in " ".join(payer.tool("show large").stdout.split())
    payer.node.tip = 1000 * GWEI
    payer.reaches("large", "sent")


def test_a_hold_that_no_rule_can_honor_is_refused_and_changes_nothing(payer):
    office = payer.office
    office.members.load(office.instance, RULES[0] | {"max_fee": "0.001 ETH"}, **NAMES)
    refused = payer.order("new", require_approvals=True)
    assert refused["reason"] == "not_permitted" and "without --hold" in refused["hint"]
    assert payer.payment("new")["reason"] == "unknown_payment"
    usual, payer.node.tip = payer.node.tip, 100 * GWEI
    payer.until("fees have risen", lambda: payer.signer.ask("payments/check", {"payments": [
        {"id": "spike", "to": "Ann", "amount": "0.5 ETH"}]})[1]["payments"][0]["forecast"] == "fee_too_high")
    assert payer.order("spike")["reason"] == "fee_too_high"
    payer.node.tip = usual
    payer.reaches("spike", "sent")


def test_a_payment_without_an_id_that_has_asked_people_is_not_released_by_a_higher_limit(payer):
    request = payer.refusal(value=2 * ETHER)["request"]
    payer.office.load("50 ETH")
    assert payer.refusal(value=2 * ETHER)["request"] == request
    payer.office.approve(request)
    payer.pay(value=2 * ETHER)


def test_a_refusal_by_the_rules_can_be_repeated_without_a_second_event(payer):
    for _ in range(3):
        assert payer.order("INV-1", "200 ETH")["reason"] == "over_budget"
    payer.node.set_balance(payer.address, 1)
    payer.until("it lacks funds", lambda: payer.order("INV-1", "200 ETH")["reason"] == "insufficient_funds")
    payer.node.set_balance(payer.address, FUNDS)
    payer.until("another payment takes its nonce", lambda: payer.order("INV-2").get("state") == "sent")
    assert payer.order("INV-1", "200 ETH")["reason"] == "over_budget"
    assert events(payer) == ["payment.rejected", "payment.sent"]
    payer.settle()
    payer.office.load("500 ETH")
    payer.order("INV-1", "200 ETH")
    payer.reaches("INV-1", "sent")


def test_requiring_approvals_skips_rules_without_them_and_permits_nothing_more(payer):
    def decision(ether, **fields):
        return payer.signer.ask("sign", signing(ether, dry_run=True, **fields))[1]["decision"]

    office = payer.office
    for rules, expected in ([RULES[0], RULES[2]], "approval_required"), ([RULES[0]], "not_permitted"):
        office.members.load(office.instance, *rules, approvers=[office.dora.entry], **NAMES)
        assert (decision(0.5), decision(0.5, require_approvals=True)) == ("sign", expected)
        assert decision(200, require_approvals=True) == "not_permitted"
