# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""True answers never give a second grant, and members always get one."""

import datetime

from budget_trial import ETHER, left
from instances import wait_until
from people import FILE
from world import World

GRANT = "budget", "grant", "--quorum", FILE, "--yes", "--machines-gone"


def crash_holder(world):
    world.holder.end("enclave")
    world.mend()


def with_a_grant_that_ends(world):
    """4 ETH are spent under it. A slow machine gets more time."""
    for seconds in 4, 16, 50:
        end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
        world.change_rules(world.first, world.alice, world.bob, valid_until=end.strftime("%Y-%m-%dT%H:%M:%SZ"))
        if "reason" not in world.pay(world.first, 4 * ETHER):
            break
    world.mend()
    wait_until("the grant ends", lambda: world.first.status["custody"] == "ended", 0.2)
    return world


def test_a_hidden_holder_that_has_restarted_since_the_approval_is_not_gone(fleet):
    for machine in fleet.machines:
        machine.end(is_planned=True)
        fleet.mend()
    fleet.holder.end("gateway")
    other = next(each for each in fleet.machines if each.is_reachable)
    for person in fleet.alice, fleet.bob:
        assert "The grant wasn't approved" in fleet.grant(other, person)


def test_a_holder_that_hands_over_while_members_are_at_the_question_keeps_the_only_grant(fleet):
    holder, second, third = fleet.machines
    holder.relay.is_cut, fleet.stops_machines, fleet.has_copies = True, lambda: "planned", lambda: True
    shown = []

    def let_bob_answer_first(_question):
        fleet.at_question = lambda question: None
        shown.append(fleet.grant(third, fleet.bob))

    fleet.at_question = let_bob_answer_first
    shown.append(fleet.grant(third, fleet.alice))
    assert all("is held by" in each and "You're approving a grant" not in each for each in shown)
    assert sorted(each.status["custody"] for each in (second, third)) == ["held", "none"]


def test_a_listed_run_that_hides_during_the_question_stops_the_approval(fleet):
    crash_holder(fleet)
    fleet.at_question = lambda question: "additional files" in question and fleet.machines[2].end("gateway")
    assert "has stopped responding" in fleet.grant(fleet.first, fleet.alice)


def test_members_at_two_gateways_approve_the_same_run_also_at_the_same_time(fleet):
    crash_holder(fleet)

    def let_bob_answer_first(_question):
        fleet.at_question = lambda question: None
        fleet.grant(fleet.machines[2], fleet.bob)

    fleet.at_question = let_bob_answer_first
    assert "is held by" in fleet.grant(fleet.machines[1], fleet.alice)
    assert left(fleet.first)[0] == "6 ETH"


def test_a_gateway_without_its_enclave_passes_the_grant_to_a_peer(fleet):
    fleet.first.end("enclave")
    fleet.grant(fleet.first, fleet.alice)
    assert "is held by" in fleet.grant(fleet.first, fleet.bob)


def test_approvals_for_two_runs_are_named_with_the_way_out(fleet):
    crash_holder(fleet)
    places = (fleet.machines[1], fleet.alice), (fleet.machines[2], fleet.bob)
    fleet.grant(*places[0])
    fleet.machines[1].end("gateway")  # with Alice's offer
    fleet.mend()
    fleet.grant(*places[1])
    assert "for different enclaves: alice for the run" in fleet.grant(*places[0])
    fleet.recover(*places)
    fleet.check()


def test_two_holders_after_a_false_answer_are_reported(fleet):
    fleet.first.relay.is_cut = True
    for person in fleet.alice, fleet.bob:
        person.run(fleet.machines[1], *GRANT)
    fleet.mend()
    for options in [], ["--json"]:
        ran = fleet.carol.run(fleet.first, "budget", "show", "--quorum", FILE, *options, code=1)
        assert "2 enclaves hold a grant" in ran.stderr
    shown = " ".join(fleet.carol.run(fleet.first, "status", code=None).stdout.split())
    assert "Ready no 2 enclaves hold a grant" in shown and "Kill these enclaves" in shown
    assert "limits ARE NOT ENFORCED" in shown


def test_a_new_grant_replaces_an_ended_one_so_that_no_old_renewal_revives_it(homes, stack):
    world = with_a_grant_that_ends(World(homes, stack, 2))
    first, second = world.machines
    world.draft_rules(first, world.alice, world.bob)
    world.load_without_grant(first, world.bob)
    wait_until("the rules arrive", lambda: second.status["rules_version"] == world.members.version, 0.1)
    world.change_member(first, world.carol)
    for person in world.alice, world.people[2]:
        world.grant(second, person)
    world.tool(world.bob, first, "rules", "load", "rules.json")
    assert [first.status["custody"], second.status["custody"]] == ["held", "none"]


def test_after_rules_have_lapsed_and_a_restart_the_log_tells_what_is_spent(homes, stack):
    world = with_a_grant_that_ends(World(homes, stack, 1))
    world.first.end("enclave")
    world.mend()
    world.unlock(world.first, world.alice, world.bob)
    world.draft_rules(world.first, world.alice, world.carol)
    assert '4 ETH from "daily" (according to the audit log)' in world.said
    world.load_without_grant(world.first, world.carol)
    for person in world.bob, world.carol:
        person.run(world.first, *GRANT, "--spent", world.first.log)
    assert left(world.first)[0] == "6 ETH"
