# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A gateway that fails to list what it keeps for members doesn't pass for one that keeps nothing."""

from json_servers import HostileGateway
from people import FILE, restart
from proposals import NORTHWIND, Board


def test_unlock_names_each_lookup_that_fails(company, stack, subtests):
    board = Board(company).open()
    alice, bob, carol = company.people
    hostile = stack.enter_context(HostileGateway(board.gateway).running())
    board.propose_receiver(alice, "Northwind", NORTHWIND, "--approve")
    restart(board.gateway)

    def unlock(failing, code):
        hostile.refusals = {failing: (503, "busy")}
        return " ".join(alice.run(hostile, "unlock", FILE, "--skip-proposals", code=code).stderr.split())

    with subtests.test("the freezes, before a share is sent"):
        assert "Couldn't read the stored freezes from the gateway. It is refused." in unlock("/budgets/offers", 1)

    with subtests.test("the proposals, before a share is sent"):
        assert "Couldn't read the proposals from the gateway. It is refused." in unlock("/proposals", 1)

    with subtests.test("the rules, whose budgets may need a grant"):
        company.unlock(board.gateway, bob, carol)
        assert "Couldn't read the stored rules from the gateway. It is refused." in unlock("/rules/offers", 0)
