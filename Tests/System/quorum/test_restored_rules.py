# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""After a restart, unlock loads the rules that its members stand behind, or says why it cannot."""

from people import FILE, restart


def test_rules_that_were_in_force_are_never_called_a_draft(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    company.load_rules(alice, carol)
    bob.run(first, "rules", "show", "--quorum", FILE)
    company.replace(carol, "dave", alice, bob)
    restart(first)
    said = company.unlock(first, alice, bob).stderr
    assert "not loaded" in said and "forget" not in said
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
