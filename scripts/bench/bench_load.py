# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Load servers with wrk, and compare them.

The speed of a shared machine can change by half from one second to the next. So the loads of a comparison take short
turns, in which each meets the same conditions. Between its turns, a load's wrk is paused.
"""

import collections
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import time
from collections.abc import Callable
from statistics import mean, median

from bench_ratios import Ratio, rounds_that_count
from instances import ENVIRONMENT, ROOT, Failure, Server, wait_until

RANDOM_SEED = '{"strength":256}'
DERIVED_SEED = '{"strength":256,"seed_type":"bench","seed_data":"wallet-1"}'
TURN = 0.1  # seconds
DISTURBED = 0.004  # share of stolen time; in one second on two cores, less than one clock tick


@dataclasses.dataclass
class Load:
    """Requests to the first of some servers. The CPU time of all of them counts."""

    servers: list[Server]
    route: str = "/generate-seed"
    body: str = RANDOM_SEED
    connections: int = 32
    authorization: Callable[[], str] | None = None
    before_turn: Callable[[], None] = lambda: None
    calls: Callable[[], pathlib.Path] | None = None  # writes different signed calls, as Benchmarks/post.lua reads them

    def cpu_seconds(self) -> collections.Counter:
        """User and system time so far, by the name of the process."""
        total = collections.Counter()
        for server in self.servers:
            for name, process in server.processes.items():
                total[name] += time.clock_gettime(~process.pid << 3 | 2)  # as clock_getcpuclockid(3) names the clock
        return total

    def is_idle(self) -> bool:
        """Whether all threads sleep."""
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            return all(b") S " in file.read_bytes() for server in self.servers for process in server.processes.values()
                       for file in pathlib.Path(f"/proc/{process.pid}/task").glob("*/stat"))
        return False


class Run(contextlib.AbstractContextManager):
    """One wrk, and what its turns have taken."""

    def __init__(self, load: Load) -> None:
        self.load, self.seconds, self.cpu = load, 0.0, collections.Counter()
        self.wrk: subprocess.Popen | None = None

    def __exit__(self, *_: object) -> None:
        if self.wrk:
            with self.wrk:
                self.wrk.kill()

    def start(self) -> subprocess.Popen:
        load = self.load
        given = {"BENCH_BODY": load.body}
        if load.authorization:
            given["BENCH_AUTHORIZATION"] = load.authorization()
        if load.calls:
            given["BENCH_CALLS"] = str(load.calls())
        return subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL",
             "wrk", "-t1", f"-c{load.connections}", "-d1h", "--timeout", "5s", "-s", ROOT / "Benchmarks/post.lua",
             load.servers[0].url + load.route], stdout=subprocess.PIPE, text=True, env=ENVIRONMENT | given)

    def turn(self, seconds: float, is_last: bool) -> None:
        """Send requests for a while, and wait for their answers."""
        self.load.before_turn()
        before, began = self.load.cpu_seconds(), time.perf_counter()
        self.wrk = self.wrk or self.start()
        self.wrk.send_signal(signal.SIGCONT)
        time.sleep(seconds)
        self.wrk.send_signal(signal.SIGINT if is_last else signal.SIGSTOP)
        if is_last:
            # wrk takes up to 0.1 s to notice. Its statistics come after that, and must not count.
            threads = pathlib.Path(f"/proc/{self.wrk.pid}/task")
            wait_until("wrk ends", lambda: len([*threads.glob("*")]) <= 1)
        wait_until("the servers are idle", self.load.is_idle, interval=0.0005)
        self.seconds += time.perf_counter() - began
        self.cpu.update(self.load.cpu_seconds() - before)
        if is_last:
            self.wrk.wait()

    def figures(self) -> dict:
        said = self.wrk.stdout.read()
        found = re.search(r"^figures (.+)", said, re.MULTILINE)
        run = json.loads(found[1]) if found else {}
        if not run.get("requests"):
            raise Failure(f"wrk got no answer of {self.load.servers[0].name}: {said}")
        cpu_us = {name: seconds * 1e6 / run["requests"] for name, seconds in self.cpu.items()}
        return run | {"per_second": run["requests"] / self.seconds, "cpu_us": cpu_us,
                      "cpu_us_total": sum(cpu_us.values())}


def watch_host() -> Callable[[], float]:
    """Return a function that tells which share of the time from now the host has used our cores for other work."""
    def stolen_seconds() -> float:
        return int(pathlib.Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK") / os.cpu_count()

    before, began = stolen_seconds(), time.perf_counter()
    return lambda: (stolen_seconds() - before) / (time.perf_counter() - began)


def least_disturbed(count: int, tries: int, measure: Callable[[], dict[str, dict]]) -> list[dict[str, dict]]:
    """Measure until enough rounds are undisturbed, or the tries are used up. Return the least disturbed rounds.

    Stolen time slows a chain of processes more than a single one, so taking turns does not cancel it."""
    rounds = []
    while len(rounds) < tries and sum(stolen < DISTURBED for stolen, _ in rounds) < count:
        stolen_share = watch_host()
        runs = measure()
        rounds.append((stolen_share(), runs))
    kept = rounds_that_count(rounds, count)
    print(f"kept {len(kept)} of {len(rounds)}, with {median(stolen for stolen, _ in kept):.1%} of stolen time",
          flush=True)
    return [runs for _, runs in kept]


def alone(load: Load) -> dict:
    """The figures of one second without a pause, which the times of single requests need."""
    with Run(load) as run:
        run.turn(1, is_last=True)
        return run.figures()


def one_round(loads: dict[str, Load], seconds: int, floor: Callable[[], dict]) -> dict[str, dict]:
    unpaused = {name: alone(load) for name, load in loads.items()}
    with contextlib.ExitStack() as stack:
        runs, floors = {name: stack.enter_context(Run(load)) for name, load in loads.items()}, []
        for left in reversed(range(round(seconds / TURN))):
            for run in random.sample([*runs.values()], len(runs)):
                run.turn(TURN, is_last=not left)
            floors.append(floor())
        figures = {name: run.figures() for name, run in runs.items()}
    floor_us = {name: 1000 * mean(each[name] for each in floors) for name in floors[0]}
    return {name: run | {key: unpaused[name][key] for key in ("p50_us", "p99_us", "max_us")}
            | {"errors": run["errors"] + unpaused[name]["errors"], "floor_us": floor_us}
            for name, run in figures.items()}


def compare(loads: dict[str, Load], rounds: int, seconds: int, floor: Callable[[], dict] = dict) -> dict[str, list]:
    """Return each load's figures for each round. `floor` measures milliseconds of other work between the turns."""
    print(f"{rounds} rounds of: {'; '.join(loads)}", flush=True)
    each = least_disturbed(rounds, 2 * rounds, lambda: one_round(loads, seconds, floor))
    return {name: [figures[name] for figures in each] for name in loads}


def ratio(runs, others, key="per_second"):
    """The median of the ratios of each round."""
    return Ratio(run[key] / other[key] for run, other in zip(runs, others))


def print_runs(runs):
    print(f"\n{'server':20} {'requests/s':>10} {'p50 ms':>8} {'p99 ms':>8} {'max ms':>8} {'errors':>6}  CPU µs/request")
    for name, each in runs.items():
        p50, p99, longest = (median(run[key] for run in each) / 1000 for key in ("p50_us", "p99_us", "max_us"))
        cpu = ", ".join(f"{part} {median(run['cpu_us'][part] for run in each):.1f}" for part in each[0]["cpu_us"])
        print(f"{name:20} {median(run['per_second'] for run in each):10.0f} {p50:8.2f} {p99:8.2f} {longest:8.2f}"
              f" {sum(run['errors'] for run in each):6}  {median(run['cpu_us_total'] for run in each):.1f} ({cpu})")
