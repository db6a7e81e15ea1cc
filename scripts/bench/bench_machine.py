# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure how long an enclave in a virtual machine takes to start, and its gateway to find it again.

The processor is emulated, as on machines without KVM, so that figures can be compared. The kernel is that of
`make image` if there is one, otherwise Debian's.
"""

import contextlib
import statistics
import sys
import time

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
from image import ram_disk
from instances import ROOT, Failure, Server, ask, wait_until
from machine import BOOT_SECONDS, Machine, disk_of, missing

KERNEL = ROOT / ".build/image/kernel"
LISTENING = "renclave-enclave-dev listening"


def measure(chosen, folder):
    """Boot the machine up to five times. Return the medians, or nothing if machines cannot run here."""
    if reason := missing():
        print(f"skip the start of a virtual machine: {reason}")
        return {}
    enclave = chosen.bin_dir / "renclave-enclave-dev"
    disk = folder / "disk"
    own = KERNEL.exists()
    disk.write_bytes(ram_disk({"dev": None, "proc": None, enclave.name: enclave.read_bytes()}) if own
                     else disk_of(enclave))
    machine = Machine(folder, disk, enclave.name, kernel=KERNEL if own else None, emulated=True)
    gateway = Server("machine-gateway", folder, {"gateway": [chosen.bin_dir / "renclave-host"]},
                     {"ENCLAVE_SOCKET": machine.address})
    with contextlib.closing(machine), gateway.running():
        times = [boot(machine, gateway, folder / "machine-gateway.log") for _ in range(min(chosen.rounds, 5))]
    first, found = (statistics.median(each) for each in zip(*times, strict=True))
    name = "own" if own else "debian"
    print(f"\nvirtual machine, {name} kernel: first answer after {first:.1f} s; the gateway found it in {found:.2f} s")
    return {f"machine_first_answer_s_{name}": first, "machine_found_ms": found * 1000}


def boot(machine, gateway, log):
    """Return the seconds from switching on to the first answer, and from listening to the first answer."""
    machine.close()
    wait_until("the gateway notices the end", lambda: ask(gateway.port, "GET", "/readyz")[0] == 503)
    earlier = log.read_text().count(LISTENING)
    begun = time.monotonic()
    machine.start()

    def listens():
        if machine.has_ended():
            raise Failure(f"the machine ended: {machine.cause()}")
        return log.read_text().count(LISTENING) > earlier

    wait_until("the enclave listens", listens, 0.01, BOOT_SECONDS)
    listening = time.monotonic()
    wait_until("the gateway finds the enclave", lambda: ask(gateway.port, "GET", "/readyz")[0] == 200, 0.01)
    return time.monotonic() - begun, time.monotonic() - listening
