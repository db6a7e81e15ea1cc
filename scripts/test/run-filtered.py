#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run a program under the system call filters of a systemd unit, without systemd. For tests.

    scripts/test/run-filtered.py UNIT PROGRAM [ARGUMENT...]

It applies SystemCallFilter, RestrictAddressFamilies and MemoryDenyWriteExecute as systemd does, with one difference: a
refused call always ends the process, even if systemd would return an error. Needs Debian's python3-seccomp and systemd.
"""

import mmap
import os
import socket
import subprocess
import sys

from seccomp import ALLOW, EQ, KILL_PROCESS, MASKED_EQ, Arch, Arg, SyscallFilter, resolve_syscall


def groups():
    """The members of each group, such as @file-system. Some members are groups too."""
    said = subprocess.run(["systemd-analyze", "syscall-filter"], capture_output=True, text=True, check=True).stdout
    found = {}
    for line in said.splitlines():
        if line.startswith("@"):
            found[line] = group = []
        elif line.startswith(" ") and not line.strip().startswith("#"):
            group.append(line.strip())
    return found


def allowed_calls(lists):
    """The system calls that remain after all lists are applied in order."""
    known = groups()

    def members(name):
        return set().union(*map(members, known[name])) if name.startswith("@") else {name}

    calls = members("@default")
    for words in lists:
        named = set().union(*map(members, words.lstrip("~").split()))
        calls = calls - named if words.startswith("~") else calls | named
    return calls


def rules(unit):
    """Each allowed system call, with the conditions on its arguments."""
    with open(unit, encoding="utf-8") as file:
        lines = [line.strip().partition("=") for line in file]
    calls = allowed_calls(value for name, _, value in lines if name == "SystemCallFilter")
    settings = {name: value for name, _, value in lines}
    if "RestrictAddressFamilies" in settings:
        calls.discard("socket")
        for family in settings["RestrictAddressFamilies"].split():
            yield "socket", [Arg(0, EQ, getattr(socket, family))]
    if settings.get("MemoryDenyWriteExecute") == "yes":
        calls -= {"mmap", "mprotect", "pkey_mprotect"}
        for protection in (0, mmap.PROT_WRITE, mmap.PROT_EXEC):
            yield "mmap", [Arg(2, MASKED_EQ, mmap.PROT_WRITE | mmap.PROT_EXEC, protection)]
        yield "mprotect", [Arg(2, MASKED_EQ, mmap.PROT_EXEC, 0)]
    for call in calls:
        yield call, []


sandbox = SyscallFilter(KILL_PROCESS)
for call, conditions in rules(sys.argv[1]):
    if resolve_syscall(Arch(), call) >= 0:  # others belong to another architecture, or are newer than libseccomp
        sandbox.add_rule(ALLOW, call, *conditions)
sandbox.load()
os.execv(sys.argv[2], sys.argv[2:])
