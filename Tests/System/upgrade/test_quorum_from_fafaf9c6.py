# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Members with this tool and with the previous release's change one quorum, at an enclave of either build."""

import contextlib
import json
import shutil

import pytest
from instances import find_executables
from invited_team import Team
from servers import make_identity


@pytest.fixture(params=["an old server", "a new server"])
def team(request, folder, stack, old):
    with old() if request.param == "an old server" else contextlib.nullcontext():
        team = Team(folder, stack)
    with old():
        return team.create_key()


def add_machine(team, member, name, *file):
    _, machine = make_identity(name, team.folder, find_executables())
    return team.propose(member, "machines", *file, "--add", machine)


def test_a_pending_change_of_members_finishes_and_old_and_new_tools_unlock_together(team, old):
    with old():
        words = team.replace_carol()
    team.approve(words, "dave", "bob")
    with old():
        team.run("alice", "drill")
    team.instance.kill("enclave")
    team.instance.forget()
    team.instance.reboot()
    team.run("dave", "unlock")
    with old():
        assert "The key is loaded" in team.run("alice", "unlock")
        team.run("alice", "freeze", "--yes")
        team.run("alice", "unfreeze", "--yes")
    assert "The freeze has ended" in team.run("bob", "unfreeze", "--yes")
    team.run("eve", "recover", "--type", "hot", "--data", 1, "--backup", team.file("alice"), team.file("dave"))


def test_an_old_tool_starts_the_chain_and_follows_it_but_cannot_bypass_it(team, old):
    with old():
        first = add_machine(team, "alice", "second")
    team.approve(first, "bob")
    stale = shutil.copy(team.file("bob"), team.folder / "stale.quorum")
    removal = team.propose("bob", "machines", "--remove", "second")
    with old():
        # It takes the base in the manifest for a new build, so it approves a change of machines only in a file.
        team.run("alice", "approve", team.file("bob"), "--words", removal)
    assert team.quorum_words("bob") == removal
    with old():
        assert team.quorum_words("alice") == removal
        add_machine(team, "carol", "dropped", stale)
        rival = add_machine(team, "carol", "third", stale)
        for name in "carol", "alice":
            team.run(name, "approve", stale, "--words", rival, "--url", "http://127.0.0.1:1")
    team.show_file(json.loads(stale.read_text()))
    status = team.people["bob"].run("status", "--words")
    assert status.stdout.strip() == removal and "renclave ceremony choose" in status.stderr
    team.run("bob", "ceremony", "choose", "--words", removal)
    team.show([])
    with old():
        assert team.quorum_words("bob") == removal, "it reads a file with an abandoned branch"
