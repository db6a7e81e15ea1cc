# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A rolling upgrade from the previous release, with its real executables."""

import pytest
from instances import wait_until
from upgrading import STATES, expected_refusals, refusals, released, released_world, resume, stop_signing, upgrade


@pytest.fixture
def world(folder, stack, monkeypatch):
    return released_world(folder, stack, monkeypatch)


@pytest.mark.parametrize("state", STATES)
def test_the_key_is_forwarded_to_each_upgraded_machine_with_its_rules_and_its_freeze(world, old, state):
    with old():
        stop_signing(world, state)
    for machine in reversed(world.machines):
        upgrade(world, machine)
        wait_until("all agree", lambda: refusals(world) == expected_refusals(state), 0.2)
    if state != "unfrozen":
        resume(world, world.first)
    world.check()


@pytest.mark.parametrize("asked", ["old", "new"])
def test_a_freeze_in_the_middle_stops_and_resumes_old_and_new_enclaves(world, asked):
    old, new = world.machines
    upgrade(world, new)
    machine = old if asked == "old" else new
    world.freeze(machine, world.carol)
    assert refusals(world) == {"frozen"}
    resume(world, machine)
    world.check()


def test_the_released_tool_freezes_and_resumes_upgraded_machines(world, monkeypatch):
    for machine in reversed(world.machines):
        upgrade(world, machine)
    wait_until("all sign", lambda: refusals(world) == {None}, 0.2)
    monkeypatch.setenv("RENCLAVE_BIN_DIR", released())
    world.freeze(world.first, world.carol)
    assert refusals(world) == {"frozen"}
    resume(world, world.first)
    world.check()


def test_after_a_change_of_members_a_mixed_fleet_resumes_and_hands_the_grant_back(world, monkeypatch):
    old, new = world.machines
    upgrade(world, new)
    world.change_member(new, world.carol)
    monkeypatch.setenv("RENCLAVE_BIN_DIR", released())
    world.freeze(new, world.bob)
    assert refusals(world) == {"frozen"} and new.status["freeze_log"]["members"]
    resume(world, old)
    for giver, receiver in (old, new), (new, old):
        giver.end("gateway", is_planned=True)
        giver.revive()
        assert world.holder is receiver
