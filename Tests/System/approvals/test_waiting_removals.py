# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""No one ends a freeze by accident: with approvals that don't name it, or while a removal is waiting."""

import json

import pytest
from json_servers import HostileGateway
from people import restart
from proposals import FIRST, NORTHWIND, SOUTH, Board


def test_a_freeze_ends_only_for_members_who_name_the_waiting_removal(company, stack, subtests):
    board, (alice, bob, carol) = Board(company).open(), company.people
    hostile = stack.enter_context(HostileGateway(board.gateway).running())

    def unfreeze(person, *options, at=board.gateway, code=1):
        ran = person.run(at, "unfreeze", "--yes", *options, code=code)
        return " ".join((ran.stdout + ran.stderr).split())

    alice.run(board.gateway, "freeze", "--yes")
    addition = board.propose_receiver(carol, "Northwind", NORTHWIND)
    new_key = json.loads(alice.run(None, "caller", "create", "fresh").stdout)["public_key"]
    board.edit(alice, "add", "caller", "payouts", "--replace", "--public-key", new_key)
    removal = board.propose(alice, "--approve", "--lift-freeze")

    with subtests.test("unfreeze names it, and no proposal that only adds"):
        refusal = unfreeze(bob)
        assert f"--without-proposal {removal}" in refusal and "DIFFERENT KEY" in refusal and addition not in refusal
        unfreeze(bob, "--without-proposal", addition)

    with subtests.test("nor does the approval of other rules end the freeze"):
        assert f"--without-proposal {removal}" in board.approve(bob, addition, "--lift-freeze", code=1)

    with subtests.test("a failed lookup isn't an empty inbox"):
        hostile.refusals = {"/proposals": (503, "busy")}
        assert "Couldn't read the proposals" in unfreeze(bob, at=hostile)

    with subtests.test("a gateway can't hide it from a member who has approved it"):
        hostile.refusals, hostile.changes = {}, {"/proposals": lambda _: {"proposals": []}}
        assert removal in unfreeze(alice, at=hostile)

    assert board.pay(FIRST) == "frozen"
    for person in bob, carol:
        unfreeze(person, "--without-proposal", removal, code=0)
    assert board.pay(FIRST) == "signed"


@pytest.mark.parametrize("is_loaded_from_file", [False, True])
def test_a_proposal_without_approvals_does_not_bring_back_a_key_that_was_replaced_meanwhile(
        company, is_loaded_from_file):
    board, (alice, bob, carol) = Board(company).open(), company.people
    alice.run(board.gateway, "freeze", "--yes")
    new_key = json.loads(alice.run(None, "caller", "create", "fresh").stdout)["public_key"]
    board.edit(alice, "add", "caller", "payouts", "--replace", "--public-key", new_key)
    removal = board.propose(alice)
    addition = board.propose_receiver(carol, "Northwind", NORTHWIND)
    assert board.listed()[addition]["version"] > board.listed()[removal]["version"]
    if is_loaded_from_file:
        carol.run(board.gateway, "inbox", "reject", removal, "--reason", "by file instead", "--yes")
        with (alice.home / "rules.json").open("a") as file:
            file.write("\n")  # No proposal has this very text.
        alice.run(None, "rules", "approve", "rules.json", "--yes", "--keep-frozen")
        for name in "rules.json", "rules.json.approvals":
            alice.send(name, bob)
        bob.run(None, "rules", "approve", "rules.json", "--yes", "--keep-frozen")
        bob.run(board.gateway, "rules", "load", "rules.json")
    else:
        for person in alice, bob:
            board.approve(person, removal, "--keep-frozen")

    assert "is outdated" in board.approve(bob, addition, "--lift-freeze", code=1)
    for person in bob, carol:
        person.run(board.gateway, "unfreeze", "--yes")


def test_approvals_end_a_freeze_only_if_they_name_it(company, subtests):
    board = Board(company).open()
    (alice, bob, carol), gateway = board.company.people, board.gateway
    proposal = board.propose_receiver(alice, "Northwind", NORTHWIND, "--approve")
    with HostileGateway(gateway).running() as hostile:
        hostile.refusals = {"/rules": (503, "busy")}
        board.approve(bob, proposal, at=hostile, code=1)
        kept = json.loads([body for path, body in hostile.bodies if path == "/rules" and body][-1])
    carol.run(gateway, "freeze", "--yes")

    with subtests.test("approvals from before the freeze"):
        assert board.call("/rules", kept)[0] == 200 and board.pay(NORTHWIND) == "frozen"

    with subtests.test("members approve again"):
        assert "add --lift-freeze" in board.approve(alice, proposal, code=1)
        shown = board.at_terminal(alice, "inbox", "approve", proposal, answers=[("END THE FREEZE, and", "yes")])
        assert "FROZEN by carol since" in shown and "1 of 2 required members have agreed to resume" in shown
        assert board.pay(FIRST) == "frozen"
        board.approve(bob, proposal, "--lift-freeze")
        assert board.pay(NORTHWIND) == "signed"

    with subtests.test("the old freeze does not block these rules after a restart"):
        restart(gateway)
        board.company.unlock(gateway, carol, alice)
        assert board.version() == 2

    with subtests.test("members change the rules and stay frozen"):
        alice.run(gateway, "freeze", "--yes")
        waiting = board.propose_receiver(alice, "South", SOUTH, "--approve", "--keep-frozen")
        assert "The new rules are loaded" in board.approve(bob, waiting, "--keep-frozen")
        assert board.pay(SOUTH) == "frozen"

    with subtests.test("the same rules under a higher version end it"):
        again = board.propose(alice, "--approve", "--lift-freeze")
        assert "The new rules are active" in board.approve(bob, again, "--lift-freeze")
