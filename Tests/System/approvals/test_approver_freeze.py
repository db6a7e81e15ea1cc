# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An approver with may_freeze stops all signing. A stored order without an ID voids a version."""

import json

import pytest
from approvers import PRESENT, Inbox, KeyHolder, PasskeyHolder
from budget_trial import PAYOUTS, ether, load
from calls import SMALL, Wallet, entries, information, payment
from fleet_faults import BudgetFleet
from instances import ROOT, wait_until


def freeze(members, instance, person, number=1, quorum_key=None, **flaws):
    order = {"freeze": f"{number:032x}", "since_ms": number}
    message = f"renclave/approver-freeze/v2\0{quorum_key or members.quorum_key}\0{order['freeze']}\0{number}"
    return Inbox(instance).call("/freeze/approver", order | person.sign(message.encode(), **flaws))


def freeze_without_id(office, version):
    """A member's order as gateways have stored it."""
    return office.inbox.call("/freeze", {"order": office.members.order_without_id(version), "runs": []})


def is_frozen(instance):
    return information(instance).get("rules", {}).get("frozen", False)


@pytest.fixture
def fay():
    return PasskeyHolder("fay", may_freeze=True)


def test_members_end_a_stolen_passkeys_flood_by_removing_it(own_office, fay):
    office = own_office
    office.load(SMALL, people=[fay])
    assert freeze(office.members, office.instance, fay, quorum_key="00" * 32)[1]["reason"] == "bad_approval"
    statuses = [freeze(office.members, office.instance, fay, number)[0] for number in range(20)]
    assert statuses == [200] * 16 + [403] * 4
    office.members.version += 1
    office.trial.write("rules.json", office.members.document(SMALL))
    office.trial.run(office.instance.url, "for name in alice bob; do renclave rules approve rules.json --as $name "
                                          "--yes; done; renclave rules load rules.json")
    assert freeze(office.members, office.instance, fay, 21)[1]["reason"] == "unknown_member"
    office.wallet.call("/sign", **payment())


def test_an_order_without_an_id_voids_the_rules_that_it_names_and_no_later_ones(own_office):
    office, instance = own_office, own_office.instance
    office.load(SMALL)
    for _ in range(2):
        status, answer = freeze_without_id(office, 1)
        assert (status, [json.loads(run["text"])["frozen"] for run in answer["runs"]]) == (200, [True])
    office.wallet.refuses("frozen", "/sign", **payment())
    wait_until("it is in the log", lambda: entries(instance)[-1]["kind"] != "rules", 0.05)
    assert [each["text"] for each in entries(instance) if each["kind"] == "freeze"] == [
        "was frozen by alice: version 1 of the rules is void"]

    office.load(SMALL)
    freeze_without_id(office, 1)
    office.wallet.call("/sign", **payment())


def test_unfreeze_ends_an_order_without_an_id_with_the_same_rules_under_a_higher_version(own_office):
    office, instance = own_office, own_office.instance
    document = office.load(SMALL)["document"]
    freeze_without_id(office, 1)
    assert "1 of 2" in office.trial.run(instance.url, "renclave unfreeze --as alice --yes").stdout
    office.wallet.refuses("frozen", "/sign", **payment())
    ran = office.trial.run(instance.url, "renclave unfreeze --as bob --yes")
    assert "The new rules are active" in ran.stdout
    assert json.loads(office.inbox.call("/rules")[1]["document"]) == json.loads(document) | {"version": 2}
    office.wallet.call("/sign", **payment())


def test_no_other_signature_freezes(own_office, fay):
    office, instance = own_office, own_office.instance
    assert freeze(office.members, instance, fay)[1]["reason"] == "rules_required"
    office.load(SMALL, people=[fay, PasskeyHolder("hal", may_freeze=True)])
    office.load(SMALL, people=[fay, office.gus])
    for person, flaws, reason in [
            (office.gus, {}, "unknown_member"), (PasskeyHolder("hal"), {}, "unknown_member"),
            (KeyHolder("alice"), {}, "unknown_member"), (PasskeyHolder("fay"), {}, "bad_approval"),
            (fay, {"origin": "https://evil.example"}, "bad_approval"), (fay, {"flags": PRESENT}, "bad_approval")]:
        assert freeze(office.members, instance, person, **flaws)[1]["reason"] == reason
    by_hash = fay.sign(b"renclave/approver-freeze/v1\0" + b"00" * 32) | {"rules_hash": "00" * 32}
    assert office.inbox.call("/freeze/approver", by_hash)[1]["reason"] == "unknown_field"
    office.wallet.call("/sign", **payment())


def test_it_reaches_peers_and_outlives_the_enclaves(trial, stack, fay):
    fleet = BudgetFleet(trial, stack, 2)
    first, second = fleet.instances
    load(fleet.members, first, PAYOUTS, approvers=[fay.entry])
    document = Inbox(first).call("/rules")[1]["document"]
    wait_until("both have the rules", lambda: Inbox(second).call("/rules")[1].get("document") == document, 0.05)
    assert len(freeze(fleet.members, second, fay)[1]["runs"]) == 2 and is_frozen(first) and is_frozen(second)
    fleet.events.wait("enclave.frozen")
    for each in fleet.instances:
        each.kill("gateway", "enclave")
    first.start("enclave", "gateway")
    wait_until("the enclave answers", lambda: "state" in information(first), 0.05)
    trial.unlock(first)
    wait_until("it is frozen again", lambda: is_frozen(first), 0.05)
    assert fleet.members.caller(first).ask("/sign", ether(1, 0))[1]["reason"] == "frozen"


def test_an_approver_with_a_key_freezes_with_the_tool(own_office):
    office, run = own_office, own_office.trial.run
    run("", "renclave key generate dora --no-passphrase")
    entry = {"name": "dora", "public_key": (office.trial.folder / "dora.pub").read_text().strip()}
    command = "renclave freeze --key dora.secret --yes"
    office.members.load(office.instance, SMALL, approvers=[entry])
    assert "may_freeze" in run(office.instance.url, command, code=1).stderr
    office.members.version += 1
    office.trial.write("rules.json", office.members.document(SMALL, approvers=[entry | {"may_freeze": True}]))
    shown = run(office.instance.url, "for name in alice bob; do renclave rules approve rules.json --as $name --yes; "
                                     "done; renclave rules load rules.json").stderr
    assert 'PERMITS MORE  The approver "dora" has gained permission to FREEZE' in shown
    assert "approvals never count" not in shown
    assert run(office.instance.url, command).stdout.startswith("Payments are frozen.")
    office.wallet.refuses("frozen", "/sign", **payment())


def test_approvals_of_a_proposal_lift_only_a_freeze_that_they_name(own_office, fay):
    office, members, gateway = own_office, own_office.members, Wallet(own_office.instance)
    office.load(SMALL, people=[fay])
    members.version += 1
    assert gateway.call("/rules", **members.approved(members.document(SMALL, approvers=[fay.entry]), lifts_freeze=0))
    freeze_without_id(office, 2)
    members.version += 1
    early, late = (members.approved(members.document(SMALL), lifts_freeze=number) for number in (1, 2))
    gateway.refuses("frozen", "/rules", **early)
    gateway.refuses("frozen", "/rules", **late | {"approvals": [early["approvals"][0], late["approvals"][1]]})
    for change in {"lifts_freeze": 2}, {"lifts_freeze": None}:
        changed = [each | change for each in early["approvals"]]
        gateway.refuses("bad_approval", "/rules", **early | {"approvals": changed})
    gateway.call("/rules", **late)
    office.wallet.call("/sign", **payment())
    assert office.inbox.call("/rules")[1] == late


def test_rules_and_approvals_of_version_15_still_open(trial):
    old = f"cd '{ROOT}/Tests/Vectors/files/15/decisions'; renclave"
    checked = " ".join(trial.run("", f"{old} rules check rules.json --quorum trial.quorum").stdout.split())
    assert "may FREEZE" in checked and "with 1 approval and within" in checked
    log = trial.run("", f"{old} audit show audit.jsonl --quorum trial.quorum").stdout
    assert "was frozen by the approver fay" in log
