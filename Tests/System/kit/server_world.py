# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The company of world.py on servers, whose grants and freezes outlive their processes."""

import json
import re
import subprocess

from calls import information
from instances import wait_until
from machines import Machine
from servers import ServerInstance
from state_file import StateFile
from world import ARE_ALL_GONE, World

OVER_AN_HOUR = 3700


class ServerMachine(Machine, ServerInstance):
    is_gone = True  # forgotten, or off for more than an hour
    has_bad_disk = False

    @property
    def report(self):
        """About its stored state; empty if it gives none."""
        return information(self).get("machine", {})

    @property
    def is_frozen(self):
        return self.report.get("stored", {}).get("frozen", False)

    @property
    def has_state(self):
        if not self.state_file.exists():
            return False
        with self.state_file.open("rb") as file:
            return any(file.read(1))

    def revive(self):
        if "enclave" not in self.processes:
            self.is_gone = self.has_bad_disk = False
        super().revive()

    def erase(self):
        super().erase()
        self.forget()
        self.is_gone = True

    def stay_off_for_an_hour(self):
        self.end()
        if self.has_state:
            StateFile(self).age(OVER_AN_HOUR)
        self.is_gone = True

    def lose_power_while_writing(self, copy):
        self.end()
        if self.has_state:
            StateFile(self).tear(copy)
        self.revive()

    def break_disk(self, is_broken=True):
        """Let the enclave's writes fail."""
        if "enclave" in self.processes and is_broken != self.has_bad_disk:
            self.has_bad_disk = is_broken
            subprocess.run(["prlimit", f"--pid={self.processes['enclave'].pid}",
                            f"--fsize={0 if is_broken else 'unlimited'}:"], user=self.uid, group=self.uid, check=True)


class ServerWorld(World):
    """The manifest lists three machines. Those beyond the size have never run."""

    def __init__(self, folder, stack, size, auto_unlock):
        self.auto_unlock = auto_unlock
        self.waits_an_hour = lambda: False  # otherwise root forgets a machine
        super().__init__(folder, stack, size)
        self.first.end("gateway", is_planned=True)
        for machine in self.machines:
            machine.settings["EXPECTED_QUORUM_KEY"] = self.members.quorum_key
        self.first.revive()

    def new_instance(self, name):
        machine = ServerMachine(name, self.folder, self._stack)
        machine.auto_unlock = self.auto_unlock
        return machine

    def mend(self):
        for machine in self.machines:
            machine.break_disk(False)
        super().mend()
        wait_until("all write again", lambda: all(each.report.get("writable") for each in self.machines), 0.1)

    def settle(self):
        if not any(each.has_bad_disk for each in self.machines):
            super().settle()

    def answer(self, person, machine, text, has_named_files):
        if not ARE_ALL_GONE.search(text):
            return super().answer(person, machine, text, has_named_files)
        assert "locked for more than an hour?" in text or "such as a snapshot, ran in the last hour?" in text
        proven = "".join(re.findall(r"have confirmed that they have no other grant: (.*)", text))
        doubtful = [each for each in self.machines if json.dumps(each.name) not in proven and not each.is_gone]
        begun = [each for each in self.machines
                 if each is not machine and person in each.share_givers and each.is_locked]
        if doubtful + begun and (way := self.stops_machines()) == "no":
            return "no"
        for each in begun:
            each.end("enclave")
            each.revive()
        for each in doubtful:
            each.end(is_planned=way == "planned")
            each.stay_off_for_an_hour() if self.waits_an_hour() else each.erase()
        return "yes"

    def unlock(self, machine, *people):
        """A stored freeze holds, no matter who unlocks."""
        knowers = self.freeze_knowers if machine.is_frozen else None
        shown = super().unlock(machine, *people)
        if knowers and not self.witness.is_resumed(self.frozen_at):
            self.freeze_knowers = knowers
        return shown

    def _keepers_of_freeze(self, shown):
        confirmed = re.findall(r'^(?:Frozen:|Confirmed by) the machine "(\w+)"', shown, re.MULTILINE)
        if "To resume, members run" in shown:
            assert len(confirmed) == 3 and all(each.is_frozen for each in self.machines if each.report)
        return self.machines if all(each.name in confirmed for each in self.machines) else []

    def _follow(self, machine, refusal, places):
        people = [person for _, person in places]
        if refusal["reason"] == "floor_unknown":
            self.unlock(machine, *people)
        elif "renclave unlock for" in refusal.get("hint", ""):
            self.unlock(next(each for each in self.machines if each.url.split("//")[1] in str(refusal)), *people)
        else:
            return super()._follow(machine, refusal, places)
        return True
