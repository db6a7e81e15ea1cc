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
