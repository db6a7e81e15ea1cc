# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A Debian 12 in QEMU, with a software TPM, an administrator's shell, and a plug to pull."""

import base64
import ctypes
import os
import pathlib
import socket
import subprocess

from instances import ENVIRONMENT, ROOT, Failure, wait_until
from machine import processor

DEBIAN = ROOT / ".build/machine/debian"
HOST, PORT = "vault1.example.com", 3000
PATIENCE = 1200  # seconds, under emulation
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def run(*command: object, **variables: str) -> None:
    ran = subprocess.run([*map(str, command)], env=os.environ | ENVIRONMENT | variables, capture_output=True, text=True,
                         check=False)
    if ran.returncode:
        raise Failure(f"{command[0]} failed: {ran.stderr}")


def leave_network(folder: pathlib.Path) -> None:
    """Give this process and its children a network that has only loopback, where the guest's name leads."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET):
        raise Failure("no namespace can be created")
    (folder / "hosts").write_text(f"127.0.0.1 localhost {HOST}\n")
    run("mount", "--make-rprivate", "/")
    run("mount", "--bind", folder / "hosts", "/etc/hosts")
    run("ip", "link", "set", "lo", "up")


class Guest:
    """Its disk is a copy of the fresh one, with some folders of packages in /srv."""

    def __init__(self, folder: pathlib.Path, *releases: pathlib.Path) -> None:
        self.folder, self.disk = folder, folder / "disk"
        self._processes: list[subprocess.Popen] = []
        run("cp", "--sparse=always", DEBIAN / "disk", self.disk)
        for release in releases:
            steps = [f"mkdir /srv/{release.name}", f"cd /srv/{release.name}",
                     *(f"write {package} {package.name}" for package in release.glob("*.deb"))]
            (folder / "steps").write_text("\n".join(steps) + "\n")
            run("debugfs", "-w", "-f", folder / "steps", self.disk)

    def boot(self, tpm: str = "tpm") -> None:
        """Start it with the TPM of this name, and wait for the shell."""
        control, serial = self.folder / "tpm.sock", self.folder / "shell.sock"
        for path in control, serial:
            path.unlink(missing_ok=True)
        (self.folder / tpm).mkdir(exist_ok=True)
        self._start("swtpm", "socket", "--tpm2", "--tpmstate", f"dir={self.folder / tpm}",
                    "--ctrl", f"type=unixio,path={control}")
        wait_until("the TPM listens", control.exists)
        options, words = processor(emulated=False)
        with socket.create_server(str(serial), family=socket.AF_UNIX) as listener:
            self._start(
                "qemu-system-x86_64", *options, "-M", "q35", "-m", "1536", "-nodefaults", "-display", "none",
                "-no-reboot", "-serial", "stdio", "-serial", f"unix:{serial}", "-kernel", str(DEBIAN / "vmlinuz"),
                "-append", " ".join(["root=/dev/nvme0n1 rootwait rw quiet panic=-1 console=ttyS0", *words]),
                "-drive", f"file={self.disk},format=raw,if=none,id=disk", "-device", "nvme,serial=1,drive=disk",
                "-netdev", f"user,id=net,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:{PORT}-:{PORT}",
                "-device", "virtio-net-pci,netdev=net,romfile=", "-chardev", f"socket,id=chip,path={control}",
                "-tpmdev", "emulator,id=tpm,chardev=chip", "-device", "tpm-tis,tpmdev=tpm")
            listener.settimeout(PATIENCE)
            with listener.accept()[0] as connection:
                connection.settimeout(PATIENCE)
                self._shell = connection.makefile("rw", errors="replace")
        self._read_until("ready")

    def cut_power(self) -> None:
        """The machine loses what it has not written to its disk, and the TPM gets no orderly shutdown."""
        for process in reversed(self._processes):
            process.kill()
            process.wait()
        self._processes = []

    def shut_down(self) -> None:
        print("sudo systemctl poweroff", file=self._shell, flush=True)
        self._processes[-1].wait(PATIENCE)
        self.cut_power()

    def type(self, commands: str, answer: str = "", code: int | None = 0) -> str:
        """Run commands as the administrator, which must end with this code, and return all that they print."""
        script = base64.b64encode(commands.encode()).decode()
        print(f"bash -ec \"$(base64 -d <<<{script})\" <<<'{answer}'; echo \"@ended $?\"", file=self._shell, flush=True)
        shown, status = self._read_until("@ended ")
        with (self.folder / "administrator.log").open("a") as log:
            log.write(f"$ {commands.strip()}\n{shown}")
        if code not in (None, int(status)):
            raise Failure(f"{commands} ended with {status}: {shown}")
        return shown

    def fetch(self, name: str, folder: pathlib.Path) -> None:
        (folder / name).touch(0o600)
        (folder / name).write_bytes(base64.b64decode(self.type(f"base64 -w0 {name}; echo")))

    def receive(self, file: pathlib.Path) -> None:
        self.type(f"rm -f {file.name}; base64 -d >{file.name}; sync", base64.b64encode(file.read_bytes()).decode())

    def _start(self, *command: str) -> None:
        with (self.folder / f"{command[0]}.log").open("a") as log:
            self._processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def _read_until(self, mark: str) -> tuple[str, str]:
        shown = ""
        while line := self._shell.readline():
            before, found, after = line.partition(mark)
            shown += before
            if found:
                return shown, after.strip()
        raise Failure(f"the guest has ended: {shown}")
