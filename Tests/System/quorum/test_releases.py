# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A new release meets a change of members, or is dropped before enough members have approved it."""

import json

import pytest
from instances import another_build
from people import FILE, restart


@pytest.fixture
def newer(company):
    return company.start("newer", another_build(company.folder))


def propose(person, newer):
    """Return the words of the new release."""
    return json.loads(person.run(newer, "ceremony", "update", FILE, "--json").stdout)["words"]


def test_a_change_of_members_at_the_old_release_leads_to_another_update(company, newer):
    alice, bob, carol, first = *company.people, company.first
    company.approve(propose(alice, newer), alice, bob, at=newer)
    bob.send(FILE, alice, carol)
    alice.run(newer, "unlock", FILE, "--from", first.url)
    assert "ceremony update again" in carol.run(first, "ceremony", "members", FILE, "--remove", "bob").stderr
    dave = company.replace(carol, "dave", alice, bob)
    for options in [], [], ["--from", first.url]:
        said = alice.run(newer, "unlock", FILE, *options, code=1).stderr
        assert "renclave ceremony update" in said and "--rollback" not in said
        restart(newer)
    company.approve(propose(alice, newer), alice, dave, at=newer)
    dave.run(newer, "unlock", FILE, "--from", first.url)


def test_a_member_forgets_a_release_that_no_one_else_approved(company, newer):
    alice, bob, _, first = *company.people, company.first
    restart(first)
    alice.run(first, "unlock", FILE)  # This saves the enclave's attestation in the file.
    company.approve(propose(alice, newer), alice, at=newer)
    said = alice.run(None, "unlock", FILE, code=1).stderr
    assert "The gateway can't be reached" in said and "forget" not in said
    restart(first)
    said = alice.run(first, "unlock", FILE, code=1).stderr
    assert "renclave ceremony forget" in said and "--rollback" not in said
    alice.run(None, "ceremony", "forget", FILE, "--yes")
    company.unlock(first, alice, bob)


def test_a_release_that_a_member_has_seen_finished_is_not_forgotten(company, newer):
    alice, bob, carol, first = *company.people, company.first
    company.approve(propose(alice, newer), alice, bob, at=newer)
    bob.send(FILE, alice)
    restart(first)
    assert "forget" not in alice.run(first, "unlock", FILE, code=1).stderr
    for person in alice, bob:
        assert "haven't approved any manifest that is still waiting" in person.run(
            None, "ceremony", "forget", carol.file, "--yes", code=1).stderr


def test_forgetting_a_proposal_does_not_lead_behind_the_members_before_it(company, newer):
    alice, bob, carol = company.people
    company.replace(carol, "dave", alice, bob)
    company.approve(propose(alice, newer), alice, at=newer)
    assert "is older" in alice.run(None, "ceremony", "forget", carol.file, "--yes", code=1).stderr
