# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""After a restart, unlock loads the rules that its members stand behind, or says why it cannot."""

import pytest
from calls import information
from people import FILE, restart


def test_rules_that_were_in_force_are_never_called_a_draft(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    company.load_rules(alice, carol)
    bob.run(first, "rules", "show", "--quorum", FILE)
    company.replace(carol, "dave", alice, bob)
    restart(first)
    said = company.unlock(first, alice, bob).stderr
    assert "weren't loaded" in said and "forget" not in said
    assert "forget" not in bob.run(None, "rules", "approve", "rules.json", "--quorum", FILE, "--yes", code=1).stderr
    carol.send("rules.json", bob)
    assert "not a draft" in bob.run(None, "rules", "forget", "rules.json", "--yes").stderr
    # Alice has seen only her own approval.
    assert "may have finished" in alice.run(None, "rules", "forget", 2, "--quorum", FILE, "--yes").stderr


def test_rules_that_earlier_members_approved_are_no_draft(company):
    alice, bob, carol = company.people
    company.approve_rules(carol, alice)
    company.replace(carol, "dave", alice, bob)
    assert "not a draft" in alice.run(None, "rules", "forget", 1, "--quorum", FILE, "--yes").stderr


@pytest.mark.parametrize("is_replaced", [False, True])
def test_rules_that_every_member_forgot_do_not_come_back_from_the_gateway(company, is_replaced):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    company.approve_rules(alice, bob)
    restart(first)
    bob.run(first, "unlock", FILE)
    for person in alice, bob:
        person.run(None, "rules", "forget", "rules.json", "--yes")
        (person.home / "rules.json.approvals").unlink()
    if is_replaced:
        with (alice.home / "rules.json").open("a") as draft:
            draft.write(" ")
        alice.run(None, "rules", "approve", "rules.json", "--quorum", FILE, "--yes")
    restart(first)
    company.unlock(first, alice, carol if is_replaced else bob)
    assert information(first)["rules"].get("version") == (None if is_replaced else 1)


def test_the_last_member_is_told_if_the_rules_of_another_lack_approvals(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    restart(first)
    assert "The rules weren't loaded. Version 1" in company.unlock(first, alice, carol).stderr
    assert "Version 1 of the rules is active" in bob.run(first, "unlock", FILE).stderr


def test_unlock_says_so_if_no_member_knows_any_rules(company):
    assert "won't sign anything until it has rules" in company.unlock(company.first, company.carol).stderr


def test_the_line_of_a_member_who_does_not_reach_the_gateway_brings_their_rules(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    company.load_rules(carol, bob)
    restart(first)
    alice.run(first, "unlock", FILE)
    alice.send(FILE, bob)
    line = bob.run(None, "unlock", FILE).stdout.strip()
    assert "Version 2 of the rules is active" in alice.run(first, "unlock", FILE, "--add", line).stderr
