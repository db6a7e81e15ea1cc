# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The wrappers for macOS and Windows, with a stand-in for the engine that runs the real tool.

RENCLAVE_WRAPPER_SHELLS names the shells, separated by commas: by default sh. With pwsh, it is the other wrapper.
"""

import contextlib
import json
import os
import shlex
import shutil
import subprocess
import sys

import engine_double
import pytest
from browser import Console
from instances import ENVIRONMENT, ROOT, find_executables, free_port
from needs import find_tool, lacks_tool
from people import FILE, restart
from rules_trial import payment
from terminal import run_at_terminal

SHELLS = os.environ.get("RENCLAVE_WRAPPER_SHELLS", "sh").split(",")
PASSPHRASE = "a long passphrase for Ann"


class Laptop:
    """A home with a folder for documents, and an engine."""

    def __init__(self, folder, shell):
        self.home, self.record, engine = folder / "Ann Lee", folder / "record.json", folder / "bin/docker"
        self.documents = self.home / 'My "Papers", new'
        self.documents.mkdir(parents=True)
        engine.parent.mkdir()
        words = [sys.executable, "-B", engine_double.__file__, find_executables().resolve() / "renclave", self.record]
        engine.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n')
        engine.chmod(0o755)
        self.environment = ENVIRONMENT | {"HOME": str(self.home), "USER": "ann",
                                          "PATH": f"{engine.parent}:{os.environ['PATH']}"}
        self.shell, script = shell.split(), ROOT / "docker/member/renclave"
        self.command, self.typed = [*self.shell, script], f"'{script}'"
        if shell.endswith("pwsh"):
            self.shell = [shell, "-NoProfile"]
            self.command, self.typed = [*self.shell, "-File", f"{script}.ps1"], f"& '{script}.ps1'"
            self.environment |= {"POWERSHELL_TELEMETRY_OPTOUT": "1", "POWERSHELL_UPDATECHECK": "Off"}

    def run(self, *arguments, code=0, cwd=None, text="", **variables):
        ran = subprocess.run([*self.command, *arguments], cwd=cwd or self.documents, env=self.environment | variables,
                             input=text, capture_output=True, text=True, check=False)
        assert ran.returncode == code, ran.stdout + ran.stderr
        return ran

    def type(self, *arguments, answers):
        code, shown = run_at_terminal([*self.command, *arguments], self.environment, self.documents, answers)
        assert code == 0 and PASSPHRASE not in shown, shown
        return shown

    @property
    def options(self):
        return engine_double.parse(json.loads(self.record.read_text()))


@pytest.fixture(params=SHELLS)
def laptop(request, folder):
    if not find_tool("bwrap"):
        lacks_tool("bwrap is not installed")
    return Laptop(folder, request.param)


def test_a_member_joins_approves_and_unlocks_with_a_key_on_their_own_disk(laptop, company):
    alice, bob, instance = company.alice, company.bob, company.first
    secret = ("(not shown): ", PASSPHRASE)
    laptop.environment["RENCLAVE_URL"] = instance.url
    laptop.type("join", "treasury", answers=[secret, ("Repeat the passphrase: ", PASSPHRASE)])
    key = (laptop.home / ".local/share/renclave/treasury/ann.secret").stat()
    assert (key.st_uid, key.st_mode & 0o777, laptop.options.user) == (
        os.getuid(), 0o600, f"{os.getuid()}:{os.getgid()}")

    shutil.copy(laptop.documents / "ann.pub", alice.home)
    change = alice.run(instance, "ceremony", "members", FILE, "--add", "ann.pub", "--remove", "carol", "--json")
    words = json.loads(change.stdout)["words"]
    company.approve(words, alice)
    shutil.copy(alice.file, laptop.documents)
    laptop.type("approve", FILE, "--words", words, answers=[secret])
    shutil.copy(laptop.documents / FILE, bob.home)
    company.approve(words, bob)
    bob.send(FILE, alice)
    shutil.copy(bob.file, laptop.documents)

    restart(instance)
    alice.run(instance, "unlock", FILE)
    assert "The key is loaded" in laptop.type("unlock", FILE, answers=[secret])
    assert any((laptop.home / ".local/state/renclave").iterdir())

    company.load_rules(alice, bob)
    wallet = company.wallet(instance)
    request = wallet.refuses("approval_required", "/sign", **payment())["request"]
    laptop.type("inbox", "approve", request, "--quorum", FILE, answers=[secret, ("to confirm:", "yes")])
    bob.run(instance, "inbox", "approve", request, "--quorum", FILE, "--yes")
    assert wallet.call("/sign", **payment())["signed_transaction"]


def test_a_profile_finds_its_quorum_file_from_another_folder_if_a_variable_shares_it(laptop, company):
    shutil.copy(company.alice.file, laptop.documents)
    (laptop.documents / "ann.invitation").write_text(json.dumps(
        {"renclave_invitation": 1, "name": "ann", "role": "member", "url": company.first.url, "token": "t" * 32}))
    laptop.run("profile", "add", "treasury", "ann.invitation", "--quorum", FILE)
    company.load_rules(company.alice, company.bob)
    (elsewhere := laptop.home / "Downloads").mkdir()
    assert "is missing" in laptop.run("rules", "show", cwd=elsewhere, code=1).stderr
    assert "large" in laptop.run("rules", "show", cwd=elsewhere, RENCLAVE_FOLDER=str(laptop.documents)).stdout


def test_the_console_answers_on_the_machines_loopback(laptop, company):
    command = [*laptop.command, "console", "--port", str(free_port()), f"--url={company.first.url}"]
    with subprocess.Popen(command, cwd=laptop.documents, env=laptop.environment, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, text=True, start_new_session=True) as process:
        try:
            assert Console(process, process.stdout.readline().strip()).ask("GET", "/overview")[0] == 200
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, 9)


def test_the_engine_gets_arguments_and_input_unchanged_and_no_secret_in_its_own(laptop):
    arguments = ["", "two words", 'a "b" $HOME *', "0x0010", "1.50", "a,b", "-x:y", "é"]
    laptop.run(*arguments, code=2, RENCLAVE_TOKEN="secret-token", RENCLAVE_PROFILE="", AWS_SECRET="other")
    options = laptop.options
    assert options.arguments == arguments and "secret-token" not in laptop.record.read_text()
    assert {"RENCLAVE_TOKEN", "RENCLAVE_PROFILE"} <= set(options.env) and "AWS_SECRET" not in options.env
    assert (options.pull, options.log_driver, options.tty) == ("never", "none", False)
    assert set(engine_double.mounts(options)) == {
        str(laptop.documents), *(f"{laptop.home}/.local/{name}/renclave" for name in ("share", "state"))}
    laptop.run("join", "treasury", "--passphrase-file", "-", text=PASSPHRASE)


def test_a_line_typed_in_the_shell_has_a_terminal_only_without_a_pipe_or_a_file(laptop):
    def type_line(line):
        code, shown = run_at_terminal([*laptop.shell, "-c", line.format(renclave=laptop.typed)], laptop.environment,
                                      laptop.documents)
        return code, laptop.options.tty, shown

    assert type_line("{renclave} --version")[:2] == (0, True)
    assert type_line("{renclave} caller create payouts > caller.json")[:2] == (0, False)
    assert json.loads((laptop.documents / "caller.json").read_text())["name"] == "payouts"
    assert type_line(f"echo '{PASSPHRASE}' | {{renclave}} join treasury --passphrase-file -")[:2] == (0, False)
    assert type_line("""{renclave} 0x0010 1.50 1kb a,b --url=http://a:1 'say "é"' ''""")[0] != 0
    assert laptop.options.arguments == ["0x0010", "1.50", "1kb", "a,b", "--url=http://a:1", 'say "é"', ""]


def test_what_cannot_work_is_refused_before_the_engine_starts(laptop):
    assert "hardware token does not reach" in laptop.run("join", "treasury", "--pkcs11", "a.so", code=2).stderr
    assert "is not installed" in laptop.run("status", code=2, RENCLAVE_ENGINE="no-engine").stderr
    assert "is not a folder" in laptop.run("status", code=2, RENCLAVE_FOLDER="missing").stderr
    assert not laptop.record.exists()
