# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Time commands and calls whose node is 100 ms away and makes a block every 2 seconds, and count what they ask it."""

import argparse
import collections
import contextlib
import itertools
import pathlib
import shlex
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence

from bench_nodes import EVM_FINALITY
from bookkeeping import Business
from company import PRODUCTION, Company
from instances import Failure
from ledgers import EVM, Ledger, Solana, Tron
from provider import Plan, Provider, in_sequence

DISTANT, BLOCK_SECONDS, FAMILIES = Plan(latency=0.1), 2, (EVM, Solana, Tron)

# It gets a stack for its servers, an empty folder, a family and the rows of a pay run, and returns its figures.
Case = Callable[[contextlib.ExitStack, pathlib.Path, type[Ledger], int], dict]


class Stopwatch:
    """Measures from its creation. `mock_cpu_seconds` shows whether the mock node, in this process, was the limit."""

    def __init__(self, provider: Provider) -> None:
        self.provider = provider
        self.restart()

    def restart(self) -> None:
        self.began, self._cpu = time.monotonic(), time.process_time()

    def read(self) -> dict:
        trips = [each for each in self.provider.trips if each.began >= self.began]
        methods = collections.Counter(name for each in trips for name in each.names)
        return {"seconds": time.monotonic() - self.began, "calls": methods.total(), "trips": len(in_sequence(trips)),
                "mock_cpu_seconds": time.process_time() - self._cpu, "methods": dict(methods.most_common())}


@contextlib.contextmanager
def started(trial: Company, gateway: str, command: str) -> Iterator[subprocess.Popen]:
    """Without a terminal, and with both outputs in one pipe."""
    with subprocess.Popen(shlex.split(command), env=trial.environment(gateway), cwd=trial.home, bufsize=0,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        try:
            yield process
        finally:
            process.kill()


def longest_silence(process: subprocess.Popen, codes: tuple[int, ...] = (0,), idle: Sequence[float] = ()) -> float:
    """Wait until it exits with one of these codes. Return the longest time in which it wrote nothing.

    `idle` has the start and the end of a time in which the command had nothing to do but wait for people.
    """
    moments, output = [time.monotonic()], b""
    while more := process.stdout.read(1 << 16):
        moments.append(time.monotonic())
        output += more
    if process.wait() not in codes:
        raise Failure(f"{shlex.join(process.args)}: exit code {process.returncode}\n{output.decode()[-2000:]}")
    silences = itertools.pairwise(sorted([*moments, *idle, time.monotonic()]))
    return max(end - start for start, end in silences if not (idle and idle[0] <= start < idle[1]))


class DistantBusiness(Business):
    """Its commands reach the node through a provider. Blocks come only within `mining`."""

    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger],
                 plan: Plan = DISTANT) -> None:
        trial = Company(folder, PRODUCTION | {"LOG_LEVEL": "info"})
        trial.instance = stack.enter_context(trial.unlocked("first", AUDIT_FILE=str(folder / "audit.jsonl")))
        super().__init__(trial, trial.instance, family(stack))
        if family is EVM:
            self.ledger.node.chain.finality = EVM_FINALITY
        self.ledger.deposit(self.hot, 1000, 100 * self.ledger.float)
        self.provider = stack.enter_context(Provider(self.ledger.node, plan).running())
        self.node = f"--node {self.ledger.name}={self.provider.url}"

    def write_deposits(self, wallets: int, funded: int) -> None:
        """In deposits.txt. The first ones have 50 dollars and no coins."""
        self.trial.write("deposits.txt", "".join(f"{number}\n" for number in range(wallets)))
        for number in range(funded):
            self.ledger.deposit(self.deposit_address(number), dollars=50)
        self.finalize()

    def finalize(self) -> None:
        self.ledger.finalize()
        self.ledger.node.pass_blocks(EVM_FINALITY)

    @contextlib.contextmanager
    def mining(self) -> Iterator[Stopwatch]:
        with self.ledger.node.mining(BLOCK_SECONDS):
            yield Stopwatch(self.provider)

    def timed(self, command: str, codes: tuple[int, ...] = (0,)) -> dict:
        with self.mining() as watch, started(self.trial, self.instance.url, command) as process:
            return {"silence": longest_silence(process, codes)} | watch.read()


def measure_cases(cases: dict[str, Case], chosen: argparse.Namespace, folder: pathlib.Path, part: str) -> dict:
    """One at a time, on each family. A figure's name is that of its case, its network and its field."""
    figures = {}
    for (case, work), family in itertools.product(cases.items(), FAMILIES):
        if chosen.case.search(name := f"{case}_{family.network}"):
            with contextlib.ExitStack() as stack:
                found = work(stack, folder / name, family, chosen.rows)
            numbers = (f"{field} {round(value, 2):g}" for field, value in found.items() if field != "methods")
            methods = (f"{count} {method}" for method, count in found["methods"].items())
            print(f"\n{name}: {', '.join(numbers)}\n    {', '.join(methods)}", flush=True)
            figures |= {f"{name}_{field}": value for field, value in found.items()}
    silences = [value for name, value in figures.items() if name.endswith("_silence")]
    return figures | ({f"{part}_silence_seconds": max(silences)} if silences else {})
