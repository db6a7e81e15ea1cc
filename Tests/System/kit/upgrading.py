# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The steps of a rolling upgrade from a release, whose executables `make test-upgrade` builds."""

import filecmp
import json
import os
import pathlib

from calls import Wallet
from instances import find_executables, wait_until
from people import FILE, has_key
from world import World

STATES = "unfrozen", "frozen", "frozen without an ID"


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


def stop_signing(world, how):
    """With the previous release's tool, or with an order that has no ID, as earlier builds have stored them."""
    if how == "frozen":
        world.freeze(world.first, world.carol)
    elif how == "frozen without an ID":
        route = "/machines/freeze" if hasattr(world.first, "state_file") else "/freeze"
        Wallet(world.first).call(route, order=world.members.order_without_id(world.members.version), runs=[])
    wait_until("all agree", lambda: refusals(world) == expected_refusals(how), 0.2)


def expected_refusals(how):
    return {None if how == "unfrozen" else "frozen"}


def refusals(world):
    return {world.pay(each, 1).get("reason") for each in world.machines}


def resume(world, machine):
    world.unfreeze(machine, world.alice, world.bob)
    wait_until("all sign", lambda: refusals(world) == {None}, 0.2)
