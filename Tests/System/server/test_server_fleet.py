# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Three servers with a budget of 10 ETH, of which 4 are spent. The first holds the grant."""

import json
import shutil

import pytest
from budget_trial import ETHER
from fleet_faults import Events
from instances import ROOT, ask, wait_until
from machines import Machine
from people import FILE, Person, has_key
from server_world import ServerWorld

GRANT = "budget", "grant", "--quorum", FILE, "--yes", "--machines-gone", "--spent-from-gateway"
FREEZE = "freeze", "--quorum", FILE, "--yes"


@pytest.fixture
def three(server_homes, folder, stack):
    def three(auto_unlock):
        world = ServerWorld(server_homes(folder, auto_unlock), stack, 3, auto_unlock).begin()
        assert refusal(world, world.first, 4 * ETHER) is None
        return world, *world.machines

    return three


def refusal(world, machine, amount=1):
    return world.pay(machine, amount).get("reason")


def power_cut(world, *returning):
    for machine in world.machines:
        machine.end()
    for machine in returning:
        machine.revive()


def is_on(machine, metric):
    return f"\n{metric} 1" in ask(machine.port, "GET", "/metrics")[2].decode()


def assert_one_budget(world):
    assert [refusal(world, each) for each in world.machines] == [None] * 3
    assert [refusal(world, each, 6 * ETHER) for each in world.machines] == ["over_budget"] * 3


def agree(world, at, *proposal):
    words = json.loads(world.alice.run(at, "ceremony", proposal[0], FILE, *proposal[1:], "--json").stdout)["words"]
    world.approve(words, world.alice, world.bob, at=at)
    world.bob.send(FILE, world.alice)


def test_within_the_hour_members_unlock_any_machine_without_a_question(three):
    world, first, second, _ = three(auto_unlock=False)
    power_cut(world, *world.machines)
    assert is_on(first, "renclave_grant_stored")
    assert 'the machine "i0" has the grant stored' in world.alice.run(second, *GRANT, code=1).stderr
    world.at_question = pytest.fail
    assert 'The limits continue where they were if "i0" is unlocked' in world.unlock(second, world.alice)
    assert "budget grant" not in world.unlock(second, world.bob)
    world.settle()
    assert_one_budget(world)


def test_a_holder_counts_as_gone_only_after_an_hour_and_then_returns_without_the_grant(three):
    world, first, second, _ = three(auto_unlock=True)
    first.end()
    shown = " ".join(world.alice.run(second, "status", "--quorum", FILE).stdout.split())
    assert 'Ready no No running enclave may spend the budgets. First start "i0"' in shown
    shown = world.grant(second, world.alice)
    assert 'NO PROOF from: "i0"' in shown and "The grant wasn't approved" in shown
    first.stay_off_for_an_hour()
    world.has_copies = lambda: True
    for person in world.alice, world.bob:
        world.grant(second, person)
    world.mend()
    assert world.holder is second
    assert_one_budget(world)


def test_a_locked_peer_with_the_grant_prevents_a_second_one_also_after_its_removal(three):
    world, first, second, _ = three(auto_unlock=False)
    agree(world, second, "machines", "--remove", "i0")
    first.end()
    assert 'NO PROOF from: "i0"' in world.grant(second, world.alice)
    first.revive()
    assert "The budget grant is stored on" in world.pay(second, 1)["error"]
    for command, code in ("budget show", 0), ("status", 0), ("doctor", 1):
        shown = world.alice.run(second, *command.split(), "--quorum", FILE, code=code).stdout
        assert 'the machine "i0" has the grant stored' in shown and "budget grant" not in shown
    assert 'the machine "i0" has the grant stored' in world.alice.run(second, *GRANT, code=1).stderr
    first.erase()
    first.revive()
    for person in world.alice, world.bob:
        person.run(second, *GRANT[:-1], "--spent", first.log)
    assert (refusal(world, second), refusal(world, second, 6 * ETHER)) == (None, "over_budget")
    assert not has_key(first)


def test_a_machine_that_unlocked_itself_waits_for_a_peer_or_a_member(three):
    world, first, second, _ = three(auto_unlock=True)
    first.settings["READY_STATE"] = "ReadyToSign"
    for tell_floor in second.revive, lambda: world.carol.run(first, "unlock", FILE):
        power_cut(world, first)
        assert refusal(world, first) == "floor_unknown"
        assert not first.is_ready() and is_on(first, "renclave_floor_unknown")
        tell_floor()
        first.wait()
        assert refusal(world, first) is None


def test_an_event_calls_the_members_if_no_peer_can_tell_the_floor(three, stack):
    world, first, *others = three(auto_unlock=True)
    events = stack.enter_context(Events().running())
    first.settings["WEBHOOK_URL"] = events.url
    for machine in others:
        machine.end("enclave")
    first.end()
    first.revive()
    assert events.wait("members.needed", cause="floor_unknown")["data"]["command"] == "renclave unlock"
    assert refusal(world, first) == "floor_unknown"


def test_a_machine_that_missed_a_freeze_learns_it_from_a_member_or_from_a_locked_peer(three):
    world, first, second, third = three(auto_unlock=True)
    first.end()
    third.end()
    lines = world.carol.run(second, *FREEZE, code=1).stdout.splitlines()
    assert lines[1:] == ['Frozen: the machine "i1"', 'NOT FROZEN: the machine "i0"', 'NOT FROZEN: the machine "i2"']
    world.freeze_knowers = {world.carol}

    power_cut(world, third)
    assert "frozen by carol since" in world.carol.run(third, "unlock", FILE).stderr
    assert refusal(world, third) == "frozen"

    second.stay_off_for_an_hour()
    del second.settings["PEERS"]
    power_cut(world, first, second)
    wait_until("it has the freeze", lambda: refusal(world, first) == "frozen", 0.05)
    assert second.is_locked


def test_locked_machines_store_a_freeze_and_pass_it_on_and_its_member_remembers_it(three):
    world, first, second, third = three(auto_unlock=False)
    power_cut(world, second, third)
    assert 'NOT FROZEN: the machine "i0"' in world.carol.run(second, *FREEZE, code=1).stdout
    first.revive()
    wait_until("it has the freeze", lambda: first.is_frozen, 0.05)
    assert world.carol.run(second, *FREEZE).stdout.count("Confirmed by the machine") == 3

    power_cut(world)
    for machine in first, second:
        machine.lose_freeze_files()
    second.erase()
    for machine, people in (second, [world.carol, world.bob]), (first, [world.alice, world.bob]):
        power_cut(world, machine)
        assert "frozen by carol since" in world.unlock(machine, *people)
        assert refusal(world, machine) in ("frozen", "bad_caller")
    world.change_rules(first, world.alice, world.bob)
    assert refusal(world, first) is None


def test_a_holder_that_cannot_write_or_has_no_peer_keeps_the_grant_when_it_stops(three):
    world, first, second, third = three(auto_unlock=True)
    first.break_disk()
    assert refusal(world, first, ETHER) == "state_unwritable" and is_on(first, "renclave_state_unwritable")
    assert "holds the budget grant but can't sign" in world.pay(second, 1)["error"]
    first.end(is_planned=True)
    assert [each.status["custody"] for each in (second, third)] == ["none", "none"]
    power_cut(world, first)
    first.end(is_planned=True)
    log = first._log.read_text()
    assert "stays on this machine" in log and "will be lost when this enclave stops" not in log
    world.mend()
    wait_until("all resume", lambda: not any(each.report["awaits_floor"] for each in world.machines), 0.05)
    assert_one_budget(world)


def test_a_stored_update_reaches_a_machine_that_was_off_and_both_releases_join(three):
    world, first, second, third = three(auto_unlock=False)
    third.end()
    second.use_another_build()
    second.end()
    second.revive()
    agree(world, second, "update")
    world.mend()
    nonce = first.report["stored"]["manifest_nonce"]
    wait_until("it has the manifest", lambda: third.report["stored"]["manifest_nonce"] == nonce, 0.05)
    assert_one_budget(world)


def test_a_removal_reaches_the_machines_also_with_a_change_of_level(three):
    world, first, second, third = three(auto_unlock=True)
    second.end()
    agree(world, first, "machines", "--remove", "i2")
    third.end()
    first.end("enclave")
    agree(world, first, "update", "--no-auto-unlock")
    second.revive()
    removal = json.loads(world.bob.run(second, "ceremony", "machines", FILE, "--json", code=1).stdout)["removal"]
    assert removal["outstanding_machines"] == ["i0"]


def test_the_orders_that_a_gateway_and_a_member_have_kept_open(folder, stack):
    member = Person("carol", folder)
    shutil.copytree(ROOT / "Tests/Vectors/files/10/freeze", member.home / ".local", dirs_exist_ok=True)
    refused = member.run(None, "rules", "approve", ".local/rules.json", "--quorum", f".local/{FILE}", "--yes", code=1)
    assert "has frozen version 1" in refused.stderr
    shutil.copy(member.home / ".local/audit.jsonl.freeze", folder)
    machine = Machine("audit", folder, stack)
    machine.revive()
    freezes = json.loads(ask(machine.port, "GET", "/budgets/offers")[2])["freezes"]
    assert {(each["member_alias"], json.loads(each["text"])["draft_version"]) for each in freezes} == {("carol", 1)}
