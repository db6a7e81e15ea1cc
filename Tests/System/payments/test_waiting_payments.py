# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A payment waits through a freeze, a locked enclave, a rate limit and a full pool, and is paid afterwards."""

import json

import pytest
from evm_chain import CHAIN_ID, decoded
from geth_node import METHODS, SEND, HTTPFailure
from geth_pool import Refusal
from instances import wait_until
from payer import ANN, LARGE, Payer, PayoutOffice, raising


@pytest.fixture
def own_payer(members, instance, folder, stack):
    """With an instance that no other test uses."""
    return Payer(PayoutOffice(members, instance), folder, stack)


def run(payer, command):
    return payer.office.trial.run(payer.office.instance.url, command).stdout


def freeze(payer):
    run(payer, "renclave freeze --as carol --yes")


def unfreeze(payer):
    run(payer, "for name in alice bob; do renclave unfreeze --as $name --yes; done")


def mine_all(payer, count):
    """Make a block whenever the pool has something. Return the values of all that was mined."""
    while len(payer.node.mined()) < count:
        payer.until("the node has another payment", payer.node.pooled)
        payer.node.mine()
    return payer.paid()


def test_a_payment_waits_while_the_gateway_lacks_a_field_and_says_what_to_upgrade(payer):
    payer.start().gateway.refusals["/sign"] = 400, "unknown_field"
    payer.order("early", "2 ETH")
    waiting = payer.reaches("early", "waiting")
    assert (waiting["reason"], waiting["goes_on"]) == ("unknown_field", True)
    assert "Upgrade both" in waiting["explanation"] and not payer.gateway.signed
    del payer.gateway.refusals["/sign"]
    payer.office.approve(payer.until("it is in the inbox", lambda: payer.payment("early").get("request")))
    payer.is_broadcast("early")
    assert len(payer.paid()) == 1


def test_a_full_pool_delays_payments_and_raises_no_alarm(payer):
    def send(parameters):
        with payer.node.lock:
            if len({*payer.node.pooled(), decoded(parameters[0])}) > 2:
                raise Refusal("txpool is full")
            return payer.node.honest(SEND, parameters)

    payer.start().node.faults[SEND] = send
    assert {payer.order(f"row {value}", f"0.{value:018} ETH")["state"] for value in range(1, 6)} <= {"sent", "waiting"}
    payer.is_sent_again(2)
    assert mine_all(payer, 5) == [1, 2, 3, 4, 5] and "payment state: stuck" not in payer.log()


def test_during_a_freeze_nothing_is_broadcast_and_the_log_says_what_is_signed(own_payer):
    payer = own_payer.start()
    payer.node.faults[SEND] = raising(HTTPFailure(502))
    signed = payer.order("signed", "0.1 ETH")["transaction_id"]
    freeze(payer)
    payer.until("it has paused", lambda: "frozen" in payer.payment("signed").get("explanation", ""))
    payer.node.faults.clear()
    late = payer.order("late", "0.2 ETH")
    assert (late["state"], late["reason"], late["goes_on"]) == ("waiting", "frozen", True)
    payer.is_watched()
    assert not payer.node.pooled()
    assert any("frozen" in line and signed in line for line in payer.log().splitlines())
    unfreeze(payer)
    assert mine_all(payer, 2) == [10**17, 2 * 10**17]


def test_a_payment_that_waits_for_approvals_through_a_freeze_is_paid_once_it_is_approved(own_payer):
    payer = own_payer.start()
    request = payer.order("invoice", "2 ETH")["request"]
    freeze(payer)
    payer.until("it has met the freeze", lambda: payer.payment("invoice")["reason"] == "frozen")
    assert payer.payment("invoice")["state"] == "waiting"
    unfreeze(payer)
    payer.office.approve(request)
    assert mine_all(payer, 1) == [LARGE] and payer.reaches("invoice", "mined")


@pytest.mark.parametrize("has_paid", [True, False], ids=["after another payment", "the first payment"])
def test_a_payment_that_arrives_while_the_enclave_is_locked_waits_for_the_members(own_payer, has_paid):
    payer, office = own_payer.start(), own_payer.office
    if has_paid:
        payer.order("earlier")
        payer.settle()
    office.instance.restart("enclave")
    waiting = payer.order("invoice", "0.1 ETH")
    assert (waiting.get("state"), waiting.get("goes_on")) == ("waiting", True), waiting
    office.trial.unlock(office.instance)
    assert office.inbox.call("/rules", office.rules)[0] == 200
    assert mine_all(payer, 1 + has_paid)[-1] == 10**17


@pytest.mark.parametrize("limits", [
    dict.fromkeys(METHODS, raising(Refusal("15/second request limit reached", -32007))),
    {"eth_estimateGas": raising(HTTPFailure(429))}], ids=["with status 200", "only the estimate"])
def test_a_rate_limit_is_called_node_unavailable_and_a_payment_waits_for_its_end(payer, limits):
    payer.start().node.faults |= limits
    check = payer.signer.ask("payments/check", {"payments": [{"id": "invoice", "to": "Ann", "amount": "0.1 ETH"}]})[1]
    assert check.get("reason") == "node_unavailable", check
    waiting = payer.order("invoice", "0.1 ETH")
    assert (waiting["state"], waiting["reason"]) == ("waiting", "node_unavailable")
    payer.node.faults.clear()
    assert mine_all(payer, 1) == [10**17]


def test_a_numbered_transaction_behind_one_that_waits_for_approvals_is_not_sent(payer):
    """`forge script` numbers its transactions, and reports a failure if one of them is refused."""
    assert payer.start().refusal(value=LARGE, nonce="0x0")["reason"] == "approval_required"
    payer.stop()
    payer.start("--node-timeout", "1")  # also how long the call waits for the earlier nonce
    payer.until("it is refused", lambda: payer.refusal(value=2, nonce="0x1")["reason"] == "nonce_pending")
    payer.stop()
    payer.start().pay("unrelated", 3)
    assert payer.paid() == [3] and len(payer.gateway.signed) == 1


def test_a_payment_that_waits_polls_with_dry_runs_and_asks_for_a_signature_only_once_it_is_approved(office, payer):
    def real_and_dry():
        runs = [json.loads(body).get("dry_run", False) for path, body in [*payer.gateway.bodies] if path == "/sign"]
        return runs.count(False), runs.count(True)

    request = payer.start().order("polled invoice", "2 ETH")["request"]
    payer.until("it has polled twice", lambda: real_and_dry()[1] >= 5)  # the first is refused until the log is read
    assert real_and_dry()[0] == 0
    office.approve(request)
    assert mine_all(payer, 1) == [LARGE]
    assert real_and_dry()[0] == 1


def test_a_dry_run_names_the_request_that_waits_and_its_progress(own_payer):
    def dry_run():
        answer = office.wallet.call("/sign", dry_run=True, **asked)
        return answer["decision"], answer.get("request"), answer.get("progress")

    office = own_payer.office
    office.members.load(office.instance, office.RULE | {"chain_ids": [CHAIN_ID], "passkeys": 0},
                        approvers=[each.entry for each in office.people])
    asked = office.payment(chainId=CHAIN_ID, to=ANN)
    assert dry_run() == ("approval_required", None, None)
    request = office.ask(asked)
    assert dry_run() == ("approval_required", request, None)
    office.inbox.approve(request, office.dora)
    decision, named, progress = dry_run()
    assert (decision, named) == ("approval_required", request) and "2 approvals (1 so far)" in progress
    in_batch, = office.wallet.call("/sign/batch", requests=[asked | {"dry_run": True}])["results"]
    assert (in_batch["request"], in_batch["progress"]) == (request, progress)
    office.inbox.approve(request, office.erik)
    assert dry_run() == ("sign", None, None)


def test_a_quorum_file_from_before_a_change_of_members_fails_the_health_check_with_that_cause(own_payer):
    own_payer.gateway.changes["/uploads"] = lambda answer: answer | {"uploads": []}  # or it would follow the change
    run(own_payer, "cp trial.quorum old.quorum; renclave join trial --name dave --no-passphrase")
    payer, office = own_payer.start("--quorum", "old.quorum"), own_payer.office
    assert payer.signer.ask("healthcheck")[0] == 200
    words = json.loads(run(payer, "renclave ceremony members trial.quorum --add dave.pub --remove bob --json"))["words"]
    run(payer, f"for name in alice carol dave; do renclave approve trial.quorum --as $name --words '{words}'; done")
    office.instance.restart("enclave")
    run(payer, "for name in alice dave; do renclave unlock trial.quorum --as $name --machines-gone; done")
    office.members.write(office.RULE | {"approvers": ["alice", "dave"], "passkeys": 0})
    office.members.load_file(office.instance, "alice dave")
    payer.until("the check fails", lambda: payer.signer.ask("healthcheck")[0] == 503)
    assert "quorum file" in json.dumps(payer.signer.ask("healthcheck")[1])
    payer.stop()
    assert payer.start().signer.ask("healthcheck")[0] == 200


def test_a_signer_that_starts_during_a_freeze_takes_a_cancellation(own_payer):
    payer = own_payer.start()
    freeze(payer)
    assert payer.order("mistake", "0.2 ETH")["reason"] == "frozen"
    payer.restart()
    payer.cancel("mistake")
    unfreeze(payer)
    payer.reaches("mistake", "cancelled")
    payer.order("next", "0.1 ETH")
    assert mine_all(payer, 1) == [10**17]


def test_a_signer_that_starts_beside_a_locked_enclave_takes_cancellations_and_pays_the_rest_after_the_unlock(own_payer):
    payer, office = own_payer.start(), own_payer.office
    office.instance.restart("enclave")
    for name, amount, fields in ("mistake", 2, {}), ("row", 3, {"list": "June"}), ("by hand", 4, {}), ("kept", 1, {}):
        assert payer.order(name, f"0.{amount} ETH", **fields)["goes_on"]
    payer.kill()
    by_hand = office.trial.run(payer.gateway.url, f"renclave payments cancel 'by hand' --yes {payer.own_options}", 1)
    assert "The cancellation is stored" in by_hand.stderr
    signer = payer.start().signer
    assert signer.ask("ready") == (503, {"status": "awaiting_enclave"})
    assert payer.order("new")["reason"] == "gateway_unavailable" and "kept" in payer.tool("list").stdout
    assert "The cancellation is stored" in payer.tool("cancel mistake --yes", code=1).stderr
    rows = signer.ask("lists/cancel", {"list": "June", "payments": [{"id": "unseen", "to": "Ann", "amount": "1 ETH"}]})
    assert {row["id"]: row["outcome"] for row in rows[1]["payments"]} == {"unseen": "invalid", "row": "awaits_log"}

    office.trial.unlock(office.instance)
    assert office.inbox.call("/rules", office.rules)[0] == 200
    wait_until("the signer is ready", lambda: signer.ask("ready")[0] == 200)
    for name in "mistake", "row", "by hand":
        payer.reaches(name, "cancelled")
    assert mine_all(payer, 1) == [10**17] and len(payer.gateway.signed) == 1
    payer.stop()
