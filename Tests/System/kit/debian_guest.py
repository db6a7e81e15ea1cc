# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A Debian in QEMU, with a software TPM, an administrator's shell, and a plug to pull."""

import base64
import ctypes
import os
import pathlib
import socket
import subprocess
import tarfile

from instances import ENVIRONMENT, ROOT, Failure, wait_until
from machine import processor

QEMU = ROOT / ".build/machine/qemu-system-x86_64"
HOST, PORT = "vault1.example.com", 3000
RELAY = "10.0.2.100"  # in the guest's network
PATIENCE = 1200  # seconds, under emulation
LONGEST_SILENCE = 3 * PATIENCE  # of a command; Compose builds the images of a profile without any output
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


def fresh_system(name: str, suite: str, *packages: str) -> pathlib.Path:
    """The folder with the disk and the kernel of a Debian that has these packages. It is kept between runs."""
    assert os.geteuid() == 0, "only root can build the disk and the network"
    system = ROOT / ".build/platforms" / name
    run(ROOT / "scripts/machine/build-debian.sh", system, suite, *packages)
    return system


class Guest:
    """It boots from a copy of a system's disk, or from that disk itself."""

    def __init__(self, folder: pathlib.Path, system: pathlib.Path, is_copy: bool = True, megabytes: int = 1536) -> None:
        self.folder, self._system, self._megabytes = folder, system, megabytes
        self.disk = (folder if is_copy else system) / "disk"
        self._processes: list[subprocess.Popen] = []
        self._devices: list[str] = []
        self._relays = [8001, 8002]  # the ports that `admit` hasn't used
        if is_copy:
            run("cp", "--sparse=always", system / "disk", self.disk)

    def add_release(self, release: pathlib.Path) -> None:
        """Write a folder of packages into /srv, before the first boot."""
        steps = [f"mkdir /srv/{release.name}", f"cd /srv/{release.name}",
                 *(f"write {package} {package.name}" for package in release.glob("*.deb"))]
        (self.folder / "steps").write_text("\n".join(steps) + "\n")
        run("debugfs", "-w", "-f", self.folder / "steps", self.disk)

    def add_network(self) -> None:
        """It reaches only the servers that are passed to `admit`, and its gateway's port is on loopback."""
        relays = "".join(f",guestfwd=tcp:{RELAY}:{port}-cmd:/bin/bash {self.folder}/relay-{port}"
                         for port in self._relays)
        self._devices += ["-netdev", f"user,id=net,restrict=on,ipv6=off,hostfwd=tcp:127.0.0.1:{PORT}-:{PORT}{relays}",
                          "-device", "virtio-net-pci,netdev=net,romfile="]

    def admit(self, port: int) -> str:
        """Return the URL under which it reaches an HTTP server on loopback. QEMU runs a script for each connection."""
        relay = self._relays.pop()
        (self.folder / f"relay-{relay}").write_text(
            f"exec 3<>/dev/tcp/127.0.0.1/{port}\ncat <&3 &\ncat <&0 >&3 &\nwait -n\nkill $(jobs -p) 2>/dev/null\n")
        return f"http://{RELAY}:{relay}"

    def add_devices(self, *options: str) -> None:
        self._devices += options

    def boot_with(self, files: dict[str, pathlib.Path]) -> None:
        """Boot with the checkout in /srv/work/renclave, and these files and folders beside it."""
        names = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard",
                                         ":!Tests", ":!Sources", ":!Fuzz"], cwd=ROOT, text=True).split("\0")[:-1]
        checkout = {f"renclave/{name}": ROOT / name for name in [*names, "Sources/Protocol/Version.swift"]}
        with tarfile.open(self.folder / "work.tar", "w", dereference=True) as archive:
            for name, path in (checkout | files).items():
                archive.add(path, name)
        self._devices += ["-drive", f"file={self.folder / 'work.tar'},format=raw,if=virtio,readonly=on"]
        self.boot()
        self.type("""until [ -b /dev/vda ]; do sleep 1; done
            sudo rm -rf /srv/work; sudo mkdir /srv/work; sudo tar -xf /dev/vda -C /srv/work""")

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
        firmware = [word for name in ("qemu", "seabios") for word in ("-L", f"{QEMU}.root/usr/share/{name}")]
        with socket.create_server(str(serial), family=socket.AF_UNIX) as listener:
            self._start(
                str(QEMU), *firmware, *options, "-M", "q35", "-m", str(self._megabytes), "-nodefaults", "-no-reboot",
                "-display", "none", "-serial", "stdio", "-serial", f"unix:{serial}",
                "-kernel", str(self._system / "vmlinuz"),
                "-append", " ".join(["root=/dev/nvme0n1 rootwait rw quiet panic=-1 console=ttyS0", *words]),
                "-drive", f"file={self.disk},format=raw,if=none,id=disk", "-device", "nvme,serial=1,drive=disk",
                "-chardev", f"socket,id=chip,path={control}", "-tpmdev", "emulator,id=tpm,chardev=chip",
                "-device", "tpm-tis,tpmdev=tpm", *self._devices)
            listener.settimeout(PATIENCE)
            with listener.accept()[0] as connection:
                connection.settimeout(LONGEST_SILENCE)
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

    def type(self, commands: str, answer: str = "", code: int | None = 0, is_shown: bool = False) -> str:
        """Run commands as the administrator, which must end with this code, and return all that they print."""
        script = base64.b64encode(commands.encode()).decode()
        print(f"bash -ec \"$(base64 -d <<<{script})\" <<<'{answer}'; echo \"@ended $?\"", file=self._shell, flush=True)
        shown, status = self._read_until("@ended ", is_shown)
        with (self.folder / "administrator.log").open("a") as log:
            log.write(f"$ {commands.strip()}\n{shown}")
        if code not in (None, int(status)):
            raise Failure(f"{commands} ended with {status}: {'see above' if is_shown else shown}")
        return shown

    def fetch(self, name: str, folder: pathlib.Path) -> None:
        (folder / name).touch(0o600)
        (folder / name).write_bytes(base64.b64decode(self.type(f"base64 -w0 {name}; echo")))

    def receive(self, file: pathlib.Path) -> None:
        self.type(f"rm -f {file.name}; base64 -d >{file.name}; sync", base64.b64encode(file.read_bytes()).decode())

    def _start(self, *command: str) -> None:
        with (self.folder / f"{pathlib.Path(command[0]).name}.log").open("a") as log:
            self._processes.append(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def _read_until(self, mark: str, is_shown: bool = False) -> tuple[str, str]:
        shown = ""
        while line := self._shell.readline():
            before, found, after = line.partition(mark)
            shown += before
            if is_shown:
                print(before, end="", flush=True)
            if found:
                return shown, after.strip()
        raise Failure(f"the guest has ended: {shown}")
