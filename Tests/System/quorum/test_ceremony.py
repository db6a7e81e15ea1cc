#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test the life of a quorum key with the commands that people type: a ceremony of three members, restarts, a new
release, a second instance, a drill, and recovery without an enclave.

All members type at terminals of their own. The enclaves follow production's rules as far as those need no hardware.
Prints one line per check; the exit code is 0 if all passed.
"""

import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
from instances import ENVIRONMENT, Instance, find_executables, free_port
from terminal import run_at_terminal

RULES = {"ENCLAVE_REHEARSE_PRODUCTION": "true"}
FILE = "treasury.quorum"
CONFIRM = "Type yes to confirm: "


class Member:
    """A person with a home directory, a passphrase, and their own copy of the quorum file."""

    def __init__(self, name, folder, tool):
        self.name = name
        self.home = folder / name
        self.home.mkdir()
        self.passphrase = f"{name}'s passphrase"
        self.file = self.home / FILE
        self._tool = tool

    def run(self, url, *arguments, answers=(), code=0):
        """Run the tool. Return what the terminal showed."""
        environment = ENVIRONMENT | {"HOME": str(self.home), "USER": self.name, "RENCLAVE_URL": url}
        ended, shown = run_at_terminal([self._tool, *map(str, arguments)], environment, self.home, answers)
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


def hold_ceremony(members, url):
    spoken = {member.name: member.join() for member in members}
    coordinator = members[0]
    for member in members[1:]:
        shutil.copy(member.home / f"{member.name}.pub", coordinator.home)
    shown = coordinator.run(url, "ceremony", "start", "treasury", "--need", 2,
                            *(f"{member.name}.pub" for member in members), answers=[(CONFIRM, "yes")])
    for name, text in spoken.items():
        assert f'"{name}" joined with the words: {text}' in shown, shown
    for member in members[1:]:
        shutil.copy(coordinator.file, member.home)
    assert "1 of 2" not in shown and "TRIAL" in shown
    agreed = {words(shown), *(member.approve(url) for member in members)}
    assert len(agreed) == 1, f"the members read different words: {agreed}"
    print("ok   three members join, and approve the same eight words")
    assert not list(coordinator.home.rglob("*.share")), "a share was written"


def unlock(members, url, *arguments):
    shown = ""
    for place, member in enumerate(members):
        shown = member.with_key(url, "unlock", FILE, *arguments)
        assert place == len(members) - 1 or f"The enclave has {place + 1} of 2 shares" in shown, shown
    return key_check(shown)


def test_refusals(alice, bob, url):
    """What people get wrong must change nothing."""
    before = alice.file.read_bytes()
    shown = alice.run(url, "unlock", FILE, answers=[("(not shown): ", "wrong")], code=1)
    assert "passphrase" in shown, shown
    shown = alice.run(url, "unlock", FILE, "--as", "bob", code=1)
    assert 'The key of "bob" is not on this machine' in shown, shown
    damaged = alice.home / "damaged.quorum"
    damaged.write_bytes(before[:len(before) // 2])
    assert "damaged" in alice.run(url, "unlock", damaged.name, code=1)
    shown = alice.run(url, "ceremony", "start", "treasury", "--need", 2, "alice.pub", "bob.pub", code=1)
    assert "already exists" in shown and "renclave unlock" in shown, shown
    bob.with_key(url, "approve", FILE, answers=[(CONFIRM, "no")], code=1)
    assert alice.file.read_bytes() == before, "a refused command changed the file"
    print("ok   a wrong passphrase, key, file or answer is refused, and changes nothing")


def test_distance(alice, carol, url):
    """Carol does not reach the gateway: a copy of the file goes to her, and a line comes back."""
    alice.with_key(url, "unlock", FILE)
    shutil.copy(alice.file, carol.home)
    shown = carol.with_key(f"http://127.0.0.1:{free_port()}", "unlock", FILE)
    line = re.search(r"^renclave:\S+", shown, re.MULTILINE)[0]
    shown = alice.with_key(url, "unlock", FILE, "--add", line)
    print("ok   a member who does not reach the gateway sends a line instead")
    return key_check(shown)


def derive(member, others, url):
    """The phrase of a wallet, which two members approve at once."""
    keys = [other.home / f".local/share/renclave/treasury/{other.name}.secret" for other in others]
    answers = [("(not shown): ", other.passphrase) for other in others]
    shown = member.run(url, "seed", "derive", "--type", "wallet", "--data", 1, "--manifest", FILE, "--root",
                       member.home.parent / "root.pem", "--json", "--yes", "--member-key", *keys, answers=answers)
    return json.loads(re.search(r"^{.*}$", shown, re.MULTILINE)[0])["seed_phrase"]


def change_members(members, newcomer, url):
    """Carol leaves, and the newcomer joins."""
    alice, bob, carol = members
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
    assert "The key is split among the new members" in shown, shown
    for member in (alice, newcomer):
        shutil.copy(bob.file, member.home)


def test_recovery(members, phrase):
    keys = [member.home / f".local/share/renclave/treasury/{member.name}.secret" for member in members]
    shown = members[0].run("", "recover", FILE, "--type", "wallet", "--data", 1, "--key", *keys,
                           answers=[("(not shown): ", member.passphrase) for member in members])
    assert phrase in shown.splitlines(), shown
    print("ok   two members get the same phrase without any enclave")


def test_drill(members):
    first, second = members
    shown = first.with_key("", "drill", FILE, code=1)
    line = re.search(r"^renclave:\S+", shown, re.MULTILINE)[0]
    shown = second.with_key("", "drill", FILE, "--add", line)
    assert "2 of 3; 2 are needed" in shown and re.search('"carol" +has not answered', shown), shown
    print("ok   a drill shows who can unlock")


def main():
    bin_dir = find_executables()
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as stack:
        folder = pathlib.Path(name)
        members = [Member(name, folder, bin_dir / "renclave") for name in ("alice", "bob", "carol")]
        alice, bob, carol = members
        instance = Instance("first", folder, bin_dir, RULES)
        stack.enter_context(instance.running())
        hold_ceremony(members, instance.url)
        test_refusals(alice, bob, instance.url)
        check = unlock([bob, alice], instance.url)
        print("ok   any two unlock the key")
        assert "ApplicationReady" in carol.run(instance.url, "status")

        instance.stop("enclave")
        instance.start("enclave")
        instance.wait()
        assert test_distance(alice, carol, instance.url) == check
        print("ok   after a restart, the key is the same")

        # The same program with one more byte is another build.
        newer = shutil.copy(bin_dir / "renclave-enclave-dev", folder / "renclave-enclave-dev")
        with open(newer, "ab") as program:
            program.write(b"\0")
        second = Instance("second", folder, bin_dir, RULES | {"AUDIT_FILE": str(folder / "account")})
        second.commands["enclave"] = [newer]
        stack.enter_context(second.running())
        assert "have not approved the build" in alice.run(second.url, "unlock", FILE, code=1)
        alice.run(second.url, "ceremony", "update", FILE)
        shutil.copy(alice.file, bob.home)
        assert alice.approve(second.url) == bob.approve(second.url)
        alice.run(second.url, "unlock", FILE, "--add", bob.file, "--from", instance.url)
        second.stop("enclave")
        second.start("enclave")
        second.wait()
        assert unlock([alice, bob], second.url) == check
        print("ok   two members approve a new release, and the key moves to it")

        test_drill([alice, bob])
        dave = Member("dave", folder, bin_dir / "renclave")
        change_members(members, dave, second.url)
        second.stop("enclave")
        second.start("enclave")
        second.wait()
        assert unlock([dave, bob], second.url) == check
        print("ok   one member leaves and one comes, and the key is the same")
        root = subprocess.run([newer, "--attestation-root"], capture_output=True, check=True, env=ENVIRONMENT).stdout
        (folder / "root.pem").write_bytes(root)
        test_recovery([bob, carol], derive(alice, [alice, bob], second.url))


if __name__ == "__main__":
    sys.exit(main())
