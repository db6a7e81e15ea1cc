# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure round trips between the host and a guest behind the TAP interface, and compare them with loopback.

A round trip is an ICMP echo request and its answer. Over the TAP interface, the guest's kernel answers, and
`tap_guest.py` copies the frames as the device of a virtual machine does. Both are measured in turns, in a new network
namespace.
"""

import json
import os
import pathlib
import socket
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True  # the import below must leave nothing in the source folder
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "Tests/System/kit"))
from instances import ROOT, Failure

ADDRESSES = {"loopback": "127.0.0.1", "tap": "192.168.100.2"}
WARM_UP = 200
TURNS = 10
TRIPS = 200  # per turn
PATIENCE = 5  # seconds, for one answer
ECHO_REQUEST = bytes([8]) + bytes(63)  # with 56 bytes of data, as ping(8) sends; the kernel completes the header


def measure(bin_dir):
    """Measure everything, and return the figures under stable names. Return nothing if it is not possible here."""
    tool = bin_dir / "renclave"
    if not tool.exists():
        raise Failure(f"{tool} is not built; run `make bench`")
    command = ["unshare", "--net"] if os.geteuid() == 0 else ["unshare", "--user", "--map-root-user", "--net"]
    if subprocess.run([*command, "sh", "-c", ": <>/dev/net/tun"], capture_output=True, check=False).returncode != 0:
        print("skip the latency over the TAP interface: this user cannot create a network namespace, or cannot open "
              "/dev/net/tun")
        return {}
    ran = subprocess.run([*command, sys.executable, __file__, tool, os.readlink("/proc/self/ns/net")],
                         stdout=subprocess.PIPE, check=False)
    if ran.returncode != 0:
        raise Failure("the latency over the TAP interface was not measured")
    return json.loads(ran.stdout)


def print_table(result):
    if not result:
        return
    print(f"\n{'round trips of':22} {'count':>6} {'p50 µs':>8} {'p99 µs':>8} {'max µs':>8}")
    for way, words in (("loopback", "loopback"), ("tap", "the TAP interface")):
        count, p50, p99, longest = (result[f"network_{way}_{name}"] for name in ("count", "p50_us", "p99_us", "max_us"))
        print(f"{words:22} {count:6} {p50:8.0f} {p99:8.0f} {longest:8.0f}")


# --- in the namespace ---------------------------------------------------------------------------------------------


def connect(address):
    """Open a socket for echo requests to one address, without privileges."""
    echo = socket.socket(socket.AF_INET, socket.SOCK_DGRAM, socket.IPPROTO_ICMP)
    echo.settimeout(PATIENCE)
    echo.connect((address, 0))
    return echo


def trip(echo):
    """Microseconds from a request to its answer."""
    begun = time.perf_counter_ns()
    echo.send(ECHO_REQUEST)
    echo.recv(512)
    return (time.perf_counter_ns() - begun) / 1000


def round_trips():
    echoes = {way: connect(address) for way, address in ADDRESSES.items()}
    for echo in echoes.values():
        for _ in range(WARM_UP):
            trip(echo)
    times = {way: [] for way in echoes}
    for _ in range(TURNS):
        for way, echo in echoes.items():
            times[way] += [trip(echo) for _ in range(TRIPS)]
    figures = {}
    for way, each in times.items():
        shares = statistics.quantiles(each, n=100)
        figures |= {f"network_{way}_count": len(each), f"network_{way}_p50_us": shares[49],
                    f"network_{way}_p99_us": shares[98], f"network_{way}_max_us": max(each)}
    return figures


def inside(tool, outside):
    if os.readlink("/proc/self/ns/net") == outside:
        raise Failure("this is the network of the machine, not a new namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    pathlib.Path("/proc/sys/net/ipv4/ping_group_range").write_text("0 0", encoding="ascii")
    subprocess.run([tool, "network", "up"], check=True, stdout=subprocess.DEVNULL)
    guest_program = ROOT / "scripts/lib/tap_guest.py"
    with subprocess.Popen([sys.executable, guest_program], stdout=subprocess.PIPE, text=True) as guest:
        try:
            if not guest.stdout.readline().startswith("ready"):
                raise Failure("the guest did not start")
            print(json.dumps(round_trips()))
        finally:
            guest.terminate()


if __name__ == "__main__":
    try:
        inside(*sys.argv[1:])
    except (Failure, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"bench_network: {error}")
