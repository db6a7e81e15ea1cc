# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An instance with a trial key, its tool and its wallets, for the tests of wallets."""

import contextlib
import functools
import json
import re
import shutil
import subprocess

from embit import bip32, bip39
from instances import ENVIRONMENT, MEMBER_ENVIRONMENT, ROOT, Instance, ask, find_executables

PRODUCTION = {"ENCLAVE_REHEARSE_PRODUCTION": "true"}


def marked_commands(page: str, url: str) -> str:
    """The commands of a page that tests run, for the gateway at this URL."""
    blocks = re.findall(r"<!-- run -->\n```sh\n(.*?)```", (ROOT / page).read_text(), re.DOTALL)
    return "".join(blocks).replace("http://localhost:3000", url).replace("/tmp/", "")


class Trial:
    """The folder of a quorum key, whose members are alice, bob and carol."""

    def __init__(self, folder, settings=None):
        self.folder = folder
        self.folder.mkdir(exist_ok=True)
        self._settings = {"LOG_LEVEL": "debug"} | (settings or {})

    def copy(self, folder, **settings):
        """The same key and members in another folder, with more settings."""
        shutil.copytree(self.folder, folder)
        return Trial(folder, self._settings | settings)

    def instance(self, name, **settings):
        return Instance(name, self.folder, find_executables(), self._settings | settings)

    def environment(self, url):
        return MEMBER_ENVIRONMENT | {
            "PATH": f"{find_executables()}:{ROOT}/.build/python/bin:{ENVIRONMENT['PATH']}", "RENCLAVE_URL": url,
            "RENCLAVE_QUORUM": str(self.folder / "trial.quorum"), "HOME": str(self.folder),
            "XDG_DATA_HOME": str(self.folder / "keys"), "XDG_STATE_HOME": str(self.folder / "state")}

    def unlock(self, instance):
        subprocess.run([ROOT / "scripts/trial-key.sh", find_executables() / "renclave", self.folder],
                       env=self.environment(instance.url), check=True, stdout=subprocess.DEVNULL)

    @contextlib.contextmanager
    def unlocked(self, name, **settings):
        with self.instance(name, **settings).running() as instance:
            self.unlock(instance)
            yield instance

    def run(self, url, command, code=0):
        """Run a line of the shell, which must end with this code."""
        ran = subprocess.run(["bash", "-euo", "pipefail", "-c", command], env=self.environment(url), cwd=self.folder,
                             capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
        assert ran.returncode == code, f"{command}: exit code {ran.returncode}\n{ran.stdout}{ran.stderr}"
        return ran

    def follow(self, url, page):
        """Run the marked commands of a page, and return what they print."""
        return self.run(url, marked_commands(page, url)).stdout

    def public_key(self, member):
        return (self.folder / f"{member}.pub").read_text().strip()

    def write(self, name, content):
        (self.folder / name).write_text(content if isinstance(content, str) else json.dumps(content))


class Wallet:
    """Calls with one source of a wallet. With its phrase, it also has its keys, as embit derives them."""

    def __init__(self, instance, phrase=None, **source):
        self.instance, self.source = instance, source
        if phrase:
            self.seed = bip39.mnemonic_to_seed(phrase, source.get("passphrase", ""))
            root = bip32.HDKey.from_seed(self.seed)
            self.fingerprint = root.my_fingerprint
            self.key = functools.cache(root.derive)
            self.public_key = functools.cache(lambda path: self.key(path).get_public_key())

    def headers(self, _route, _body):
        return {}

    def ask(self, route, fields):
        body = json.dumps(self.source | fields)
        status, _, answer = ask(self.instance.port, "POST", route, body, self.headers(route, body))
        return status, json.loads(answer or "{}")

    def call(self, route, **fields):
        status, answer = self.ask(route, fields)
        assert status == 200, (answer, str(fields)[:2000])
        return answer

    def refuses(self, reason, route, **fields):
        _, answer = self.ask(route, fields)
        assert answer.get("reason") == reason, (reason, answer, str(fields)[:2000])
        return answer
