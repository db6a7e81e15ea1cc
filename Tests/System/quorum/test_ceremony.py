# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The life of a quorum key, with the commands that people type: a ceremony of three members, restarts, a new release,
a drill, a change of members, and recovery without an enclave.

All members type at terminals of their own. The enclaves follow production's rules as far as those need no hardware.
"""

import json
import re
import shutil
import subprocess

import pytest
from company import PRODUCTION
from instances import ENVIRONMENT, MEMBER_ENVIRONMENT, Instance, another_build, find_executables, free_port
from terminal import run_at_terminal

NAMES = "alice", "bob", "carol"
FILE = "treasury.quorum"
CONFIRM = "Type yes to confirm: "


class Member:
    """A person with a home directory, a passphrase, and their own copy of the quorum file."""

    def __init__(self, name, folder):
        self.name = name
        self.home = folder / name
        self.home.mkdir(exist_ok=True)
        self.passphrase = f"{name}'s passphrase"
        self.file = self.home / FILE
        self.key = self.home / f".local/share/renclave/treasury/{name}.secret"

    def run(self, url, *arguments, answers=(), code=0):
        """Run the tool. Return what the terminal showed."""
        environment = MEMBER_ENVIRONMENT | {"HOME": str(self.home), "USER": self.name, "RENCLAVE_URL": url}
        command = [find_executables() / "renclave", *map(str, arguments)]
        ended, shown = run_at_terminal(command, environment, self.home, answers)
        assert ended == code, f"{self.name}: {arguments[0]} ended with {ended}: {shown}"
        assert self.passphrase not in shown, "the passphrase is on the screen"
        return shown

    def with_key(self, url, *arguments, answers=(), code=0):
        """Run a command that asks for the passphrase first."""
        asked = [("(not shown): ", self.passphrase), *answers]
        return self.run(url, *arguments, answers=asked, code=code)

    def join(self):
        shown = self.run("", "join", "treasury",
                         answers=[("(not shown): ", self.passphrase), ("Repeat the passphrase: ", self.passphrase)])
        return words(shown)

    def approve(self, url):
        shown = self.with_key(url, "approve", FILE, answers=[(CONFIRM, "yes")])
        assert f'"{self.name}" (you)' in shown, shown
        return words(shown)


def words(shown):
    found = re.search(r"^Words +((?:[a-z]+ ){7}[a-z]+)$", shown, re.MULTILINE)
    assert found, f"there are no eight words: {shown}"
    return found[1]


def key_check(shown):
    found = re.search(r"The key is loaded. Key check ([0-9a-f]{16})", shown)
    assert found, f"the key is not loaded: {shown}"
    return found[1]


def unlock(members, url, *arguments):
    shown = ""
    for place, member in enumerate(members):
        shown = member.with_key(url, "unlock", FILE, *arguments)
        assert place == len(members) - 1 or f"The enclave has {place + 1} of 2 shares" in shown, shown
    return key_check(shown)


def hold_ceremony(folder):
    """Leave the members' homes in the folder, and what their terminals showed in seen.json."""
    members = alice, bob, carol = [Member(name, folder) for name in NAMES]
    seen = {"joined": {member.name: member.join() for member in members}}
    for member in bob, carol:
        shutil.copy(member.home / f"{member.name}.pub", alice.home)
    with Instance("ceremony", folder, find_executables(), PRODUCTION).running() as instance:
        seen["start"] = alice.run(instance.url, "ceremony", "start", "treasury", "--need", 2,
                                  *(f"{name}.pub" for name in NAMES), answers=[(CONFIRM, "yes")])
        for member in bob, carol:
            shutil.copy(alice.file, member.home)
        seen["approved"] = [member.approve(instance.url) for member in members]
        seen["key check"] = unlock([bob, alice], instance.url)
        seen["status"] = carol.run(instance.url, "status")
    (folder / "seen.json").write_text(json.dumps(seen))


@pytest.fixture
def members(once, folder):
    shutil.copytree(once("terminals", hold_ceremony), folder, dirs_exist_ok=True)
    return [Member(name, folder) for name in NAMES]


@pytest.fixture
def seen(folder, members):
    return json.loads((folder / "seen.json").read_text())


@pytest.fixture
def instance(folder):
    """It has no key."""
    with Instance("first", folder, find_executables(), PRODUCTION | {
            "AUDIT_FILE": str(folder / "first.jsonl")}).running() as instance:
        yield instance


def test_three_members_join_and_approve_the_same_eight_words(members, seen):
    for name, text in seen["joined"].items():
        assert f'"{name}" joined with the words: {text}' in seen["start"]
    assert "1 of 2" not in seen["start"] and "TRIAL" in seen["start"]
    assert seen["approved"] == [words(seen["start"])] * 3
    assert not list(members[0].home.rglob("*.share"))


def test_the_third_member_sees_that_two_have_unlocked_the_key(seen):
    assert "ApplicationReady" in seen["status"]


def test_a_wrong_passphrase_key_file_or_answer_is_refused_and_changes_nothing(members, instance):
    alice, bob, _ = members
    url, before = instance.url, alice.file.read_bytes()
    shown = alice.run(url, "unlock", FILE, answers=[("(not shown): ", "wrong")], code=1)
    assert "passphrase" in shown, shown
    shown = alice.run(url, "unlock", FILE, "--as", "bob", code=1)
    assert 'The key for "bob" is not on this machine' in shown, shown
    damaged = alice.home / "damaged.quorum"
    damaged.write_bytes(before[:len(before) // 2])
    assert "damaged" in alice.run(url, "unlock", damaged.name, code=1)
    shown = alice.run(url, "ceremony", "start", "treasury", "--need", 2, "alice.pub", "bob.pub", code=1)
    assert "already exists" in shown and "renclave unlock" in shown, shown
    bob.with_key(url, "approve", FILE, answers=[(CONFIRM, "no")], code=1)
    assert alice.file.read_bytes() == before, "a refused command changed the file"


def test_a_member_who_does_not_reach_the_gateway_sends_a_line_and_the_key_is_the_same(members, instance, seen):
    alice, _, carol = members
    alice.with_key(instance.url, "unlock", FILE)
    shutil.copy(alice.file, carol.home)
    shown = carol.with_key(f"http://127.0.0.1:{free_port()}", "unlock", FILE)
    line = re.search(r"^renclave:\S+", shown, re.MULTILINE)[0]
    assert key_check(alice.with_key(instance.url, "unlock", FILE, "--add", line)) == seen["key check"]


def test_two_members_approve_a_new_release_and_the_key_moves_to_it(folder, members, instance, seen):
    alice, bob, _ = members
    unlock([alice, bob], instance.url)
    second = Instance("second", folder, find_executables(), PRODUCTION)
    second.commands["enclave"] = [another_build(folder)]
    with second.running():
        assert "haven't approved the build" in alice.run(second.url, "unlock", FILE, code=1)
        alice.run(second.url, "ceremony", "update", FILE)
        shutil.copy(alice.file, bob.home)
        assert alice.approve(second.url) == bob.approve(second.url)
        alice.run(second.url, "unlock", FILE, "--add", bob.file, "--from", instance.url)
        second.restart("enclave")
        assert unlock([alice, bob], second.url) == seen["key check"]


def test_a_drill_shows_who_can_unlock(members):
    first, second, _ = members
    shown = first.with_key("", "drill", FILE, code=1)
    assert "Your part is done" in shown
    line = re.search(r"^renclave:\S+", shown, re.MULTILINE)[0]
    shown = second.with_key("", "drill", FILE, "--add", line)
    assert "2 of 3 members (2 required)" in shown and re.search('"carol" +hasn\'t responded', shown), shown


def derive(member, others, url):
    """The phrase of a wallet, which two members approve at once."""
    root, keys = member.home / "root.pem", [other.key for other in others]
    root.write_bytes(subprocess.run([find_executables() / "renclave-enclave-dev", "--attestation-root"],
                                    capture_output=True, check=True, env=ENVIRONMENT).stdout)
    answers = [("(not shown): ", other.passphrase) for other in others]
    shown = member.run(url, "seed", "derive", "--type", "wallet", "--data", 1, "--manifest", FILE, "--root", root,
                       "--json", "--yes", "--member-key", *keys, answers=answers)
    return json.loads(re.search(r"^{.*}$", shown, re.MULTILINE)[0])["seed_phrase"]


def recover(members):
    """The lines that the first member sees."""
    return members[0].run("", "recover", FILE, "--type", "wallet", "--data", 1, "--key",
                          *(member.key for member in members),
                          answers=[("(not shown): ", member.passphrase) for member in members]).splitlines()


def test_two_members_get_the_same_phrase_without_any_enclave(members, instance):
    alice, bob, carol = members
    unlock([alice, bob], instance.url)
    assert derive(alice, [alice, bob], instance.url) in recover([bob, carol])


def change_members(members, newcomer, url):
    """Carol leaves, and the newcomer joins."""
    alice, bob, _ = members
    newcomer.join()
    shutil.copy(newcomer.home / f"{newcomer.name}.pub", alice.home)
    shown = alice.run(url, "ceremony", "members", FILE, "--add", f"{newcomer.name}.pub", "--remove", "carol")
    assert f'"{newcomer.name}" joins' in shown and '"carol" leaves' in shown, shown
    for member in (bob, newcomer):
        shutil.copy(alice.file, member.home)
    agreed = {alice.approve(url), newcomer.approve(url)}
    # Bob has not seen the approvals of the others yet.
    shown = bob.with_key(url, "approve", FILE, "--add", alice.file, newcomer.file, answers=[(CONFIRM, "yes")])
    assert agreed == {words(shown)}, "the members read different words"
    assert "The key has been split among the new members" in shown, shown
    for member in (alice, newcomer):
        shutil.copy(bob.file, member.home)


def test_one_member_leaves_and_one_comes_and_the_key_is_the_same(folder, members, instance, seen):
    alice, bob, carol = members
    dave = Member("dave", folder)
    unlock([alice, bob], instance.url)
    change_members(members, dave, instance.url)
    instance.restart("enclave")
    assert unlock([dave, bob], instance.url) == seen["key check"]
    assert derive(alice, [alice, bob], instance.url) in recover([bob, carol])
