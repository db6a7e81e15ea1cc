# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Freezes and changes of rules on servers whose states, disks and quorum files fail."""

import json
import re
import shutil
import tarfile

import pytest
from calls import entries, payment
from fleet_faults import Events
from instances import ROOT, ask, wait_until
from people import FILE
from server_company import ServerCompany
from server_world import ServerWorld

FREEZE = "freeze", "--quorum", FILE, "--yes"
FROZEN = "frozen by carol since"


@pytest.fixture
def begin(server_homes, folder, stack):
    return lambda size: ServerWorld(server_homes(folder, False), stack, size, False).begin()


def refusal(world, machine=None):
    return world.pay(machine or world.first, 1).get("reason")


def reboot(machine):
    machine.end()
    machine.revive()


@pytest.mark.parametrize("loss", ["cut", "erased", "restored"])
def test_a_member_who_never_approved_rules_stops_a_server_that_has_lost_its_state(begin, loss):
    world = begin(1)
    machine = world.first
    backup = machine.state_file.read_bytes()
    world.change_rules(machine, world.alice, world.bob)
    machine.end()
    if loss == "erased":
        machine.forget()
    else:
        machine.state_file.write_bytes(backup if loss == "restored" else backup[:100])
    machine.revive()
    stored = 'Frozen: the machine "i0"' in world.carol.run(machine, *FREEZE, code=1).stdout
    assert stored == (loss == "restored")
    world.lose_freeze_file(machine)
    assert FROZEN in world.unlock(machine, world.carol, world.bob) and refusal(world) == "frozen"
    world.recover((machine, world.alice), (machine, world.bob))
    assert machine.status["rules_version"] == 2


@pytest.mark.parametrize("form", ["file", "proposal"])
def test_a_freeze_of_a_locked_server_holds_beside_a_higher_draft_and_all_tell_who_froze(begin, stack, form):
    world, events = begin(1), stack.enter_context(Events().running())
    machine, alice, bob = world.first, world.alice, world.bob
    world.members.version += 1
    world.draft_rules(machine, alice, bob) if form == "file" else world.propose(machine, alice)
    machine.settings |= {"WEBHOOK_URL": f"{events.url}/i0"}
    reboot(machine)
    world.carol.run(machine, *FREEZE, code=1)
    assert "by carol since" in bob.run(machine, "status", "--quorum", FILE, code=None).stdout
    assert json.loads(ask(machine.port, "GET", "/overview")[2])["instances"][0]["freezes"][0]["by"] == "carol"
    assert events.wait("enclave.frozen")["data"]["freezes"][0]["by"] == "carol"
    world.lose_freeze_file(machine)
    assert FROZEN in world.unlock(machine, alice, bob) and refusal(world) == "frozen"
    assert "by carol since" in bob.run(machine, "status", "--quorum", FILE, code=None).stdout
    wait_until("it is in the log", lambda: any(FROZEN in each["text"] for each in entries(machine)))
    assert "The freeze has ended" in world.unfreeze(machine, alice, bob) and refusal(world) is None


def test_a_member_with_an_old_quorum_file_learns_of_the_machine_that_is_missing(server_homes, folder, stack):
    world = ServerWorld(server_homes(folder, False), stack, 3, False).begin()
    first, _, third = world.machines

    def agree(*change):
        words = json.loads(world.alice.run(first, "ceremony", "machines", FILE, *change, "--json").stdout)["words"]
        world.approve(words, world.alice, world.bob)
        world.bob.send(FILE, world.alice)

    third.end()
    agree("--remove", "i2")
    shutil.copy(world.bob.file, world.carol.home)
    assert world.carol.run(first, *FREEZE).stdout.count("Confirmed by the machine") == 2
    agree("--add", third.machine_file)
    assert 'NOT FROZEN: the machine "i2"' in world.carol.run(first, *FREEZE, code=1).stdout


def test_rules_that_a_disk_has_not_stored_are_never_reported_as_active(begin):
    world = begin(1)
    machine = world.first
    # The grant outlasts them, so the last approval has nothing to store but the rules.
    world.propose(machine, world.alice, valid_until="2100-06-01")
    command = "inbox", "approve", *world.proposals, "--quorum", FILE, "--yes"
    machine.break_disk()
    world.bob.run(machine, *command, code=1)
    ran = world.bob.run(machine, *command, code=1)
    assert "active" not in ran.stdout and re.search("cannot (save|write) its state", ran.stderr)
    world.mend()
    assert "already active" in world.bob.run(machine, *command).stdout


def test_a_machine_that_has_stored_its_removal_signs_nothing_and_hands_over_its_grant(begin):
    world = begin(2)
    first, second = world.machines
    words = json.loads(world.alice.run(first, "ceremony", "machines", FILE, "--remove", "i0", "--json").stdout)["words"]
    world.approve(words, world.alice, world.bob)
    assert refusal(world, first) == "unlisted_machine" and first.status["custody"] == "held"
    assert first.report["removed"]
    first.end(is_planned=True)
    assert refusal(world, second) is None


class Upgraded(ServerCompany):
    """The company of a sample, whose members approve this build before they unlock."""

    def __init__(self, folder, stack, erased):
        self.erased = erased
        super().__init__(folder, stack)

    def _start_first(self):
        self.first.use_another_build()
        for pattern in self.erased:
            assert (files := [*self.folder.glob(pattern)])
            for file in files:
                file.unlink()
        super()._start_first()
        self.agree("update", people=self.people[:2])
        self.bob.send(FILE, self.carol)


RECORDS = {"server": "i0.server/state/state", "gateway": "i0.jsonl.freeze*", "member": "*/.local/state/*/*/freeze*"}


@pytest.mark.parametrize(("sample", "kept", "is_frozen"), [
    *((f"{version}/frozen", [record], True) for version in (16, 17) for record in RECORDS),
    *((f"{version}/resumed", [*RECORDS], False) for version in (16, 17))], ids=str)
def test_each_stored_record_keeps_an_open_freeze_and_an_ended_one_stays_ended(folder, stack, sample, kept, is_frozen):
    with tarfile.open(ROOT / f"Tests/Vectors/files/{sample}.tar.gz") as archive:
        archive.extractall(folder)
    if kept == ["member"]:  # a member who lacks a freeze that the audit log shows would refuse the rules
        for file in folder.glob("alice/.local/state/*/*/freezes.json"):
            shutil.copy(file, folder / "bob" / file.relative_to(folder / "alice"))
    company = Upgraded(folder, stack, [pattern for record, pattern in RECORDS.items() if record not in kept])
    wallet = company.wallet(company.first)
    if is_frozen:
        wallet.refuses("frozen", "/sign", **payment())
        for person in company.alice, company.bob:
            person.run(company.first, "unfreeze", "--quorum", FILE, "--yes")
    wallet.call("/sign", **payment())
