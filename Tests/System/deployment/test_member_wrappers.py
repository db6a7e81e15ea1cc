# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the wrappers for macOS and Windows pass to the engine. docker/scripts/test-member.sh runs one on a real engine.

RENCLAVE_WRAPPER_SHELLS names the shells, separated by commas: by default sh. With pwsh, it is the other wrapper.
"""

import csv
import os
import subprocess

import pytest
from instances import ENVIRONMENT, ROOT
from terminal import run_at_terminal

IMAGE = "renclave-v2:latest"
SHELLS = os.environ.get("RENCLAVE_WRAPPER_SHELLS", "sh").split(",")


class Laptop:
    """A home with a folder for documents, and a `docker` that only records its arguments."""

    def __init__(self, folder, shell):
        self.home, self.record, engine = folder / "Ann Lee", folder / "record", folder / "bin/docker"
        self.documents = self.home / 'My "Papers", new'
        self.documents.mkdir(parents=True)
        engine.parent.mkdir()
        engine.write_text(f'#!/bin/sh\nprintf "%s\\0" "$@" >{self.record}\n')
        engine.chmod(0o755)
        self.environment = ENVIRONMENT | {"HOME": str(self.home), "USER": "ann",
                                          "PATH": f"{engine.parent}:{os.environ['PATH']}"}
        self.shell, script = shell.split(), ROOT / "docker/member/renclave"
        self.command, self.typed = [*self.shell, script], f"'{script}'"
        if shell.endswith("pwsh"):
            self.shell = [shell, "-NoProfile"]
            self.command, self.typed = [*self.shell, "-File", f"{script}.ps1"], f"& '{script}.ps1'"
            self.environment |= {"POWERSHELL_TELEMETRY_OPTOUT": "1", "POWERSHELL_UPDATECHECK": "Off"}

    def run(self, *arguments, code=0, **variables):
        ran = subprocess.run([*self.command, *arguments], cwd=self.documents, env=self.environment | variables,
                             input="", capture_output=True, text=True, check=False)
        assert ran.returncode == code, ran.stdout + ran.stderr
        return ran

    def passed(self):
        """The engine's options, and the tool's arguments."""
        words = self.record.read_text().split("\0")[:-1]
        return words[:words.index(IMAGE)], words[words.index(IMAGE) + 1:]


@pytest.fixture(params=SHELLS)
def laptop(request, folder):
    return Laptop(folder, request.param)


def test_the_engine_gets_arguments_unchanged_and_no_secret_in_its_own(laptop):
    typed = ["", "two words", 'a "b" $HOME *', "0x0010", "1.50", "a,b", "-x:y", "é"]
    laptop.run(*typed, RENCLAVE_TOKEN="secret-token", RENCLAVE_PROFILE="", AWS_SECRET="other")
    options, arguments = laptop.passed()
    pairs = set(zip(options, options[1:]))
    assert arguments == typed and "secret-token" not in laptop.record.read_text() and "AWS_SECRET" not in options
    assert {("--env", "RENCLAVE_TOKEN"), ("--env", "RENCLAVE_PROFILE"), ("--pull", "never"), ("--log-driver", "none"),
            ("--user", f"{os.getuid()}:{os.getgid()}")} <= pairs
    mounts = csv.reader(value for option, value in pairs if option == "--mount")
    assert {source.removeprefix("source=") for _, source, _ in mounts} == {
        str(laptop.documents), *(f"{laptop.home}/.local/{name}/renclave" for name in ("share", "state"))}


def test_a_url_reaches_the_tool_but_not_the_engines_arguments(folder):
    laptop, typed = Laptop(folder, "sh"), ["send", "", 'a "b" $HOME *', "--signer", "http://127.0.0.1:1/secret-token/"]
    with (folder / "bin/docker").open("a") as engine:
        engine.write('for line; do :; done\nsh -c "printf \'%s\\n\' ${line#exec /app/bin/renclave}"\n')
    assert laptop.run(*typed).stdout.splitlines() == typed
    assert "secret-token" not in laptop.record.read_text() and "RENCLAVE_ARGUMENT_5" in laptop.passed()[0]


@pytest.mark.parametrize("variable", ["RENCLAVE_SERVER_POLICY", "RENCLAVE_POLICY"])
def test_an_image_of_any_architecture_can_read_the_measurements_of_a_release(laptop, variable):
    (laptop.documents / "release.json").touch()
    laptop.run("approve", **{variable: "release.json"})
    options, _ = laptop.passed()
    mount = ["type=bind", f"source={laptop.documents}/release.json", f"target=/policies/{variable}", "readonly"]
    assert mount in csv.reader(options) and variable in options and "--platform" not in options


def test_a_line_typed_in_the_shell_has_a_terminal_only_without_a_pipe_or_a_file(laptop):
    def has_terminal(line):
        code, shown = run_at_terminal([*laptop.shell, "-c", line.format(renclave=laptop.typed)], laptop.environment,
                                      laptop.documents)
        assert code == 0, shown
        return "--tty" in laptop.passed()[0]

    assert not has_terminal("{renclave} caller create payouts > caller.json")
    assert not has_terminal("echo passphrase | {renclave} join treasury --passphrase-file -")
    assert has_terminal("""{renclave} 0x0010 1.50 1kb a,b --url=http:/a:1 'say "é"' ''""")
    assert laptop.passed()[1] == ["0x0010", "1.50", "1kb", "a,b", "--url=http:/a:1", 'say "é"', ""]


def test_what_cannot_work_is_refused_before_the_engine_starts(laptop):
    assert "Hardware tokens do not work" in laptop.run("join", "treasury", "--pkcs11", "a.so", code=2).stderr
    assert "is not installed" in laptop.run("status", code=2, RENCLAVE_ENGINE="no-engine").stderr
    assert "is not a folder" in laptop.run("status", code=2, RENCLAVE_FOLDER="missing").stderr
    assert not laptop.record.exists()
