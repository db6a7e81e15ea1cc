# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The steps of a rolling upgrade from a release, whose executables `make test-upgrade` builds."""

import filecmp
import json
import os
import pathlib

from instances import find_executables, wait_until
from people import FILE, has_key
from world import World


def released():
    return os.environ["RENCLAVE_RELEASED_BIN_DIR"]


def install(machine, folder, *names):
    machine.end(*names, is_planned=True)
    for name in names:
        machine.commands[name] = [pathlib.Path(folder, pathlib.Path(machine.commands[name][0]).name)]
    machine.revive()


def released_world(folder, stack, monkeypatch):
    """Two instances of the release, whose members have approved rules with its tool and then updated the tool."""
    with monkeypatch.context() as patch:
        patch.setenv("RENCLAVE_BIN_DIR", released())
        world = World(folder, stack, 2).begin()
    for machine in world.machines:
        wait_until("it signs", lambda machine=machine: "reason" not in world.pay(machine, 1), 0.1)
    return world


def has_new_enclave():
    """False while nothing that the enclave links has changed since the release."""
    name = "renclave-enclave-server"
    return not filecmp.cmp(pathlib.Path(released(), name), find_executables() / name, shallow=False)


def upgrade(world, machine):
    """Members approve the new build, and the machine gets the key from its peer."""
    del machine.settings["PEERS"]
    install(machine, find_executables(), "enclave", "gateway")
    other = next(each for each in world.machines if each is not machine)
    if has_new_enclave() and len(json.loads(world.alice.file.read_text())["manifests"]) == 1:
        words = json.loads(world.alice.run(machine, "ceremony", "update", FILE, "--json").stdout)["words"]
        world.approve(words, world.alice, world.bob, at=machine)
        world.bob.send(FILE, *world.people)
    world.alice.run(machine, "unlock", FILE, "--from", other.url)
    machine.settings["PEERS"] = ",".join(each.url for each in world.machines)
    install(machine, find_executables(), "gateway")
    assert has_key(machine)


def refusals(world):
    return {world.pay(each, 1).get("reason") for each in world.machines}


def resume(world, machine):
    world.unfreeze(machine, world.alice, world.bob)
    wait_until("all sign", lambda: refusals(world) == {None}, 0.2)
