# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A rolling upgrade from commit fafaf9c6, with its real executables."""

import pytest
from instances import wait_until
from upgrading import refusals, released, released_world, resume, upgrade


@pytest.fixture
def world(folder, stack, monkeypatch):
    return released_world(folder, stack, monkeypatch)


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
