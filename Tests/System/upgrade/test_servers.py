# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Servers of the previous release open their stored state with this one, in the order of docs/operating/upgrade.md."""

import hashlib
import json
import subprocess

import pytest
from instances import find_executables, wait_until
from people import FILE, has_key
from server_world import ServerWorld
from servers import EXECUTABLE
from upgrading import STATES, expected_refusals, has_new_enclave, install, refusals, resume, stop_signing


def approve_this_build(world):
    """A debug build of the tool has no measurements of its own, so a policy names them."""
    enclave, policy = find_executables() / EXECUTABLE, world.folder / "policy.json"
    lines = subprocess.check_output([enclave, "--measurements"], text=True).lower().splitlines()
    policy.write_text(json.dumps({"measurements": [dict(line.split()[::-1] for line in lines)],
                                  "application_hash": hashlib.sha256(enclave.read_bytes()).hexdigest()}))
    ran = world.alice.run(world.first, "ceremony", "update", FILE, "--policy", policy, "--json")
    for person in world.alice, world.bob:
        person.run(world.first, "approve", FILE, "--words", json.loads(ran.stdout)["words"], "--policy", policy)
        person.send(FILE, *world.people)


@pytest.mark.parametrize("state", STATES)
@pytest.mark.parametrize("size", [1, 3], ids=["one server", "a fleet"])
def test_servers_unlock_themselves_after_an_approved_upgrade_and_keep_their_freeze(
        server_homes, folder, stack, old, size, state):
    with old():
        world = ServerWorld(server_homes(folder, True), stack, size, True).begin()
        stop_signing(world, state)
    if has_new_enclave():
        approve_this_build(world)
    for machine in reversed(world.machines):
        install(machine, find_executables(), "enclave", "gateway")
        wait_until("it has the key", lambda machine=machine: has_key(machine), 0.1)
        wait_until("all agree", lambda: refusals(world) == expected_refusals(state), 0.2)
    if state != "unfrozen":
        resume(world, world.first)
    world.check()
