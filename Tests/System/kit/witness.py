# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What a simulation's members have really done about freezes and proposals, and whether the machines agree."""

import collections
import hashlib
import json
import math
import re
import time

from instances import ask

COMPARED_WITH_ACTIVE = re.compile(r"[Cc]hanges from (the active rules|the last rules that you saw|version \d+[.:])")


def now():
    return time.time() * 1000


def remembered_versions(person, proposal):
    """A screen has no numbers, so read them in the member's record: the proposal's, and the last active one before."""
    files = [*person.home.glob(".local/state/renclave/rules-*/[0-9]*")]
    documents = (json.loads(each.read_text())["document"] for each in files if each.suffix in (".proposal", ".json"))
    version = next(json.loads(each)["version"] for each in documents
                   if hashlib.sha256(each.encode()).hexdigest().startswith(proposal))
    active = [int(each.stem) for each in files if each.suffix == ".in-force"]
    return version, max((each for each in active if each < version), default=0)


class Witness:
    def __init__(self):
        self.consents = []  # to resume: who, and when
        self.freezes = collections.defaultdict(list)  # by person: when each command began and ended
        self.shown = collections.defaultdict(dict)  # by a proposal's version and person: the version that it replaced
        self.seen_open, self.seen_version = {}, {}  # by enclave

    def watch(self, person, arguments, began, shown):
        """Take note of a command and its screen."""
        if re.search("ENDS? THE FREEZE|Signing will resume under", shown):
            self.consents.append((person, now()))
        if arguments[0] == "freeze":
            self.freezes[person].append((began, now()))
        if (proposal := re.search(r"Proposal (\w{32}): ", shown)) and "Approved as" in shown:
            version, against = remembered_versions(person, proposal[1])
            was_whole = re.search("^Rule 1 ", shown, re.MULTILINE)
            assert was_whole or COMPARED_WITH_ACTIVE.search(shown)
            self.shown[version][person.name] = math.inf if was_whole else against

    def is_resumed(self, since):
        return len({person for person, moment in self.consents if moment > since}) >= 2

    def check(self, machine):
        """Return whether the machine must not sign."""
        if not (enclave := machine.processes.get("enclave")) or not (freezes := machine.freezes):
            return False
        opened, ended = freezes
        assert all(self.is_resumed(since) for _, since in ended), f"{machine} has ended {ended} without two members"
        assert self.seen_open.get(enclave, set()) <= opened | ended, f"{machine} has forgotten a freeze"
        self.seen_open[enclave] = opened
        self._check_base(machine, enclave)
        return any(not self.is_resumed(since) for _, since in opened)

    def check_knows(self, machine, person):
        """An enclave that this member has unlocked has each of their freezes that members have not ended."""
        if freezes := machine.freezes:
            known = [since for author, since in freezes[0] | freezes[1] if author == person.name]
            for began, done in self.freezes[person]:
                assert self.is_resumed(began) or any(began - 1 <= since <= done for since in known), (
                    f"{machine} lacks a freeze by {person}")

    def _check_base(self, machine, enclave):
        """Two members have seen what a proposal changes against the rules that it replaces here."""
        held = json.loads(ask(machine.port, "GET", "/rules")[2] or "{}")
        if "document" not in held:
            return
        version, before = json.loads(held["document"])["version"], self.seen_version.get(enclave, 0)
        self.seen_version[enclave] = version
        if version != before and all("base" in each for each in held["approvals"]):
            informed = [name for name, against in self.shown[version].items() if against >= before]
            assert len(informed) >= 2, f"version {version} has replaced {before} at {machine}: {self.shown}"
