# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A freeze ends only when enough members agree to end it."""

import json
import pathlib
import re
import shutil

import pytest
from calls import Wallet, entries
from company import NEW_MACHINE, Company
from instances import ROOT, Failure, ask, wait_until
from people import FILE
from world import World

FROZEN = "Signing is frozen by carol since"


def restart(world):
    world.first.end()
    world.mend()


def signs(world, machine=None):
    return "reason" not in world.pay(machine or world.first, 1)


def test_a_false_alarm_ends_with_one_command_for_each_member_at_any_gateway(fleet):
    first, second, third = fleet.machines
    assert "Signing is not frozen" in fleet.unfreeze(first, fleet.alice)
    fleet.freeze(first, fleet.carol)
    for _ in range(2):
        shown = fleet.unfreeze(second, fleet.alice)
        assert "Frozen by carol since" in shown and "1 of 2 required members" in shown and not signs(fleet)
    second.restart("gateway")
    assert "The freeze has ended" in fleet.unfreeze(third, fleet.bob)
    assert all(signs(fleet, each) and each.status["rules_version"] == 1 for each in fleet.machines)
    wait_until("it is in the log", lambda: any("ended the freeze by carol" in each["text"] for each in entries(third)))
    for machine in fleet.machines:
        machine.end()
    fleet.mend()
    assert FROZEN not in fleet.unlock(first, fleet.bob, fleet.carol) and signs(fleet)


def test_the_status_is_not_ready_during_a_freeze(single):
    def readiness():
        pages = [single.alice.run(single.first, "status", *more, code=None).stdout for more in ([], ["--details"])]
        return [re.search(r"(?m)^Ready +(\w+)", page)[1] for page in pages]

    assert readiness() == ["yes", "yes"]
    single.freeze(single.first, single.carol)
    assert readiness() == ["no", "no"]


def test_a_second_freeze_needs_its_own_resumptions(single):
    single.freeze(single.first, single.carol)
    single.unfreeze(single.first, single.alice)
    single.freeze(single.first, single.carol)
    assert "1 of 2 required members" in single.unfreeze(single.first, single.bob) and not signs(single)
    assert "The freeze has ended" in single.unfreeze(single.first, single.alice) and signs(single)


def test_a_member_who_does_not_reach_the_gateway_resumes_through_a_file(single):
    alice, bob, command = single.alice, single.bob, ("unfreeze", "--quorum", FILE, "--yes", "--file", "resume.jsonl")
    single.carol.run(single.first, "freeze", "--quorum", FILE, "--yes")
    alice.run(single.first, *command)
    alice.send("resume.jsonl", bob)
    ran = bob.run(None, *command)
    assert "Frozen by carol since" in ran.stderr and "Send the file to a member" in ran.stdout and not signs(single)
    (alice.home / "resume.jsonl").write_bytes((bob.home / "resume.jsonl").read_bytes()[:-20])
    assert "is damaged" in alice.run(single.first, *command, code=1).stderr
    bob.send("resume.jsonl", alice)
    assert "The freeze has ended" in alice.run(single.first, *command).stdout and signs(single)


@pytest.mark.parametrize("sender", ["tool", "script"])
def test_members_who_are_shown_the_freeze_end_it_by_approving_a_higher_version(single, sender):
    single.freeze(single.first, single.carol)
    single.draft_rules(single.first, single.alice, single.bob)
    assert "FROZEN by carol" in single.said and not signs(single)
    if sender == "tool":
        shown = single.tool(single.bob, single.first, "rules", "load", "rules.json")
        assert "Version 2 of the rules is active" in shown and "The freeze has ended" in shown
    else:
        single.load_without_grant(single.first, single.bob)
    assert signs(single)
    restart(single)
    assert "Version 2 of the rules is active" in single.unlock(single.first, single.bob, single.carol)
    assert signs(single)


def test_rules_that_were_approved_before_the_freeze_load_and_end_nothing(fleet):
    fleet.draft_rules(fleet.first, fleet.alice, fleet.bob)
    fleet.freeze(fleet.first, fleet.carol)
    shown = fleet.tool(fleet.bob, fleet.first, "rules", "load", "rules.json")
    assert "Version 2 of the rules is loaded" in shown and "renclave unfreeze" in shown
    wait_until("all have them", lambda: all(each.status["rules_version"] == 2 for each in fleet.machines), 0.1)
    assert {fleet.pay(each, 1)["reason"] for each in fleet.machines} == {"frozen"}


def test_unlock_does_not_end_a_freeze_with_a_draft_of_other_members(single):
    single.draft_rules(single.first, single.alice, single.bob)
    single.freeze(single.first, single.carol)
    restart(single)
    assert FROZEN in single.unlock(single.first, single.alice, single.bob) and not signs(single)


@pytest.mark.parametrize("reaches_gateway", [True, False])
def test_a_freeze_holds_if_only_the_member_with_the_first_share_knows_it(single, reaches_gateway):
    single.freeze(single.first, single.carol)
    single.lose_freeze_file(single.first)
    if reaches_gateway:
        single.unlock(single.first, single.carol)
        single.first.end("gateway")
        single.first.lose_freeze_files()
        single.mend()
        shown = single.unlock(single.first, single.bob)
    else:
        single.unlock(single.first, single.bob)
        single.bob.send(FILE, single.carol)
        line = single.carol.run(None, "unlock", FILE).stdout.strip()
        shown = single.tool(single.bob, single.first, "unlock", FILE, "--add", line)
    assert FROZEN in shown and not signs(single)


@pytest.mark.parametrize("state", ["locked", "off"])
def test_a_freeze_that_reached_no_enclave_goes_with_its_members_share(single, state):
    restart(single) if state == "locked" else single.first.end()
    assert "Your freeze is saved" in single.carol.run(single.first, "freeze", "--quorum", FILE, "--yes", code=1).stderr
    single.lose_freeze_file(single.first)
    assert FROZEN in single.unlock(single.first, single.carol, single.bob) and not signs(single)
    single.unfreeze(single.first, single.alice, single.bob)
    single.recover((single.first, single.alice), (single.first, single.bob))


def test_after_a_restart_the_log_has_the_rules_whose_second_approver_is_away(single):
    single.freeze(single.first, single.carol)
    single.change_rules(single.first, single.bob, single.carol)
    restart(single)
    assert "Version 2 of the rules is" in single.unlock(single.first, single.bob, single.alice)
    single.recover((single.first, single.alice), (single.first, single.bob))
    assert signs(single)


def test_a_removed_member_cannot_freeze_but_their_earlier_freeze_holds(single):
    alice, bob, carol = single.people
    single.freeze(single.first, carol)
    single.change_member(single.first, carol)
    restart(single)
    assert FROZEN in single.unlock(single.first, alice, bob)
    single.unfreeze(single.first, alice, bob)
    assert not single.first.status["frozen"]
    assert "NOT FROZEN" in carol.run(single.first, "freeze", "--quorum", FILE, "--yes", code=1).stdout
    assert not single.first.status["frozen"]


def test_resumptions_for_different_rules_do_not_add_up(single):
    machine, (alice, bob, carol) = single.first, single.people
    single.freeze(machine, carol)
    single.propose(machine, alice)
    single.propose(machine, bob)
    single.tool(carol, machine, "inbox", "approve", [*single.proposals][-1], "--keep-frozen")
    assert machine.status["rules_version"] == 3 and machine.status["frozen"]
    kept = json.loads(ask(machine.port, "GET", "/budgets/offers")[2])["resumptions"]
    assert [json.loads(each["text"])["rules"]["version"] for each in kept] == [2, 3]
    Wallet(machine).refuses("not_enough_approvals", "/unfreeze", resumptions=kept)
    single.unfreeze(machine, alice)
    assert signs(single)


def test_a_removed_member_ends_no_freeze_through_an_enclave_that_was_not_told(homes, stack):
    world = World(homes, stack, 2).begin()
    (told, untold), (alice, bob, carol) = world.machines, world.people
    world.freeze(told, bob)
    for machine in world.machines:
        del machine.settings["PEERS"]
        machine.end("gateway")
        machine.revive()
    world.unfreeze(untold, alice)
    world.change_member(told, carol)
    world.unfreeze(untold, carol)
    assert not untold.status["frozen"]
    Wallet(told).call("/freeze", runs=json.loads(ask(untold.port, "GET", "/budgets")[2])["runs"])
    assert world.pay(told, 1).get("reason") == "frozen"
    # The tool now sees both statuses, and must not take the freeze for ended.
    told.settings["PEERS"] = untold.url
    told.end("gateway")
    told.revive()
    world.unfreeze(told, bob, world.people[-1])
    assert signs(world, told)


def test_the_freeze_of_another_quorum_key_neither_holds_nor_hides_one(single, trial):
    single.freeze(single.first, single.carol)
    restart(single)
    trial.unlock(single.first)
    assert not single.first.status["frozen"]
    trial.run(single.first.url, f"{NEW_MACHINE} renclave freeze --as carol --yes")
    restart(single)
    trial.unlock(single.first)
    assert single.first.status["frozen"]


@pytest.mark.parametrize("place", [0, 1])
def test_a_gateway_whose_enclave_is_down_keeps_a_freeze_for_it(fleet, place):
    first, second, third = fleet.machines
    second.end("enclave")
    fleet.freeze(fleet.machines[place], fleet.carol)
    for machine in first, second, third:
        machine.end()
    second.revive()
    assert FROZEN in fleet.unlock(second, fleet.alice, fleet.bob) and not signs(fleet, second)


def test_a_gateway_repairs_one_damaged_file_of_freezes_and_refuses_to_start_with_two(single):
    machine = single.first
    single.freeze(machine, single.carol)
    files = [pathlib.Path(f"{machine.log}.freezes{ending}") for ending in ("", ".copy")]
    whole = files[0].read_bytes()
    machine.end()
    files[0].write_bytes(whole[:300])
    machine.revive()
    assert FROZEN in single.unlock(machine, single.alice, single.bob)
    machine.end()
    for file in files:
        file.write_bytes(whole[:300])
    with pytest.raises(Failure):
        machine.revive()
    assert f"damaged or can't be opened: {files[0]}" in (single.folder / "i0.log").read_text()
    machine.processes.pop("gateway").wait()


@pytest.mark.parametrize(("version", "logs", "kept"), [
    ("5", "audit.jsonl", [(1, True)]), ("9/freeze", "audit.jsonl.0 audit.jsonl", [(1, True), (2, False)])])
def test_the_files_of_each_version_open(folder, version, logs, kept):
    old = Company(shutil.copytree(ROOT / "Tests/Vectors/files" / version, folder / "old"))
    old.run("", f"renclave audit verify {logs}")
    with old.new_instance("old", AUDIT_FILE=str(old.folder / "audit.jsonl")).running() as instance:
        freezes = json.loads(ask(instance.port, "GET", "/budgets/offers")[2])["freezes"]
    statuses = [json.loads(each["text"]) for each in freezes]
    assert [(status["rules_version"], status["frozen"]) for status in statuses] == kept
