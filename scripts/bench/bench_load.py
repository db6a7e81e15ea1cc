# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Load servers with wrk, and compare them.

The speed of a shared machine can change by half from one second to the next. So the loads of a comparison take short
turns, and a ratio compares turns of the same round. A turn's calls are made and signed before it. Each is sent once,
and each answer is checked.
"""

import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import re
import subprocess
import tempfile
import time
from collections.abc import Callable
from statistics import median

from bench_ratios import Ratio
from instances import ENVIRONMENT, PATIENCE, ROOT, Failure, Server

CONNECTIONS = 32
LEAST_CALLS = 3 * CONNECTIONS
SIGNED = '"signed_transaction":"0x02'


@dataclasses.dataclass
class Load:
    """Calls to a server. Each answer must have `mark` once for each of the call's `results`."""

    server: Server
    route: str
    body: Callable[[], str]
    header: Callable[[str, str], str] = lambda _route, _body: ""
    mark: str = SIGNED
    results: int = 1
    beside: Callable[[], contextlib.AbstractContextManager] = contextlib.nullcontext  # runs during each turn

    def cpu_seconds(self) -> collections.Counter:
        """User and system time so far, by the name of the process."""
        # As clock_getcpuclockid(3) names the clock.
        return collections.Counter({name: time.clock_gettime(~process.pid << 3 | 2)
                                    for name, process in self.server.processes.items()})

    def turn(self, calls: int) -> dict:
        """Make this many calls. Rate and CPU are those of one result, the latencies those of one call."""
        with tempfile.NamedTemporaryFile("w") as file:
            bodies = (self.body() for _ in range(calls))
            file.writelines(f"{self.header(self.route, body)}\t{body}\n" for body in bodies)
            file.flush()
            with self.beside():
                before = self.cpu_seconds()
                said = subprocess.run(
                    ["wrk", "-t1", f"-c{CONNECTIONS}", f"-d{PATIENCE}s", "--timeout", "10s", "-s",
                     ROOT / "Benchmarks/post.lua", self.server.url + self.route, "--", file.name, self.mark,
                     str(self.results)], stdout=subprocess.PIPE, text=True, env=ENVIRONMENT, check=False).stdout
                cpu = self.cpu_seconds() - before
        found = re.search(r"^figures (.+)", said, re.MULTILINE)
        run = json.loads(found[1]) if found else {}
        if run.get("good") != calls or run["late"]:
            raise Failure(f"{self.server.name} did not answer all {calls} calls of {self.route} well:\n{said}")
        cpu_us = {name: seconds * 1e6 / calls / self.results for name, seconds in cpu.items()}
        return run | {"per_second": calls * self.results / run["seconds"], "cpu_us": cpu_us,
                      "cpu_us_total": sum(cpu_us.values())}

    def fill(self, results: int) -> None:
        """Get at least this many results, in turns that end while their callers' signatures are valid."""
        calls = -(-results // self.results)
        most = 2500 if self.results == 1 else 250
        for done in range(0, calls, most):
            self.turn(max(min(most, calls - done), LEAST_CALLS))

    def calls_in(self, seconds: float) -> int:
        """Warm up, and return how many calls take about this long."""
        calls = LEAST_CALLS
        for share in 0.25, 1:
            calls = max(LEAST_CALLS, round(share * seconds * calls / self.turn(calls)["seconds"]))
        return calls


def watch_host() -> Callable[[], float]:
    """Return a function that tells which share of the time from now the host has used our cores for other work."""
    def stolen_seconds() -> float:
        return int(pathlib.Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK") / os.cpu_count()

    before, began = stolen_seconds(), time.perf_counter()
    return lambda: (stolen_seconds() - before) / (time.perf_counter() - began)


def compare(loads: dict[str, Load], rounds: int, seconds: float, calls: int | None = None) -> dict[str, list[dict]]:
    """Print and return each load's figures for each round.

    A turn has as many calls as take `seconds`, or else `calls`."""
    counts = {name: calls or load.calls_in(seconds) for name, load in loads.items()}
    runs = {name: [] for name in loads}
    for _ in range(rounds):
        for name in random.sample([*loads], len(loads)):
            runs[name].append(loads[name].turn(counts[name]))
    print(f"\n{'load':24} {'a second':>9} {'p50 ms':>8} {'p99 ms':>8}  CPU µs for each")
    for name, each in runs.items():
        p50, p99 = (median(run[key] for run in each) / 1000 for key in ("p50_us", "p99_us"))
        cpu = ", ".join(f"{part} {median(run['cpu_us'][part] for run in each):.1f}" for part in each[0]["cpu_us"])
        print(f"{name:24} {median(run['per_second'] for run in each):9.0f} {p50:8.2f} {p99:8.2f}"
              f"  {median(run['cpu_us_total'] for run in each):.1f} ({cpu})", flush=True)
    return runs


def ratio(runs: list[dict], others: list[dict], key: str = "per_second") -> Ratio:
    """The median of the ratios of each round."""
    return Ratio(run[key] / other[key] for run, other in zip(runs, others, strict=True))
