# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A stop reaches the audit log and the gateway that signs, which enforces it for every caller of that address."""

import json

import pytest
from approvers import Office, start_two
from calls import SMALL, entries, information, payment
from instances import ROOT, ask, wait_until

BOTH = {"callers": ["payouts", "second"]}


def stops(kind, *names):
    return {"chain": "ethereum", "chain_id": "1",
            "stops": [{"payment_id": name, "kind": kind, "terms": "5f" * 16} for name in names]}


@pytest.fixture
def office(trial, members, instance):
    members.callers += [json.loads(trial.run("", f"renclave caller create {name}").stdout)
                        for name in ("second", "stranger")]
    office = Office(members, instance)
    office.load(SMALL | BOTH, Office.RULE | BOTH)
    return office


def test_stops_and_rejections_count_for_every_caller_of_an_address(office):
    instance, first = office.instance, office.wallet
    second, stranger = (office.members.caller(instance, name) for name in ("second", "stranger"))
    held = payment() | {"payment_id": "rejected", "require_approvals": True}
    request, twin = office.ask(held), office.ask(held, second)
    office.inbox.reject(request, office.dora, "Duplicate")
    assert twin not in office.inbox.all()
    second.refuses("rejected", "/sign", payment_id="rejected", **payment())

    stranger.refuses("not_permitted", "/stops", **stops("cancel", "paid"))
    office.trial.run(instance.url, "renclave freeze --as alice --yes")
    address = first.call("/stops", **stops("correct", "corrected"))["address"]
    payer = {"chain": "ethereum", "chain_id": "1", "from": address}
    assert [each["payer"] for each in entries(instance) if each["kind"] in ("rejection", "stop")] == [payer, payer]
    office.trial.run(instance.url, "for name in alice bob; do renclave unfreeze --as $name --yes; done")
    instance.restart("gateway")
    corrected = payment() | {"payment_id": "corrected"}
    assert second.call("/sign", dry_run=True, **corrected)["stopped"] == "correct"
    second.refuses("payment_stopped", "/sign", **corrected)
    office.inbox.approve(office.ask(corrected | {"require_approvals": True}, second), office.dora, office.erik)
    assert second.call("/sign", require_approvals=True, **corrected)["signature"]
    assert second.call("/sign", payment_id="paid", **payment())["signature"]
    shown = office.trial.run("", f"renclave audit show {instance.settings['AUDIT_FILE']}").stdout
    assert 'correct: payment ID "corrected"' in shown


def test_a_stop_goes_to_the_holder_of_the_grant_and_outdates_other_positions(trial, stack):
    office, other = start_two(trial, stack)
    office.load_budget("10 ETH")
    wallet = office.members.caller(other)
    address = office.wallet.call("/derive-address", chain="ethereum")["address"]
    body = json.dumps(wallet.source | stops("cancel", "a", "b"))

    def stop(instance, position):
        headers = wallet.headers("/stops", body) | {"Renclave-Position": f"1 {address} {position}"}
        return json.loads(ask(instance.port, "POST", "/stops", body, headers)[2])

    wait_until("it has the budget", lambda: information(other)["rules"]["version"] == office.members.version)
    first = stop(office.instance, "0-0")["position"]
    recorded = stop(office.instance, first)
    assert "receipt" in recorded and stop(office.instance, first)["reason"] == "log_unread"
    wallet.call("/stops", **stops("hold", "c"))
    assert stop(office.instance, recorded["position"])["reason"] == "log_unread"
    assert [[len(each["stops"]) for each in entries(instance) if each["kind"] == "stop"]
            for instance in (office.instance, other)] == [[2, 1], []]


def test_a_log_of_version_36_still_opens(trial):
    old = ROOT / "Tests/Vectors/files/36/stops"
    shown = trial.run("", f"cd '{old}'; renclave audit show audit.jsonl --quorum trial.quorum").stdout
    assert 'cancel: payment ID "INV-7"' in shown and "dora rejected" in shown
