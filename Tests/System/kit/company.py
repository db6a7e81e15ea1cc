# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A company: a quorum key with its members and callers, the instances that get the key, and a shell with the tool."""

import contextlib
import functools
import json
import re
import shutil
import subprocess

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from instances import ENVIRONMENT, MEMBER_ENVIRONMENT, ROOT, Instance, find_executables
from member_keys import point, send_shares
from members import Members

PRODUCTION = {"ENCLAVE_REHEARSE_PRODUCTION": "true"}
# Put it before a command, to run that on a machine that has the members' keys but has seen no rules.
NEW_MACHINE = ('new=$(mktemp -dp "$PWD"); cp -a "$XDG_DATA_HOME" $new/keys; rm -rf $new/keys/renclave/*/rules-*; '
               "XDG_DATA_HOME=$new/keys XDG_STATE_HOME=$new/state")


def marked_commands(page: str, url: str) -> str:
    """The commands of a page that tests run, for the gateway at this URL."""
    blocks = re.findall(r"<!-- run -->\n```sh\n(.*?)```", (ROOT / page).read_text(), re.DOTALL)
    return "".join(blocks).replace("http://localhost:3000", url).replace("/tmp/", "")


class Company:
    """Its members are Alice, Bob and Carol, of whom two are needed.

    As after `make trial-key`, they share one folder, and its first unlock creates the key. For members who each have
    their own, see people.py.
    """

    name = "trial"

    def __init__(self, folder, settings=None):
        self.folder = self.home = folder  # of its instances; of its commands
        self.folder.mkdir(exist_ok=True)
        self.instance = None  # the one that `open` has started
        self._settings = {"LOG_LEVEL": "debug"} | (settings or {})

    def copy(self, folder, **settings):
        """The same key and members in another folder, with more settings."""
        shutil.copytree(self.folder, folder)
        return Company(folder, self._settings | settings)

    def new_instance(self, name, **settings):
        return Instance(name, self.folder, find_executables(), self._settings | settings)

    def open(self, stack, has_audit_log=True):
        """After its ceremony, start its first instance, with the key and the audit log first.jsonl."""
        log = {"AUDIT_FILE": str(self.folder / "first.jsonl")} if has_audit_log else {}
        self.instance = stack.enter_context(self.new_instance("first", **log).running())
        send_shares(self.instance, self.home / f"{self.name}.quorum", *map(self.secret_key, ("alice", "bob")))
        return self

    @functools.cached_property
    def members(self):
        return Members(self, self.instance)

    def callers(self):
        """Create their keys, and return their entries for the rules."""
        return [self._new_caller("payouts"), self._new_caller("slow") | {"calls_per_minute": 1}]

    def _new_caller(self, name):
        key, file = ec.generate_private_key(ec.SECP256R1()), self.home / f"{name}.pem"
        file.touch(0o600, exist_ok=False)
        file.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        return {"name": name, "public_key": point(key, PublicFormat.CompressedPoint).hex()}

    def environment(self, url):
        return MEMBER_ENVIRONMENT | {
            "PATH": f"{find_executables()}:{ROOT}/.build/python/bin:{ENVIRONMENT['PATH']}", "RENCLAVE_URL": url,
            "RENCLAVE_QUORUM": str(self.home / f"{self.name}.quorum"), "HOME": str(self.home),
            "XDG_DATA_HOME": str(self.home / "keys"), "XDG_STATE_HOME": str(self.home / "state")}

    def unlock(self, instance):
        subprocess.run([ROOT / "scripts/trial-key.sh", find_executables() / "renclave", self.folder],
                       env=self.environment(instance.url), check=True, stdout=subprocess.DEVNULL)

    @contextlib.contextmanager
    def unlocked(self, name, **settings):
        with self.new_instance(name, **settings).running() as instance:
            self.unlock(instance)
            yield instance

    def run(self, url, command, code=0):
        """Run a line of the shell, which must end with this code."""
        ran = subprocess.run(["bash", "-euo", "pipefail", "-c", command], env=self.environment(url), cwd=self.home,
                             capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
        assert ran.returncode == code, f"{command}: exit code {ran.returncode}\n{ran.stdout}{ran.stderr}"
        return ran

    def follow(self, url, page):
        """Run the marked commands of a page, and return what they print."""
        return self.run(url, marked_commands(page, url)).stdout

    def public_key(self, member):
        return (self.home / f"{member}.pub").read_text().strip()

    def secret_key(self, member):
        """The path of its file."""
        return self.home / f"keys/renclave/{self.name}/{member}.secret"

    def write(self, name, content):
        (self.home / name).write_text(content if isinstance(content, str) else json.dumps(content))
