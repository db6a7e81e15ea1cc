# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Instances of the server level, for tests and benchmarks.

Each enclave has a uid of its own, which needs root but no entry in /etc/passwd. Its gateway runs as root.
"""

import datetime
import os
import pathlib
import shutil
import stat
import subprocess

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from instances import ENVIRONMENT, Failure, Instance, another_build

EXECUTABLE = "renclave-enclave-server"
FIRST_UID = 30000  # plus the gateway's port


def can_run() -> bool:
    return os.geteuid() == 0


def make_identity(name: str, folder: pathlib.Path, _bin_dir: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """Write NAME.identity and NAME.machine, and return their paths."""
    key = ec.generate_private_key(ec.SECP384R1())
    subject = x509.Name.from_rfc4514_string(f"O=renclave,CN={name}")
    first, last = (datetime.datetime(year, 1, 1, tzinfo=datetime.UTC) for year in (1970, 9999))
    certificate = (x509.CertificateBuilder(subject, subject, key.public_key(), x509.random_serial_number(), first, last)
                   .add_extension(x509.BasicConstraints(True, None), True)
                   .add_extension(x509.KeyUsage(*[False] * 5, True, True, False, False), True)
                   .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), False)
                   .sign(key, hashes.SHA384()).public_bytes(serialization.Encoding.PEM).decode())
    identity, machine = folder / f"{name}.identity", folder / f"{name}.machine"
    identity.touch(0o600)
    identity.write_text(f"renclave-identity 1\n{key.private_numbers().private_value:096x}\n{certificate}")
    machine.write_text(certificate)
    return identity, machine


class ServerInstance(Instance):
    """A server's enclave and its gateway. An identity and a state of that name that the folder has are used again."""

    def __init__(self, name: str, folder: pathlib.Path, bin_dir: pathlib.Path, settings: dict[str, str] | None = None,
                 auto_unlock: bool = False) -> None:
        if not can_run():
            raise Failure("only root can start a server's enclave under a uid of its own")
        home = folder / f"{name}.server"
        super().__init__(name, folder, bin_dir, {"ENCLAVE_SOCKET": str(home / "socket")})
        self.commands["enclave"] = [bin_dir / EXECUTABLE]
        self.uid = FIRST_UID + self.port
        self.identity_file, self.machine_file = home / f"{name}.identity", home / f"{name}.machine"
        self.state_directory = home / "state"
        self.state_file = self.state_directory / "state"
        self.state_directory.mkdir(0o700, parents=True, exist_ok=True)
        if (folder / self.identity_file.name).exists():
            for file in self.identity_file, self.machine_file:
                shutil.copy(folder / file.name, file)
        elif not self.identity_file.exists():
            make_identity(name, home, bin_dir)
        for path in home, *home.rglob("*"):
            os.chown(path, self.uid, self.uid)
        folder.chmod(folder.stat().st_mode | stat.S_IXOTH)
        self.auto_unlock = auto_unlock
        self.settings |= {
            "ENCLAVE_USER": str(self.uid), "ENCLAVE_UID": str(self.uid), "ENCLAVE_ALLOWED_UIDS": "0",
            "MACHINE_IDENTITY_FILE": str(self.identity_file), "STATE_DIRECTORY": str(self.state_directory),
        } | (settings or {})
        self._home = home

    @property
    def auto_unlock(self) -> bool:
        return self.settings["AUTO_UNLOCK"] == "true"

    @auto_unlock.setter
    def auto_unlock(self, is_on: bool) -> None:
        self.settings["AUTO_UNLOCK"] = str(is_on).lower()

    @property
    def program(self) -> pathlib.Path:
        return self.commands["enclave"][-1]

    def use_another_build(self) -> pathlib.Path:
        """From the next start, run a build with other measurements, the same one on all machines."""
        self.commands["enclave"][-1] = another_build(self._home, EXECUTABLE)
        return self.program

    def measurements(self) -> pathlib.Path:
        """Write the PCR file of its program."""
        file = self._home / f"{self.program.name}.pcrs"
        file.write_bytes(subprocess.check_output([self.program, "--measurements"], env=ENVIRONMENT))
        return file

    def reboot(self, is_planned: bool = False) -> None:
        """Kill or stop its processes, start both, and wait until it is ready."""
        (self.stop if is_planned else self.kill)(*[name for name in self.commands if name in self.processes])
        self.start()
        self.wait()

    def forget(self) -> None:
        self.state_file.unlink(missing_ok=True)

    def copy_identity(self, other: "ServerInstance") -> None:
        shutil.copyfile(other.identity_file, self.identity_file)
        shutil.copyfile(other.machine_file, self.machine_file)
