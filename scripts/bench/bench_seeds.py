# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure `POST /generate-seed` with wrk, and compare renclave with Hummingbird, HAProxy and Node."""

import collections
import contextlib
import os
import pathlib
import re
import shutil
import socket
import time
from statistics import median

from bench_load import Load, alone, compare, least_disturbed, print_runs, ratio
from bench_ratios import Ratio
from instances import ENVIRONMENT, ROOT, Instance, Server

CONNECTIONS = (1, 32, 256)
STARTS = 31
CONSTANT = ["haproxy", "-db", "-f", ROOT / "Benchmarks/constant.cfg"]


def resident_mb(process, kind="VmRSS"):
    """Resident memory in MB of 1,000,000 bytes."""
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text("ascii")
    return int(re.search(rf"{kind}:\s+(\d+) kB", status)[1]) * 1024 / 1e6


def drop_from_cache(file: pathlib.Path) -> None:
    """As after a reboot. A file that was just written is cached in large pieces, which count as resident as a whole."""
    with file.open("rb") as opened:
        os.fsync(opened)
        os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def start_ms(instance):
    """Milliseconds from the start of both processes until they are ready.

    It asks over one plain socket, because an HTTP client would take much of the CPU that the start needs."""
    def is_ready():
        connection.sendall(b"HEAD /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        return connection.recv(4096).startswith(b"HTTP/1.1 200")

    began = time.perf_counter()
    try:
        instance.start()
        with socket.socket() as connection:
            instance.wait(lambda: connection.connect_ex(("127.0.0.1", instance.port)) == 0)
            instance.wait(is_ready)
            return (time.perf_counter() - began) * 1000
    finally:
        instance.stop()


def other_server(name: str, folder: pathlib.Path, command: list) -> Server:
    return Server(name, folder, {name: command}, {"LOG_LEVEL": "error", "ANSWER": "1" * 300})


class EmptyGateway(Instance):
    """The real enclave behind a gateway that does no work. It serves only one connection."""

    def __init__(self, folder: pathlib.Path, bin_dir: pathlib.Path) -> None:
        super().__init__("empty", folder, bin_dir)
        self.commands["gateway"] = [bin_dir / "empty-gateway", self.settings["ENCLAVE_SOCKET"], str(self.port)]

    def start(self, *_: str) -> None:
        super().start("enclave")
        with socket.socket(socket.AF_UNIX) as probe:
            self.wait(lambda: probe.connect_ex(self.settings["ENCLAVE_SOCKET"]) == 0)
        super().start("gateway")


def servers_to_compare(chosen, folder):
    """renclave first, then the other servers that are installed."""
    yield Instance("pair", folder, chosen.bin_dir)
    others = (other_server("bare", folder, [chosen.bin_dir / "bare-hummingbird"]),
              other_server("node", folder, ["node", ROOT / "Benchmarks/node-seed.mjs"]),
              other_server("haproxy", folder, CONSTANT), EmptyGateway(folder, chosen.bin_dir))
    for server in others if chosen.only != "pair" else ():
        program, *_ = [*server.commands.values()][-1]
        if shutil.which(program, path=ENVIRONMENT["PATH"]):
            yield server
        else:
            print(f"skip the comparison with {server.name}: {program} is missing")


def measure(chosen, folder):
    """Measure all servers, which run at the same time, and renclave's start."""
    for name in "renclave-host", "renclave-enclave-dev":
        drop_from_cache(chosen.bin_dir / name)
    starts = [start_ms(Instance("pair", folder, chosen.bin_dir)) for _ in range(STARTS)]
    runs = collections.defaultdict(dict)
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(server.running()) for server in servers_to_compare(chosen, folder)]
        for count in CONNECTIONS:
            able = [server for server in servers if count == 1 or not isinstance(server, EmptyGateway)]
            loads = {f"{server.name}, {count}": Load([server], connections=count) for server in able}
            for server, each in zip(able, compare(loads, chosen.rounds, chosen.seconds).values()):
                runs[server.name][count] = each
        print(f"{4 * chosen.rounds} seconds without a pause, for p99")
        unpaused = [each["pair"] for each in least_disturbed(4 * chosen.rounds, 20 * chosen.rounds,
                                                             lambda: {"pair": alone(Load(servers[:1]))})]
        memory = {server.name: {name: {"rss_mb": resident_mb(process), "private_mb": resident_mb(process, "RssAnon")}
                                for name, process in server.processes.items()} for server in servers}
    print_runs({f"{name}, {count}": each for name, counts in runs.items() for count, each in counts.items()})
    for server, processes in memory.items():
        for name, each in processes.items():
            print(f"memory after the runs: {each['rss_mb']:.1f} MB for the {name} of {server}")
    pair = runs.pop("pair")
    figures = {
        "runs": {"pair": pair, **runs},
        "errors": sum(run["errors"] for each in (*pair.values(), unpaused) for run in each),
        "p99_over_p50_c32": Ratio(run["p99_us"] / run["p50_us"] for run in unpaused),
        "memory": memory,
        "rss_mb_total": sum(process["rss_mb"] for process in memory["pair"].values()),
        "private_mb_total": sum(process["private_mb"] for process in memory["pair"].values()),
        "startup_ms": median(starts),
        "startup_ms_each": starts,
    }
    for name, others in runs.items():
        for count in others:
            figures[f"ratio_{name}_c{count}"] = ratio(pair[count], others[count])
            figures[f"cpu_ratio_{name}_c{count}"] = ratio(pair[count], others[count], "cpu_us_total")
    if {"node", "empty"} <= runs.keys():
        figures["empty_over_node_c1"] = ratio(runs["empty"][1], runs["node"][1])
    return figures
