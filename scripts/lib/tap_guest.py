#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Act as a guest behind tap0, for tests and measurements. First run `renclave network up`.

The guest is a new network namespace with the address 192.168.100.2, and this program is its Ethernet cable: it attaches
to tap0 as a virtual machine does. It prints `ready PID`; `nsenter --net --target PID` then enters the guest.
"""

import contextlib
import ctypes
import fcntl
import os
import select
import struct
import subprocess
import sys

TUNSETIFF = 0x400454CA
IFF_TAP = 0x0002
IFF_NO_PI = 0x1000
CLONE_NEWNET = 0x40000000
FRAME_BYTES = 65_536
SETTINGS = """\
link set lo up
address add 192.168.100.2/24 dev eth0
link set eth0 up
route add default via 192.168.100.1
"""


def attach(name):
    """Open a TAP interface of the current network namespace, and create it if it is missing."""
    descriptor = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return descriptor


def main():
    host = attach("tap0")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a network namespace")
    guest = attach("eth0")
    subprocess.run(["ip", "-batch", "-"], input=SETTINGS, text=True, check=True)
    print(f"ready {os.getpid()}", flush=True)
    other = {host: guest, guest: host}
    while True:
        for end in select.select(other, [], [])[0]:
            frame = os.read(end, FRAME_BYTES)
            with contextlib.suppress(OSError):  # an interface that is down loses frames
                os.write(other[end], frame)


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        sys.exit(f"tap_guest: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
