# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A caller asks, people approve or reject, and the caller asks again."""

import hashlib
import json
import re

import pytest
from approvers import ORIGIN, PRESENT, VERIFIED, Inbox, KeyHolder, Office, PasskeyHolder
from calls import Wallet, entries, payment
from eth_account import Account
from instances import ROOT, ask


def test_the_caller_only_asks_again(office):
    request = office.payment() | {"note": "rent"}
    waiting = office.ask(request)
    entry, text = office.inbox[waiting], office.inbox.text(waiting)
    assert hashlib.sha256(entry["text"].encode()).hexdigest().startswith(waiting) and entry["state"] == "waiting"
    assert (text["caller"], text["rule"], text["note"], text["approvals_needed"]) == ("payouts", "large", "rent", 2)
    assert entry["approvers"] == Office.RULE["approvers"]
    paid, = (line["text"] for line in text["summary"] if line["label"] == "Pay")
    assert paid.startswith("1.0") and paid.endswith("to 0x" + "11" * 20)
    office.inbox.approve(waiting, office.dora)
    again = office.wallet.refuses("approval_required", "/sign", **request)
    assert again["request"] == waiting and "Needs 2 approvals (1 so far)" in again["error"]
    assert office.inbox.approve(waiting, office.fay)["state"] == "approved"
    signed = office.wallet.call("/sign", **request)
    assert Account.recover_transaction(signed["signed_transaction"]) == signed["address"]
    assert [each["text"] for each in entries(office.instance)[-3:-1]] == [
        "dora approved", "fay approved with a passkey"]
    assert entries(office.instance)[-1]["operation"] == text["hash"]
    entry = office.inbox[waiting]
    assert (entry["state"], entry["transaction_id"]) == ("signed", signed["transaction_id"])
    assert office.wallet.call("/sign", **request)["signed_transaction"] == signed["signed_transaction"]


def test_a_rejection_tells_who_and_why(office):
    request = office.payment()
    waiting = office.ask(request)
    office.inbox.approve(waiting, office.dora, office.erik)
    assert office.inbox.reject(waiting, KeyHolder("fay"), "no")[1]["reason"] == "bad_approval"
    assert office.inbox.reject(waiting, office.fay, "wrong <b>invoice</b>")[1]["state"] == "rejected"
    status, answer = office.wallet.ask("/sign", request)
    assert (status, answer["reason"], answer["request"]) == (403, "rejected", waiting)
    assert (answer["rejected_by"], answer["rejection_reason"]) == ("fay", "wrong <b>invoice</b>")
    assert office.inbox.try_to_approve(waiting, office.gus)[1]["reason"] == "request_closed"
    assert office.ask(request | {"note": "corrected"}) != waiting


@pytest.mark.parametrize("change", [{"nonce": 1}, {"gasPrice": 2}, {"to": "0x" + "22" * 20}, {"gas": 21001}])
def test_without_flexible_an_approval_covers_the_exact_bytes(office, change):
    request = office.payment()
    waiting = office.ask(request)
    office.inbox.approve(waiting, office.dora, office.erik)
    assert office.ask(request | {"transaction": request["transaction"] | change}) != waiting


@pytest.mark.parametrize(("flaw", "words"), [
    ({"origin": "https://console.example.evil.example"}, "a page other than"),
    ({"origin": "http://console.example"}, "a page other than"), ({"site": "example"}, "a site other than"),
    ({"flags": PRESENT}, "without user verification"), ({"flags": VERIFIED}, "without user verification"),
    ({"type": "webauthn.create"}, "webauthn.get"), ({"challenge": "AAAA"}, "a different message"),
    ({"crossOrigin": True}, "frame"), ({"crossOrigin": "false"}, "frame"), ({"topOrigin": ORIGIN}, "frame")])
def test_a_flawed_assertion_does_not_count(office, flaw, words):
    waiting = office.ask(office.payment())
    status, answer = office.inbox.try_to_approve(waiting, office.fay, **flaw)
    assert (status, answer["reason"]) == (422, "bad_approval") and words in answer["error"]
    assert not office.inbox[waiting]["approvals"]


def test_an_approval_of_another_text_or_by_a_stranger_does_not_count(office):
    waiting = office.ask(office.payment())
    changed = office.inbox[waiting]["text"].replace("0x1111", "0x2222")
    for person in office.dora, office.fay:
        assert office.inbox.try_to_approve(waiting, person, changed)[1]["reason"] == "bad_approval"
    for person, reason in [(KeyHolder("dora"), "bad_approval"), (PasskeyHolder("fay"), "bad_approval"),
                           (PasskeyHolder("dora"), "bad_approval"), (KeyHolder("fay"), "bad_approval"),
                           (KeyHolder("mallory"), "unknown_member"), (KeyHolder("bob"), "unknown_member")]:
        assert office.inbox.try_to_approve(waiting, person)[1]["reason"] == reason
    assert office.inbox.try_to_approve("00" * 16, office.dora, changed)[1]["reason"] == "unknown_request"


def test_a_person_counts_once_and_passkeys_only_up_to_their_number(office):
    for people in [office.dora, office.dora], [office.fay, office.fay], [office.fay, office.gus]:
        request = office.payment()
        assert office.inbox.approve(office.ask(request), *people)["state"] == "waiting"
        office.ask(request)


def test_the_enclave_counts_for_itself_whatever_the_inbox_says(office):
    """A peer's copy is not verified when it comes."""
    request = office.payment()
    waiting = office.ask(request)
    entry = office.inbox.approve(waiting, office.dora)
    forged = entry["approvals"][0] | {"name": "erik"}
    assert office.inbox.call("/inbox/copies", {"requests": [entry | {"approvals": [forged]}]})[0] == 200
    assert office.inbox[waiting]["state"] == "approved"
    assert office.ask(request) == waiting
    assert [(each["name"], "void" in each) for each in office.inbox[waiting]["approvals"]] == [
        ("dora", False), ("erik", True)]
    office.inbox.approve(waiting, office.erik)
    office.wallet.call("/sign", **request)


def test_a_file_of_an_offline_member_counts_beside_the_inbox(office):
    request = office.payment()
    answer = office.wallet.refuses("approval_required", "/sign", **request)
    files = office.members.approvals(answer)
    # Bob is a member, but not among this rule's approvers.
    assert office.ask(request | files) == answer["request"]
    office.inbox.approve(answer["request"], office.fay)
    office.wallet.call("/sign", **request | files)
    assert office.inbox[answer["request"]]["state"] == "signed"


def test_a_removed_approver_does_not_count(own_office):
    office = own_office
    office.load()
    request = office.payment()
    waiting = office.ask(request)
    office.inbox.approve(waiting, office.dora, office.fay)
    office.load(Office.RULE | {"approvers": ["dora", "erik", "gus"]}, people=[office.dora, office.erik, office.gus])
    assert office.ask(request) == waiting and office.inbox[waiting]["state"] == "waiting"
    assert office.inbox.try_to_approve(waiting, office.fay)[1]["reason"] == "unknown_member"
    office.inbox.approve(waiting, office.gus)
    office.wallet.call("/sign", **request)


def test_by_default_only_the_keys_of_members_count(own_office):
    office = own_office
    alice = PasskeyHolder("alice", member=hashlib.sha256(bytes.fromhex(office.trial.public_key("alice"))).hexdigest())
    rule = {name: value for name, value in Office.RULE.items() if name not in ("approvers", "passkeys")}
    office.load(rule | {"approvals": 1}, people=[alice, office.dora])
    waiting = office.ask(office.payment())
    assert office.inbox.try_to_approve(waiting, office.dora)[1]["reason"] == "unknown_member"
    assert "Passkey approvals don't count" in office.inbox.try_to_approve(waiting, alice)[1]["error"]
    office.load(rule | {"approvals": 1, "passkeys": 1}, people=[alice, office.dora])
    request = office.payment()
    office.inbox.approve(office.ask(request), alice)
    office.wallet.call("/sign", **request)


def test_the_inbox_outlives_the_gateway_and_a_slow_caller_gets_its_signature(own_office):
    office = own_office
    office.members.callers[1]["calls_per_minute"] = 2  # the gateway's repeat would be the third
    office.load(Office.RULE | {"callers": ["payouts", "slow"]})
    slow, request = office.members.caller(office.instance, "slow"), office.payment(flexible=True)
    waiting, rejected = office.ask(request, slow), office.ask(office.payment())
    office.inbox.approve(waiting, office.dora, office.fay)
    office.inbox.reject(rejected, office.erik, "no")
    before = office.inbox.all()
    office.instance.kill("gateway")
    office.instance.start("gateway")
    office.instance.wait(lambda: office.instance.is_ready() and office.inbox.all() == before)
    slow.call("/sign", **request)


def test_a_full_inbox_says_so_and_a_list_blocks_no_single_payment_and_no_other_caller(own_office):
    office, listed = own_office, {"list": "March"}
    office.load(Office.RULE | {"callers": ["payouts", "slow"]})
    for _ in range(22):
        office.wallet.call("/sign/batch", requests=[office.payment() | listed for _ in range(128)])
    request = office.payment() | listed
    answer, waiting = office.wallet.refuses("approval_required", "/sign", **request), [*office.inbox.all()]
    assert "request" not in answer and "inbox is full" in answer["error"] and len(waiting) == 2816
    office.ask(payment() | listed, office.members.caller(office.instance, "slow"))
    assert b"renclave_approvals_waiting 2818" in ask(office.instance.port, "GET", "/metrics")[2]
    office.inbox.reject(waiting[0], office.dora, "no")
    office.ask(request)
    office.ask(office.payment())


def refusal_of(document, office):
    approvals = [{"member_alias": "alice", "signature": "00" * 64}]
    answer = Wallet(office.instance).refuses("bad_rules", "/rules", document=json.dumps(document), approvals=approvals)
    return answer["error"]


@pytest.mark.parametrize(("change", "words"), [
    (lambda office: {"people": [office.dora, office.dora]}, "duplicate name or key"),
    (lambda office: {"people": [office.dora.entry | {"name": "twin"}, office.dora]}, "duplicate name or key"),
    (lambda _: {"people": [{"name": "dora"}]}, "public_key"),
    (lambda _: {"people": [PasskeyHolder("fay", "http://console.example")]}, "origin"),
    (lambda _: {"people": [PasskeyHolder("fay", "https://console.example/")]}, "origin"),
    (lambda _: {"rule": {"passkeys": 3}}, "passkeys"), (lambda _: {"rule": {"approvers": ["dora"]}}, "fewer"),
    (lambda _: {"rule": {"allows": ["delegate"]}}, "only members")])
def test_rules_with_unsound_approvers_are_refused(office, change, words):
    change = change(office)
    people = [getattr(each, "entry", each) for each in change.get("people", office.people)]
    document = office.members.document(Office.RULE | change.get("rule", {}), approvers=people)
    assert words in refusal_of(document, office)


def test_the_key_of_a_member_under_another_name_is_refused(office):
    twin = {"name": "alice2", "public_key": office.trial.public_key("alice")}
    document = office.members.document(Office.RULE, approvers=[twin]) | {"version": 99}
    assert "the same key as the member alice" in refusal_of(document, office)


def test_only_the_pages_of_passkeys_may_call_and_only_the_consoles_routes(office):
    def allowed(method, path, origin):
        status, fields, _ = ask(office.instance.port, method, path, None,
                                {"Origin": origin, "Sec-Fetch-Site": "cross-site"})
        return status, fields.get("Access-Control-Allow-Origin")

    for path in "/inbox", "/overview", "/activity", "/budgets":
        assert allowed("GET", path, ORIGIN) == allowed("OPTIONS", path, ORIGIN) == (200, ORIGIN)
        assert allowed("GET", path, "https://evil.example") == (403, None)
    assert allowed("OPTIONS", "/inbox/approve", ORIGIN) == (200, ORIGIN)
    for method, path in ("POST", "/sign"), ("OPTIONS", "/sign"), ("GET", "/rules/offers"), ("POST", "/inbox/copies"):
        assert allowed(method, path, ORIGIN) == (403, None)


def test_the_console_gets_instances_rules_and_totals(own_office):
    office = own_office
    office.load(Office.RULE, Office.RULE | {"name": "other"})
    for value in 10**18, 5 * 10**17:
        office.inbox.approve(office.ask(payment(value)), office.dora, office.erik)
        signed = office.wallet.call("/sign", **payment(value))
        activity = office.inbox.call("/activity")[1]
        assert activity["signatures"][0]["transaction_id"] == signed["transaction_id"]
    assert sum(day["signatures"] for day in activity["days"]) == 2
    assert sum(float(total["amount"]) for day in activity["days"] for total in day["totals"]) == 1.5
    overview = office.inbox.call("/overview")[1]
    assert [(each["state"], each["rules_version"]) for each in overview["instances"]] == [("ApplicationReady", 1)]
    assert {"label": "Rule 2", "text": "other"} in overview["rules"]["words"]
    assert [(each["name"], "member" in each, each.get("origin")) for each in overview["rules"]["people"][2:6]] == [
        ("carol", True, None), ("dora", False, None), ("erik", False, None), ("fay", False, ORIGIN)]


def test_rules_and_an_inbox_of_version_7_still_open(trial):
    old = ROOT / "Tests/Vectors/files/7"
    assert "finance" in trial.run("", f"cd '{old}'; renclave rules check rules.json --quorum trial.quorum").stdout
    # The entries have ended long ago, and the gateway cannot verify that.
    lines = (old / "audit.jsonl.inbox").read_text()
    trial.write("old.jsonl.inbox", re.sub(r'(valid_until_ms\\":)\d+', r"\g<1>4102444800000", lines))
    with trial.new_instance("old", AUDIT_FILE=str(trial.folder / "old.jsonl")).running() as instance:
        kept = Inbox(instance).all().values()
    assert [(each["state"], [approval["name"] for approval in each["approvals"]]) for each in kept] == [
        ("signed", ["auditor", "finance"]), ("rejected", []), ("waiting", ["auditor"])]
