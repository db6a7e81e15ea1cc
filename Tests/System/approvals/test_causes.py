# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Everyone is told why a request waits, and the audit log tells what became of it."""

import csv
import io
import json
import shutil

import pytest
from approvers import Inbox, Office
from audit_chain import verified_entries
from budget_trial import ASSETS, DAILY, PAYOUTS, SUBJECTS, TOKEN, ether, load, start_fleet
from calls import LARGE, SMALL, entries, payment
from instances import ROOT

TRANSFERS = {"chain_ids": [1], "contract": TOKEN, "method": "transfer(address,uint256)"}
TOKENS = SUBJECTS | TRANSFERS | {"name": "tokens", "max_amount": "800 USD", "max_fee": "0.01 ETH",
                                 "budgets": ["dollars"]}
BUDGETS = DAILY | {"limit": "1 ETH"}, {"name": "dollars", "limit": "1000 USD", "window": "24h"}
RULES = TOKENS, PAYOUTS, Office.RULE | TRANSFERS | {"name": "large tokens"}, Office.RULE


def dollars(amount, nonce):
    return payment(0, to=TOKEN, nonce=nonce, gasPrice=0, data=f"0xa9059cbb{'11' * 20:0>64}{amount * 10**6:064x}")


def story(office, request):
    """The entries of one request in the inbox."""
    key = office.inbox[request]["key"]
    return [entry for entry in entries(office.instance) if entry.get("request_key") == key]


def kinds(log):
    return [entry["kind"] for entry in log]


def cause(answer):
    return {name: value for name, value in answer["because"].items() if name != "text"}


@pytest.fixture(scope="module")
def office(share, ceremony):
    """Its budgets have 0.1 ETH and 300 USD left."""
    shared = share(ceremony)
    office = Office(shared.members, shared.instance)
    load(shared.members, shared.instance, *RULES, budgets=BUDGETS, approvers=[each.entry for each in office.people])
    office.wallet.call("/sign/batch", requests=[ether(0.9, 0), dollars(700, 1)])
    return office


@pytest.mark.parametrize(("asked", "rule", "budget", "left", "needed"), [
    (ether(0.2, 2), "payouts", "daily", "0.1 ETH", "0.2 ETH"),
    (dollars(400, 3), "tokens", "dollars", "300 USD", "400 USD")])
def test_a_short_budget_is_told_everywhere_and_the_signature_names_its_approvers(
        office, asked, rule, budget, left, needed):
    text = f'The budget "{budget}" has {left} left, but this request needs {needed}.'
    because = {"reason": "over_budget", "rule": rule, "budget": budget, "left": left, "text": text}
    before = len(entries(office.instance))
    assert office.wallet.call("/sign", **asked, dry_run=True)["because"] == because
    first = office.wallet.refuses("approval_required", "/sign", **asked)
    waiting = first["request"]
    assert first["because"] == office.inbox[waiting]["because"] == because
    assert budget not in office.inbox[waiting]["text"]
    assert text in " ".join(office.trial.run(office.instance.url, "renclave inbox").stdout.split())

    again = office.wallet.refuses("approval_required", "/sign", **asked)
    in_batch, = office.wallet.call("/sign/batch", requests=[asked])["results"]
    assert all((each["request"], each["because"]) == (waiting, because) for each in (again, in_batch))
    assert "receipt" not in again
    office.inbox.approve(waiting, office.dora, office.fay)
    signed = office.wallet.call("/sign", **asked)
    assert kinds(entries(office.instance)[before:]) == ["wait", "approval", "approval", "signature"]
    wait, signature = story(office, waiting)
    assert (wait["hash"], wait["text"], wait["because"]) == (first["receipt"]["hash"], "waits for 2 approvals", because)
    assert signature["approved_by"] == ["dora", "fay"] and "charged" not in signature

    shown = office.trial.run("", "renclave audit show first.jsonl").stdout
    assert f"because: {text}" in shown and "approved by dora, fay" in shown and "refused" not in shown
    rows = csv.DictReader(io.StringIO(office.trial.run("", "renclave audit show first.jsonl --csv").stdout))
    approvers = {row["transaction_id"]: row["approved_by"] for row in rows}
    assert approvers[signed["transaction_id"]] == "dora, fay" and "" in approvers.values()


def test_without_a_short_budget_the_nearest_earlier_rule_and_its_condition_are_told(office):
    answer = office.wallet.refuses("approval_required", "/sign", **dollars(801, 4))
    assert cause(answer) == {"reason": "not_permitted", "rule": "tokens", "condition": "max_amount"}
    assert "801 USD" in answer["because"]["text"]
    assert story(office, answer["request"])[0]["because"] == answer["because"]


def test_the_tool_tells_a_caller_why_a_payment_waits(office):
    office.trial.write("short.json", ether(0.3, 90)["transaction"])
    command = ("renclave wallet sign --caller payouts.pem --type hot --data 1 --chain ethereum --yes "
               "--transaction short.json")
    assert "would wait for approvals" in office.trial.run(office.instance.url, f"{command} --dry-run", 1).stdout
    assert 'The budget "daily" has 0.1 ETH left' in office.trial.run(office.instance.url, command, 1).stderr


def test_a_rejection_is_entered_once_with_its_person_and_reason(office):
    asked, reason = dollars(500, 5) | {"note": "rent"}, 'not "ours"'
    waiting = office.ask(asked)
    assert office.inbox.reject(waiting, office.fay, reason)[0] == 200
    assert office.inbox.reject(waiting, office.dora, "too late")[1]["reason"] == "request_closed"
    for _ in range(2):
        office.wallet.refuses("rejected", "/sign", **asked)
    wait, rejection = story(office, waiting)
    assert (rejection["kind"], rejection["text"]) == ("rejection", f"fay rejected the request {waiting}")
    assert (rejection["rejected_by"], rejection["rejection_reason"]) == ("fay", reason)
    assert all(rejection[name] == wait[name] for name in ("caller", "rule", "operation", "note"))
    assert f"reason: {json.dumps(reason)}" in office.trial.run("", "renclave audit show first.jsonl").stdout
    assert verified_entries(office.instance.settings["AUDIT_FILE"])


def test_a_flexible_payment_waits_once_for_all_its_nonces_and_again_after_it_was_paid(office):
    terms = {"flexible": {"id": "invoice", "max_fee": "0.02 ETH"}}
    waiting, = {office.ask(ether(3, nonce) | terms) for nonce in (10, 11)}
    office.inbox.approve(waiting, office.dora, office.erik)
    office.wallet.call("/sign", **ether(3, 12) | terms)
    second, = {office.ask(ether(3, nonce) | terms) for nonce in (13, 14)}
    told = story(office, waiting)
    assert second != waiting and kinds(told) == ["wait", "signature", "wait"]
    assert "have paid for another transaction" in told[2]["text"] and told[2]["because"]["budget"] == "daily"


def test_a_batch_enters_each_wait_once_and_no_refusal_for_what_it_signs(office):
    requests = [ether(4, 20), dollars(600, 21), ether(4, 20)]
    before = len(entries(office.instance))
    results = office.wallet.call("/sign/batch", requests=requests)["results"]
    assert [each["because"]["budget"] for each in results] == ["daily", "dollars", "daily"]
    office.inbox.approve(results[1]["request"], office.dora, office.erik)
    assert [each["status"] for each in office.wallet.call("/sign/batch", requests=requests)["results"]] == [
        403, 200, 403]
    assert kinds(entries(office.instance)[before:]) == ["wait", "wait", "approval", "approval", "signature"]


def test_a_missing_grant_is_told_until_a_budget_is_short_and_that_cause_outlives_restarts(own_office):
    office, asked = own_office, dollars(400, 0)
    office.load(*RULES, assets=ASSETS, budgets=BUDGETS)  # only the tool delivers the grant
    for _ in range(2):
        answer = office.wallet.refuses("approval_required", "/sign", **asked)
        assert cause(answer) == {"reason": "no_grant", "rule": "tokens"} and "budget grant" in answer["hint"]
    in_batch, = office.wallet.call("/sign/batch", requests=[asked])["results"]
    waiting = answer["request"]
    assert in_batch["because"] == office.inbox[waiting]["because"] == answer["because"]
    assert [entry["because"] for entry in story(office, waiting)] == [answer["because"]]

    office.instance.restart("enclave")
    office.trial.unlock(office.instance)  # with a grant
    office.wallet.call("/sign", **dollars(700, 1))
    assert office.ask(asked) == waiting
    office.instance.restart("gateway")
    assert office.inbox[waiting]["because"]["left"] == "300 USD" and office.ask(asked) == waiting
    office.inbox.approve(waiting, office.dora, office.erik)
    office.wallet.call("/sign", **asked)
    assert kinds(story(office, waiting)) == ["wait", "wait", "signature"]
    assert "refusal" not in kinds(verified_entries(office.instance.settings["AUDIT_FILE"]))


def test_a_rule_that_always_demands_approvals_has_no_cause_and_new_rules_enter_the_wait_again(own_office):
    office = own_office
    office.load(Office.RULE, SMALL)
    answer = office.wallet.refuses("approval_required", "/sign", **payment(101))
    assert "because" not in answer | office.inbox[answer["request"]]
    office.load(SMALL, Office.RULE)
    assert office.ask(payment(101)) == answer["request"]
    assert office.inbox[answer["request"]]["because"]["condition"] == "max_value"
    assert ["because" in entry for entry in story(office, answer["request"])] == [False, True]


def test_in_a_fleet_only_the_holder_of_the_grant_enters_a_wait(trial, stack):
    (holder, other, _), _, members = start_fleet(trial, stack, LARGE)
    wallet = members.caller(other)
    wallet.call("/sign", **ether(9, 0))
    wallet.call("/sign/batch", requests=[ether(0.5, 1)])
    for _ in range(2):
        assert wallet.refuses("approval_required", "/sign", **ether(2, 2))["because"]["left"] == "0.5 ETH"
    assert [[entry["kind"] for entry in entries(each) if "caller" in entry] for each in (holder, other)] == [
        ["signature", "signature", "wait"], []]


def test_a_log_and_an_inbox_of_version_11_still_open(trial):
    old = ROOT / "Tests/Vectors/files/11/waits"
    shown = trial.run("", f"cd '{old}'; renclave audit show audit.jsonl --quorum trial.quorum").stdout
    assert all(words in shown for words in (
        'because: The budget "daily" has 0.1 ETH left', "approved by dora, fay", 'reason: "wrong invoice"'))
    shutil.copy(old / "audit.jsonl.inbox", trial.folder / "old.jsonl.inbox")
    with trial.new_instance("old", AUDIT_FILE=str(trial.folder / "old.jsonl")).running() as instance:
        assert [(each["state"], each["because"]["reason"]) for each in Inbox(instance).all().values()] == [
            ("signed", "over_budget"), ("rejected", "not_permitted")]


def test_a_caller_that_asks_again_over_budget_cannot_hide_the_rejection(office):
    def ask(nonce, note):
        asked = ether(0.3, nonce) | {"payment_id": "twice", "note": note}
        return office.wallet.refuses("approval_required", "/sign", **asked)["request"]

    office.inbox.reject(ask(40, "rent"), office.dora, 'Paid". Or "not')
    again = ask(41, "not a duplicate")
    assert ask(41, "not a duplicate") == again
    because = office.inbox[again]["because"]
    assert (because["reason"], because["budget"]) == ("rejected", "daily")
    assert because["text"] == r'dora rejected it before: "Paid\". Or \"not". Over the "daily" limit.'
