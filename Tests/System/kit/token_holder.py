# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A member with a hardware token, which SoftHSM2 plays."""

import pathlib
import shutil
import subprocess

from instances import MEMBER_ENVIRONMENT
from needs import lacks_tool
from people import Person

MODULE = "/usr/lib/softhsm/libsofthsm2.so"
PIN = "tulip-482913"


class TokenHolder(Person):
    """Has an empty token and the file with its PIN, and has not joined."""

    def __init__(self, name, folder):
        if not (shutil.which("softhsm2-util") and shutil.which("pkcs11-tool")):
            lacks_tool("softhsm2 or opensc is missing")
        (folder / name).mkdir(exist_ok=True)
        super().__init__(name, folder)
        self.tokens, self.pin, settings = self.home / "tokens", self.home / "pin", self.home / "softhsm2.conf"
        self.tokens.mkdir()
        settings.write_text(f"directories.tokendir = {self.tokens}\nlog.level = ERROR\n")
        self.pin.touch(0o600)
        self.pin.write_text(PIN + "\n")
        self.environment = {"SOFTHSM2_CONF": str(settings), "RENCLAVE_PIN_FILE": str(self.pin)}
        self.plug_in(name)

    def _tool(self, *command):
        return subprocess.run(command, env=MEMBER_ENVIRONMENT | self.environment, text=True, capture_output=True,
                              check=True).stdout

    def plug_in(self, label):
        self._tool("softhsm2-util", "--init-token", "--free", "--label", label, "--pin", PIN, "--so-pin", "12345678")

    def on_token(self, *options):
        return self._tool("pkcs11-tool", "--module", MODULE, "--token-label", self.name, "--login", "--pin", PIN,
                          *options)

    def create(self, identifier, *options, kind="EC:prime256v1"):
        """Create a key as the token's maker's tool would."""
        self.on_token("--keypairgen", "--key-type", kind, "--id", identifier, "--usage-sign", "--usage-derive",
                      *options)

    def join(self, *options, module=MODULE, code=0):
        return self.run(None, "join", "treasury", "--name", self.name, "--pkcs11", module, *options, code=code)


def build_faulty_module(folder):
    module = folder / "faulty.so"
    subprocess.run(["clang", "-shared", "-fPIC", f'-DMODULE="{MODULE}"', "-o", module,
                    pathlib.Path(__file__).with_name("faulty_token.c")], check=True)
    return module
