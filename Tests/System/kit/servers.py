# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Instances of the server level, for tests and benchmarks.

Each enclave has a uid of its own, which needs root but no entry in /etc/passwd. Its gateway runs as root.
"""

import os
import pathlib
import shutil
import stat
import subprocess

from instances import ENVIRONMENT, MEMBER_ENVIRONMENT, Failure, Instance, another_build

EXECUTABLE = "renclave-enclave-server"
FIRST_UID = 30000  # plus the gateway's port


def can_run() -> bool:
    return os.geteuid() == 0


def make_identity(name: str, folder: pathlib.Path, bin_dir: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """Write NAME.identity and NAME.machine, and return their paths."""
    subprocess.run([bin_dir / "renclave", "server", "init", name, "--no-tpm", "--directory", folder],
                   env=MEMBER_ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    return folder / f"{name}.identity", folder / f"{name}.machine"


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
