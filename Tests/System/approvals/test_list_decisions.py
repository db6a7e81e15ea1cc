# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a list's approval covers, whatever a gateway or a page claims."""

import hashlib
import json

import pytest
from approvers import Office, approval_of
from instances import ROOT
from json_servers import HostileGateway


def sign_list(person, *messages):
    """One touch for four messages, as docs/internals/formats.md describes it. Returns the fields for each."""
    def parent(*children):
        return hashlib.sha256(b"\1" + b"".join(sorted(children))).digest()

    leaves = [hashlib.sha256(b"\0" + message).digest() for message in messages]
    halves = parent(*leaves[:2]), parent(*leaves[2:])
    signed = person.sign(b"renclave/list/v1\0" + parent(*halves))
    return [signed | {"list_path": (leaves[place ^ 1] + halves[1 - place // 2]).hex()} for place in range(4)]


@pytest.fixture
def rows(own_office):
    """Five requests, each with its ID in the inbox."""
    own_office.load(Office.RULE | {"passkey_lists": True})
    payments = [own_office.payment() | {"list": "May", "payment_id": f"P-{row}"} for row in range(5)]
    return [(payment, own_office.ask(payment)) for payment in payments]


def test_one_touch_covers_exactly_its_decisions_and_only_while_the_rule_opts_in(own_office, rows):
    office, inbox, ids = own_office, own_office.inbox, [request for _, request in rows]
    rejection = b"renclave/rejection/v1\0" + inbox[ids[3]]["text"].encode() + b"\0twice"
    signed = sign_list(office.fay, *(approval_of(inbox[each]["text"]) for each in ids[:3]), rejection)

    def decide(*decisions):
        results = inbox.call("/inbox/decisions", {"decisions": decisions})[1]["results"]
        return [each.get("state") or each["reason"] for each in results]

    assert decide(
        signed[3] | {"request": ids[3]}, signed[0] | {"request": ids[4]}, signed[1] | {"request": ids[0]},
        signed[0] | {"request": ids[0], "list_path": ""}, signed[0] | {"request": ids[0], "list_path": "00"},
        office.fay.sign(approval_of(inbox[ids[4]]["text"])) | {"request": ids[4], "list_path": ""},
    ) == ["bad_approval"] * 6
    assert decide(*(signed[row] | {"request": ids[row]} for row in (0, 1)),
                  signed[3] | {"request": ids[3], "reason": "twice"}) == ["waiting", "waiting", "rejected"]
    for request in ids[:2]:
        inbox.approve(request, office.dora)
    assert office.wallet.call("/sign", **rows[0][0])["signed_transaction"]
    office.wallet.refuses("rejected", "/sign", **rows[3][0])
    again = inbox[office.ask(rows[3][0] | {"note": "Please"})]
    assert "list" not in again and "rejected" in again["warning"]

    office.load()
    assert [office.ask(rows[row][0]) for row in (1, 2)] == ids[1:3]
    assert decide(signed[2] | {"request": ids[2]}) == ["bad_approval"]


def test_a_gateway_that_adds_changes_or_repeats_a_row_gets_no_other_approval(own_office, rows, stack):
    gateway = stack.enter_context(HostileGateway(own_office.instance).running())
    *honest, hidden = own_office.inbox.all().values()

    def run(words, shown, code=0):
        gateway.changes["/inbox"] = lambda answer: answer | {"requests": shown}
        return own_office.trial.run(gateway.url, f"renclave inbox {words}", code).stdout

    def decided():
        return [each["request"] for path, body in gateway.bodies if path == "/inbox/decisions"
                for each in json.loads(body)["decisions"]]

    approve = f"approve {json.loads(run('show --list May --json', honest))['payments']['id']} --as alice --yes"
    run(approve, [*honest, hidden], code=1)
    run(approve, [*honest[1:], honest[0] | {"text": hidden["text"]}], code=1)
    run(approve, [*honest[1:], honest[0] | {"request": hidden["request"]}], code=1)
    run(f"{approve} --reject P-9 --reason typo", honest, code=1)
    run("approve --list May --as alice --yes", honest, code=2)
    assert not decided()
    run(approve, honest * 2)
    run(approve, [own_office.inbox[each["request"]] for each in honest])
    assert decided() == [request for _, request in rows[:4]]

    del gateway.changes["/inbox"]
    own_office.trial.run(gateway.url, "renclave inbox reject --list May --as bob --yes --reason 'Wrong month'")
    assert {entry["state"] for entry in own_office.inbox.all().values()} == {"rejected"}


def test_rules_of_version_25_open(trial):
    shown = trial.run("", f"env -u RENCLAVE_QUORUM renclave rules check {ROOT}/Tests/Vectors/files/25/rules.json")
    assert "WHOLE LIST" in shown.stdout and "team 30" in shown.stdout


def test_a_member_learns_how_many_approvals_new_rules_void_and_the_rows_say_why_they_ask_again(own_office):
    office = own_office
    office.load()
    requests = [office.payment() | {"payment_id": f"May-{number}"} for number in range(2)]
    for request in requests:
        office.inbox.approve(office.ask(request), office.fay)

    def screen(url, **changes):
        office.members.write(Office.RULE | changes, approvers=[each.entry for each in office.people])
        return office.trial.run(url, "renclave rules approve rules.json --as alice --yes").stderr

    assert "void" not in screen(office.instance.url, approvers=["alice", "dora", "fay"])
    assert "These rules void 2 approvals" in screen(office.instance.url, passkeys=2)
    assert "Can't tell how many pending approvals" in screen("", passkeys=0)
    office.load(Office.RULE | {"passkeys": 2})
    assert office.inbox[office.ask(requests[0])]["approval_loss"] == "rules_changed"
