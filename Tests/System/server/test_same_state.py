# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A member who has missed a change, or whose freeze has missed the gateway, can still stop all signing."""

import json
import re

import pytest
from approvers import PasskeyHolder

DOWN = "--url", "http://127.0.0.1:1"


def is_frozen(team):
    return "lift the freeze" in team.run("root", "status", code=None)


@pytest.mark.parametrize("listed", [None, []], ids=["an honest gateway", "one that hides the change"])
def test_a_new_member_who_approved_before_the_others_can_freeze(team, listed):
    team.approve(team.replace_carol(), "dave", "bob")
    assert not is_frozen(team)
    team.show(listed)
    team.run("dave", "freeze", "--yes")
    team.show(None)
    assert is_frozen(team)


def test_a_member_who_has_missed_the_renewal_of_their_key_can_freeze(team):
    renewed = json.loads(team.run("bob", "join", "treasury", "--renew", "--no-passphrase", "--json"))["words"]
    team.approve(team.propose("bob", "members", "--add", "bob", "--words", renewed), "alice")
    team.run("bob", "freeze", "--yes", "--quorum", team.file("bob"), *DOWN, code=1)
    team.run("bob", "freeze", "--yes")
    assert is_frozen(team)
    assert "renclave freeze" not in team.run("bob", "status", code=None), "the order with the old key is settled too"


def test_a_freeze_is_sent_first_and_fails_while_a_machine_that_only_the_gateway_lists_lacks_it(team, stack):
    team.gateway.refusals["/machines/manifest"] = 503, "unavailable"
    team.add_machine(stack)
    team.gateway.bodies.clear()
    assert 'NOT FROZEN: the machine "spare"' in team.run("carol", "freeze", "--yes", code=1)
    assert "freeze" in team.gateway.bodies[0][0]


@pytest.mark.parametrize("command", [["status"], ["inbox"], ["drill"], ["rules", "show"]], ids=" ".join)
def test_the_next_command_delivers_a_freeze_that_missed_the_gateway(team, command):
    team.run("carol", "freeze", "--yes", "--quorum", team.file("carol"), *DOWN, code=1)
    assert not is_frozen(team)
    assert "Delivered the freeze" in team.run("carol", *command, code=None)
    assert is_frozen(team)
    for name in "alice", "bob":
        team.run(name, "unfreeze", "--yes")
    assert "freeze" not in team.run("carol", *command, code=None).replace(str(team.folder), "")
    assert not is_frozen(team)


def test_a_freeze_ends_only_for_members_who_name_the_waiting_removal_of_a_member(team):
    team.run("bob", "freeze", "--yes")
    team.replace_carol()
    assert "renclave unfreeze" not in team.run("bob", "status", code=None)
    refusal = " ".join(team.run("bob", "unfreeze", "--yes", code=1).split())
    assert 'It removes the key of "carol"' in refusal
    named = re.search(r"--without-proposal \w+", refusal)[0].split()
    team.run("bob", "unfreeze", "--yes", *named)
    assert "The freeze has ended" in team.run("carol", "unfreeze", "--yes", *named)


def test_status_fails_while_the_gateway_keeps_a_freeze_from_its_enclave(team):
    team.gateway.refusals["/machines/freeze"] = 503, "unavailable"
    team.run("carol", "freeze", "--yes", code=1)
    assert "Stop the enclave that missed a freeze" in team.run("carol", "status", code=1)


def test_status_tells_a_member_of_a_passkey_that_waits_to_be_added(team):
    team.run("alice", "rules", "new")
    proposal = re.search(r"inbox approve (\w+)", team.run("alice", "rules", "propose", "--approve"))[1]
    team.run("bob", "inbox", "approve", proposal, "--yes")
    assert team.call("alice", "/passkeys", PasskeyHolder("fay").entry)[0] == 200
    assert "renclave rules add approver fay --propose" in team.run("bob", "status", code=None)
