#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Boot an enclave as the only program of a virtual machine, which shares nothing with this one but vsock.

    scripts/machine/machine.py EXECUTABLE FOLDER [NAME=VALUE...]

The gateway reaches it with ENCLAVE_SOCKET=vsock:FOLDER/guest:5000. The settings NAME=VALUE are for the enclave. The
machine runs until SIGTERM or SIGINT, or until the enclave ends.

This machine's own vsock is never used: vhost-device-vsock turns that of the guest into Unix sockets in FOLDER.
"""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "Tests/System/kit"))
from image import PORT, SETTINGS, command_line, ram_disk
from instances import PATIENCE, ROOT, Failure, wait_until

PARTS = ROOT / ".build/machine"
MEGABYTES = 512
BOOT_SECONDS = 300  # at most, if a busy machine emulates the processor
# What Debian's kernel needs for vsock, in the order in which it accepts them.
MODULES = ["virtio_ring", "virtio", "virtio_mmio", "vsock", "vmw_vsock_virtio_transport_common",
           "vmw_vsock_virtio_transport"]


def missing():
    """What keeps machines from running here, in a few words; None if nothing does."""
    if not shutil.which("qemu-system-x86_64"):
        return "QEMU is not installed"
    if not (PARTS / "vmlinuz").exists() or not (PARTS / "vhost-device-vsock").exists():
        return "the kernel or vhost-device-vsock is missing; run scripts/setup.sh"
    return None


def files_of(executable: pathlib.Path) -> dict[str, bytes]:
    """Return the executable and the libraries that it loads, by their paths in a RAM disk."""
    said = subprocess.run(["ldd", executable], capture_output=True, text=True, check=False).stdout
    libraries = {library: pathlib.Path(library).read_bytes() for library in re.findall(r"(/\S+) \(0x", said)}
    return {executable.name: executable.read_bytes()} | libraries


def disk_of(executable, files=None):
    """Return a RAM disk for Debian's kernel, with the executable, the libraries that it loads, and other files."""
    files = {"dev": None, "proc": None} | files_of(executable) | (files or {})
    for module in MODULES:
        files[f"modules/{module}.ko"] = next(PARTS.glob(f"modules/**/{module}.ko")).read_bytes()
    files["modules/order"] = "".join(f"{module}.ko\n" for module in MODULES).encode()
    return ram_disk(files)


def open_port(guest: pathlib.Path, port: int, seconds: float = 1) -> socket.socket | None:
    """Connect to a vsock port of a machine, through its Unix socket. None if nothing listens there.

    A busy machine may be slow to answer, so this waits only for some seconds.
    """
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(seconds)
    with contextlib.suppress(OSError):
        connection.connect(str(guest))
        connection.sendall(f"CONNECT {port}\n".encode())
        if connection.makefile("rb", 0).readline().startswith(b"OK "):
            connection.settimeout(PATIENCE)
            return connection
    connection.close()
    return None


def has_queues(backend: subprocess.Popen) -> bool:
    """Whether this vhost-device-vsock has got both queues of the guest's driver.

    It tells no one. But then it waits for them with epoll, under their numbers 0 and 1, which the kernel shows.
    """
    for descriptor in pathlib.Path(f"/proc/{backend.pid}/fdinfo").glob("*"):
        with contextlib.suppress(OSError):
            if {"0", "1"} <= set(re.findall(r"(?m)^tfd:.* data: +(\w+)", descriptor.read_text())):
                return True
    return False


def processor(emulated):
    """What runs the guest, and the words for its kernel: KVM if it works here and is wanted, otherwise emulation."""
    features = pathlib.Path("/proc/cpuinfo").read_text()
    # Some cloud machines have the device without the processor's support. There, guests do not boot.
    if not emulated and os.access("/dev/kvm", os.R_OK | os.W_OK) and \
            re.search(r"^flags.* (vmx|svm)\b", features, re.MULTILINE):
        return ["-accel", "kvm", "-cpu", "max"], []
    # An emulated clock runs at this processor's rate, which the guest cannot measure reliably on a busy machine.
    # Protection against other programs is slow to emulate, and the enclave is the only program.
    rate = re.search(r"^cpu MHz\s*: ([\d.]+)", features, re.MULTILINE)
    # So are vector instructions, which a simple processor lacks.
    return ["-accel", "tcg", "-cpu", "qemu64,+rdrand,+smep,+smap,+erms"], \
        [f"tsc_early_khz={float(rate[1]) * 1000:.0f}", "tsc=reliable", "no_timer_check", "mitigations=off"]


class Machine:
    """A virtual machine. Its files are in a folder, whose path must be short, because Unix sockets are in it."""

    cid = 4
    megabytes = MEGABYTES

    def __init__(self, folder, disk, program, settings=None, kernel=None, emulated=False):
        self.folder = folder
        self.guest = folder / "guest"
        self.address = f"vsock:{self.guest}:{PORT}"
        self.console = folder / "console.log"
        self._disk = disk
        self._kernel = kernel
        self._processor, words = processor(emulated)
        # These machines have no keyboard controller. Debian's kernel would then try the firmware, and could hang there.
        restart = [] if kernel else ["reboot=t"]
        self._command_line = " ".join([*words, command_line(program, SETTINGS | (settings or {})), *restart])
        self._processes = []
        self._publisher = None

    def start(self):
        """Boot it, with a vhost-device-vsock of its own. The socket `guest` appears once the guest has vsock."""
        device, hidden = self.folder / "device", self.folder / "early"
        for path in (self.guest, hidden, device, self.console):
            path.unlink(missing_ok=True)
        self._run("vsock.log", PARTS / "vhost-device-vsock", "--guest-cid", self.cid, "--socket", device,
                  "--uds-path", hidden)
        backend = self._processes[0]
        wait_until("vhost-device-vsock is ready", lambda: device.exists() or backend.poll() is not None)
        self._publisher = threading.Thread(target=self._publish, args=(hidden, backend), daemon=True)
        self._publisher.start()
        self.boot(device)

    def _publish(self, hidden: pathlib.Path, backend: subprocess.Popen) -> None:
        """Keep callers away while QEMU sets the device up.

        If vhost-device-vsock 0.3.0 is called when it has the guest's memory and not yet its queues, its only worker
        thread ends. The process stays, logs nothing, and never answers again.
        """
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the machine is switched off
            while backend.poll() is None:
                if has_queues(backend):
                    hidden.rename(self.guest)
                    return
                time.sleep(0.02)

    def boot(self, device: pathlib.Path) -> None:
        """Boot it with the vsock device at this Unix socket."""
        self._run("qemu.log", *self.command(device))

    def command(self, device):
        """Return the command line of QEMU for the Unix socket of a vsock device."""
        # The kernel of `make image` finds devices on its command line, Debian's in the tables of ACPI.
        tables = "off" if self._kernel else "on"
        # That kernel also zeroes all memory when it starts, and is given only release builds.
        megabytes = 128 if self._kernel else self.megabytes
        return ["qemu-system-x86_64", *self._processor, "-m", f"{megabytes}M",
                "-M", f"microvm,acpi={tables},rtc=on,memory-backend=memory", "-nodefaults", "-no-user-config",
                "-object", f"memory-backend-memfd,id=memory,size={megabytes}M,share=on",
                "-chardev", f"socket,id=vsock,path={device}", "-device", "vhost-user-vsock-device,chardev=vsock",
                "-display", "none", "-no-reboot", "-serial", f"file:{self.console}",
                "-kernel", self._kernel or PARTS / "vmlinuz", "-initrd", self._disk, "-append", self._command_line]

    def _run(self, log, *command):
        with (self.folder / log).open("wb") as output:
            # If this process is killed, the machine must not stay.
            self._processes.append(subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *map(str, command)],
                                                    stdin=subprocess.DEVNULL, stdout=output, stderr=output))

    def wait(self):
        """Wait until the machine ends. Return why it did."""
        self._processes[-1].wait()
        return self.cause()

    def has_ended(self):
        return any(process.poll() is not None for process in self._processes)

    def cause(self):
        """The reason in one line: what the kernel or QEMU said last."""
        console = self.console.read_text(errors="replace") if self.console.exists() else ""
        if code := re.search(r"Attempted to kill init! exitcode=0x(\w+)", console):
            status = int(code[1], 16)
            signal_number = status & 127
            return f"signal {signal_number} ended the enclave" if signal_number else \
                f"the enclave exited with code {status >> 8}"
        if re.search("Initramfs unpacking failed|Unable to mount root fs|No working init", console):
            return "the image is damaged"
        if panic := re.search(r"Kernel panic - not syncing: (.*)", console):
            return f"the kernel stopped: {panic[1].strip()}"
        logs = filter(pathlib.Path.exists, (self.folder / "vsock.log", self.folder / "qemu.log"))
        said = [line for log in logs for line in log.read_text().splitlines()]
        return said[-1] if said else "the machine was switched off"

    def close(self):
        """Switch it off."""
        for process in reversed(self._processes):
            process.kill()
            process.wait()
        if self._publisher:
            self._publisher.join()
        self._processes = []


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    for number in signal.SIGTERM, signal.SIGINT:
        signal.signal(number, lambda *_: sys.exit(0))
    executable, folder = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2])
    if reason := missing():
        sys.exit(f"No virtual machine can run: {reason}.")
    disk = folder / "disk"
    try:
        disk.write_bytes(disk_of(executable))
    except OSError as error:
        sys.exit(f"{error.filename}: {error.strerror}")
    machine = Machine(folder, disk, executable.name, dict(setting.split("=", 1) for setting in sys.argv[3:]))
    try:
        machine.start()
        sys.exit(f"The virtual machine ended: {machine.wait()}.")
    except Failure as failure:
        sys.exit(str(failure))
    finally:
        machine.close()


if __name__ == "__main__":
    main()
