# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A company whose key is on servers."""

import json

from instances import find_executables
from people import FILE, CompanyWithHomes, restart
from servers import ServerInstance

MACHINES = "i0", "i1", "i2"


class ServerCompany(CompanyWithHomes):
    """The key was created on i0. All three members have approved manifest 2, which lists all MACHINES."""

    def __init__(self, folder, stack, size=1, auto_unlock=False):
        self.auto_unlock = auto_unlock
        super().__init__(folder, stack, size)

    def new_instance(self, name):
        return ServerInstance(name, self.folder, find_executables(), {"AUDIT_FILE": str(self.folder / f"{name}.jsonl")},
                              self.auto_unlock)

    def _create_key(self):
        self._start_ceremony("--machine", self.first.machine_file)
        restart(self.first)
        others = [self.new_instance(name).machine_file for name in MACHINES[1:]]
        self.agree("machines", "--add", *others, people=self.people)

    def propose(self, command, *options, at=None):
        """Alice runs a command of renclave ceremony. Return the words."""
        ran = self.alice.run(at or self.first, "ceremony", command, FILE, *options, "--json")
        return json.loads(ran.stdout)["words"]

    def agree(self, command, *options, people=None, at=None):
        """Alice proposes, and these people, by default she and Bob, approve. Only they get the finished file."""
        people = people or (self.alice, self.bob)
        ran = self.approve(self.propose(command, *options, at=at), *people, at=at)
        people[-1].send(FILE, *people)
        return ran
