# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Invitations, and people whose shell has none of the tool's variables."""

import hashlib
import json
import pathlib
import subprocess

from instances import MEMBER_ENVIRONMENT, find_executables


def invitation(url, token="rt1_unused", **fields):
    return {"renclave_invitation": 1, "name": "alice", "role": "operator", "url": url, "token": token} | fields


def protect(instance, folder):
    """From its next start, the gateway has TLS, and the token NAME-ROLE for each role. Return an invitation."""
    tokens = folder / f"{instance.name}.tokens"
    tokens.write_text("".join(f"{role} {role} {hashlib.sha256(f'{instance.name}-{role}'.encode()).hexdigest()}\n"
                              for role in ("operator", "member", "monitor", "seed")))
    instance.settings["API_TOKENS_FILE"] = str(tokens)
    instance.use_tls()
    certificate = pathlib.Path(instance.settings["TLS_CERT_FILE"]).read_text()
    return invitation(instance.url, f"{instance.name}-operator", certificate=certificate)


class Invited:
    launcher = ()  # a command that starts the tool

    def __init__(self, home):
        self.home, self.profile = home, home / ".local/share/renclave/treasury/profile.json"
        home.mkdir(exist_ok=True)

    def run(self, *arguments, code=0, given="", **variables):
        """Run the tool, which must end with this code; with any if it is None."""
        ran = subprocess.run([*self.launcher, find_executables() / "renclave", *map(str, arguments)], cwd=self.home,
                             env=MEMBER_ENVIRONMENT | {"HOME": self.home} | variables, input=given, capture_output=True,
                             text=True, check=False)
        assert code in (None, ran.returncode), f"{arguments}: {ran.returncode}\n{ran.stdout}{ran.stderr}"
        return ran

    def take(self, invited, name="treasury", *options):
        return self.run("profile", "add", name, "-", *options, given=json.dumps(invited))

    def profiles(self):
        return json.loads(self.run("profile", "list", "--json").stdout)["profiles"]
