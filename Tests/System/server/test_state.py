# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A server that unlocks itself, with 4 of 10 ETH spent, and what can happen to its state file."""

import json
import os
import shutil
import subprocess
import sys
import tarfile
import time

import pytest
from budget_trial import ETHER, left
from instances import ENVIRONMENT, PATIENCE, ROOT, wait_until
from people import FILE, Person
from server_world import OVER_AN_HOUR, ServerMachine, ServerWorld
from state_file import COUNTS, HOLDINGS, StateFile

FLAWS = {
    "is truncated": lambda state: os.truncate(state.path, 9 << 20),
    "damaged or has been modified": lambda state: state.change(100, COUNTS),
    "belongs to another machine": lambda state: state.change(20, COUNTS, HOLDINGS),
    "more than an hour old": lambda state: state.age(OVER_AN_HOUR),
    "dated in the future": lambda state: state.age(-OVER_AN_HOUR),
    "newer release": lambda state: state.change(15, COUNTS, HOLDINGS),
}


@pytest.fixture
def world(server_homes, folder, stack):
    world = ServerWorld(server_homes(folder, True), stack, 1, True).begin()
    assert "reason" not in world.pay(world.first, 4 * ETHER)
    return world


def test_a_flawed_state_gives_nothing_and_says_why_and_shares_bring_the_key_back(world, subtests):
    machine, state = world.first, StateFile(world.first)
    for words, spoil in FLAWS.items():
        with subtests.test(words):
            machine.end(is_planned=True)
            spoil(state)
            for _ in range(2):
                machine.end("enclave")
                machine.revive()
                assert machine.is_locked and words in machine.report["problem"]
            for person in world.alice, world.bob:
                person.run(machine, "unlock", FILE)
            if words == "newer release":  # a record that can't be read may have held a freeze
                assert world.pay(machine, 1)["reason"] == "frozen"
                for person in world.alice, world.bob:
                    person.run(machine, "unfreeze", "--quorum", FILE, "--yes")
            assert world.pay(machine, 1)["reason"] == "no_grant" and "problem" not in machine.report
            for person in world.alice, world.bob:
                world.grant(machine, person)
            assert left(machine)[0] == "6 ETH"


def test_a_clean_stop_costs_nothing_and_the_key_is_stored_only_with_auto_unlock(world):
    machine, state = world.first, StateFile(world.first)
    machine.end(is_planned=True)
    state.age(55 * 60)
    assert "sealed_key" in state.read(HOLDINGS) and b"treasury" not in state.path.read_bytes()
    machine.revive()
    assert left(machine)[0] == "6 ETH" and "reason" not in world.pay(machine, 10**6, "USD")
    machine.end()
    machine.auto_unlock = False
    machine.revive()
    assert machine.is_locked and all("sealed_key" not in state.read(HOLDINGS, copy) for copy in (0, 1))


def test_payments_under_rules_from_the_stored_state_can_be_reconciled_and_verified(server_homes, folder, stack):
    world = ServerWorld(server_homes(folder, False), stack, 1, False).begin()
    machine = world.first
    assert "reason" not in world.pay(machine, 4 * ETHER)
    machine.end(is_planned=True)
    machine.revive()
    for person in world.alice, world.bob:
        person.run(machine, "unlock", FILE)
    assert "reason" not in world.pay(machine, ETHER)
    said = world.alice.run(machine, "audit", "reconcile", "--node", "1=http://127.0.0.1:1", "--quorum", FILE,
                           "--evidence", "audit", code=3).stdout
    assert "at most 5 ETH was signed in any window; the limit is 10 ETH" in said and "is unknown" not in said
    verify = f"'{sys.executable}' '{ROOT}/examples/verify_evidence.py' audit"
    assert "with 2 signatures" in world.run("", verify).stdout


def test_the_stored_key_is_erased_when_members_switch_auto_unlock_off(world):
    machine, state = world.first, StateFile(world.first)
    proposed = world.alice.run(machine, "ceremony", "update", FILE, "--no-auto-unlock", "--json")
    world.approve(json.loads(proposed.stdout)["words"], world.alice, world.bob, at=machine)
    assert all("sealed_key" not in state.read(HOLDINGS, copy) for copy in (0, 1))
    assert "reason" not in world.pay(machine, ETHER)
    machine.end(is_planned=True)
    machine.revive()
    assert machine.is_locked and "Set AUTO_UNLOCK=false" in machine.report["problem"]
    machine.end(is_planned=True)
    machine.auto_unlock = False
    machine.revive()
    world.bob.send(FILE, world.alice)
    for person in world.alice, world.bob:
        person.run(machine, "unlock", FILE)
    assert left(machine)[0] == "5 ETH"


def test_an_old_quorum_file_verifies_a_run_of_a_new_build_only_with_the_changes_beside_the_log(world):
    machine = world.first
    machine.end(is_planned=True)
    machine.use_another_build()
    machine.revive()
    proposed = world.alice.run(machine, "ceremony", "update", FILE, "--json")
    world.approve(json.loads(proposed.stdout)["words"], world.alice, world.bob, at=machine)
    machine.end(is_planned=True)
    machine.revive()
    assert "reason" not in world.pay(machine, ETHER)
    verify = "audit", "verify", shutil.copy(machine.log, world.carol.home), "--quorum", FILE
    assert "latest quorum file" in world.carol.run(None, *verify, code=1).stderr
    world.carol.run(None, "audit", "verify", machine.log, "--quorum", FILE)
    world.bob.run(None, *verify)


def test_a_disk_that_takes_no_write_stops_signing_until_it_does(world):
    world.first.break_disk()
    for amount in ETHER, 1:
        refusal = world.pay(world.first, amount)
        assert refusal["reason"] == "state_unwritable" and "STATE_DIRECTORY" in refusal["hint"]
    world.first.break_disk(False)
    wait_until("it writes again", lambda: world.first.report["writable"], 0.1)
    assert "reason" not in world.pay(world.first, 6 * ETHER)


def test_a_directory_that_is_in_use_or_open_to_others_or_missing_is_refused(folder, stack):
    machine = ServerMachine("i0", folder, stack)

    def refusal(**settings):
        ran = subprocess.run(machine.commands["enclave"], env=ENVIRONMENT | machine.settings | settings, text=True,
                             capture_output=True, timeout=PATIENCE, check=False)
        assert ran.returncode == 77
        return ran.stderr

    machine.revive()
    assert "in use by another enclave" in refusal()
    assert "cannot be opened" in refusal(STATE_DIRECTORY=str(folder / "missing"))
    machine.state_directory.chmod(0o770)
    assert "is writable by another user" in refusal()


def test_the_first_format_gives_key_rules_and_counts_once_members_approve_this_build(folder, stack):
    with tarfile.open(ROOT / "Tests/Vectors/files/10/state.tar.gz") as sample:
        sample.extractall(folder)
    machine, alice, bob = ServerMachine("i0", folder, stack), Person("alice", folder), Person("bob", folder)
    machine.auto_unlock, state = True, StateFile(machine)
    state.age(state.read(COUNTS)["time_ms"] // 1000 - int(time.time()))
    machine.use_another_build()
    machine.revive()
    assert machine.is_locked and "approves this build" in machine.report["problem"]
    words = json.loads(alice.run(machine, "ceremony", "update", FILE, "--json").stdout)["words"]
    for person in alice, bob:
        person.run(machine, "approve", FILE, "--words", words)
        person.send(FILE, bob)
    assert machine.is_locked and "Restart the enclave, and it will unlock itself" in machine.report["problem"]
    machine.end()
    machine.revive()
    assert left(machine)[0] == "5.9 ETH"
