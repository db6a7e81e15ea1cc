# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Starts `renclave sandbox` or `renclave demo` for a user whose own settings would break either."""

import contextlib
import json
import pathlib
import re
import subprocess
import urllib.error
import urllib.request

from instances import LONG_PATIENCE, PATIENCE, find_executables


def user_environment(folder):
    return {"PATH": "/usr/bin:/bin", "HOME": str(folder), "XDG_DATA_HOME": str(folder), "XDG_STATE_HOME": str(folder),
            "TMPDIR": str(folder), "NO_COLOR": "1", "RENCLAVE_PROFILE": "missing", "RENCLAVE_QUORUM": "missing",
            "RENCLAVE_TOKEN_FILE": "missing", "RENCLAVE_URL": "invalid", "RENCLAVE_SIGNER": "invalid",
            "RENCLAVE_NODE": "invalid", "RENCLAVE_SIGNER_STATE": str(folder / "journal"),
            "RENCLAVE_SIGNER_WEBHOOK": "invalid", "RENCLAVE_NOTIFY": "invalid", "CONFIG_FILE": "missing",
            "HOST_PORT": "none"}


def processes_of(folder):
    """The IDs of the processes whose environment or arguments name a sandbox in this folder."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if bytes(folder / "renclave-sandbox-") in b"".join(
                    (process / name).read_bytes() for name in ("environ", "cmdline")):
                found.append(int(process.name))
    return found


@contextlib.contextmanager
def running_tool(folder, *arguments, tool=None, **settings):
    """Waits for the tool at the end, and fails the test if it leaves a process or a file behind."""
    with subprocess.Popen(
            [tool or find_executables() / "renclave", *arguments], cwd=folder, env=user_environment(folder) | settings,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, encoding="utf-8",
            start_new_session=True) as process:
        try:
            yield process
            process.wait(PATIENCE)
            assert not processes_of(folder) and not list(folder.iterdir())
        finally:
            process.kill()


def run_in_sandbox(folder, commands, **settings):
    """Runs commands in the shell of a new sandbox, and returns their output."""
    ran = subprocess.run(
        [find_executables() / "renclave", "sandbox", "--", "bash", "-euo", "pipefail", "-c", commands], cwd=folder,
        env=user_environment(folder) | settings, stdin=subprocess.DEVNULL, capture_output=True, text=True,
        timeout=LONG_PATIENCE, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    return ran.stdout


class Sandbox:
    """A running sandbox, as its first page describes it."""

    def __init__(self, folder, process):
        self.folder, self.process, self.page = folder, process, ""
        while "Ctrl-C" not in self.page:
            line = process.stdout.readline()
            assert line, process.stderr.read()
            self.page += line
        self.signer, self.console = re.findall(r"^(?:Signer|Console) +(\S+)", self.page, re.MULTILINE)
        self.prefix, self.path = re.search(r"(RENCLAVE_SANDBOX=(\S+) \S+) send", self.page).groups()

    @classmethod
    @contextlib.contextmanager
    def running(cls, folder, *options):
        """`folder` must be empty."""
        with running_tool(folder, "sandbox", *options) as process:
            yield cls(folder, process)
            process.terminate()

    def paste(self, line, status=0):
        """Runs a line in the user's shell."""
        ran = subprocess.run(["sh", "-c", line], cwd=self.folder, env=user_environment(self.folder), text=True,
                             capture_output=True, stdin=subprocess.DEVNULL, timeout=LONG_PATIENCE, check=False)
        assert ran.returncode == status, ran.stdout + ran.stderr
        return ran

    def renclave(self, words, status=0):
        return self.paste(f"{self.prefix} {words}", status)

    def call(self, path, body=None):
        """The signer's response, which may be an error."""
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.signer + path, data, {"Content-Type": "application/json"})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as error:
            with error:
                return json.load(error)
