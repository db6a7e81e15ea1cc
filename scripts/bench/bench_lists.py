# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure what a list of payments costs the signer: calls to the node, CPU and memory."""

import argparse
import contextlib
import os
import pathlib
import random
import re
import time
import unittest.mock
import uuid
from statistics import median

from bench_load import ratio
from bench_payments import Sender, sender
from bench_production import TRANSACTION
from instances import wait_until

ROWS, MOST_ROWS = 1000, 10_000
MOST_ROUNDS = 3  # a list takes much longer than the turn of another load


def cpu_seconds(pid: int) -> float:
    return time.clock_gettime(~pid << 3 | 2)  # Linux's clock for the CPU time of another process


def peak_megabytes(pid: int) -> float:
    return int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) * 1024 / 1e6


def pay_list(own: Sender, rows: int) -> dict:
    """Counts from the start of `renclave send` until the last payment is final. The time is that of the command."""
    trial, ids = own.payouts.trial, [f"INV-{uuid.uuid4()}" for _ in range(rows)]
    (trial.home / "list.csv").write_text("id,to,amount\n" + "".join(
        f"{each},{TRANSACTION['to']},0.01 ETH\n" for each in ids))
    calls, cpu, mined = len(own.node.calls), cpu_seconds(own.signer.process.pid), len(own.node.mined())
    began = time.perf_counter()
    trial.run(own.payouts.instance.url, f"renclave send --signer {own.signer.url} --file list.csv --yes")
    seconds = time.perf_counter() - began
    wait_until("the last payment is final", lambda: own.is_final(ids[-1]), 1)
    own.hashes += [each.hash for each in own.node.mined()[mined:mined + rows]]
    own.payouts.transfers += rows
    return {"calls": (len(own.node.calls) - calls) / rows, "seconds": seconds,
            "cpu_ms": 1000 * (cpu_seconds(own.signer.process.pid) - cpu) / rows}


def costs(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with contextlib.ExitStack() as stack:
        senders = {"this build": stack.enter_context(sender(folder / "list"))}
        if chosen.baseline:
            with unittest.mock.patch.dict(os.environ, RENCLAVE_BIN_DIR=str(chosen.baseline)):
                senders["baseline"] = stack.enter_context(sender(folder / "baseline-list"))
        runs: dict[str, list[dict]] = {name: [] for name in senders}
        for _ in range(min(chosen.rounds, MOST_ROUNDS)):
            for name in random.sample([*senders], len(senders)):
                runs[name].append(pay_list(senders[name], ROWS))
    print(f"\n{f'each of {ROWS} rows':24} {'calls':>9} {'ms CPU':>8}")
    for name, each in runs.items():
        print(f"{name:24} {median(run['calls'] for run in each):9.2f} {median(run['cpu_ms'] for run in each):8.2f}")
    figures = {"list_runs": runs, "list_node_calls": median(run["calls"] for run in runs["this build"])}
    if chosen.baseline:
        figures["baseline_list_cpu_ratio"] = ratio(runs["this build"], runs["baseline"], "cpu_ms")
        figures["baseline_list_time_ratio"] = ratio(runs["this build"], runs["baseline"], "seconds")
    return figures


def memory(folder: pathlib.Path) -> dict:
    with sender(folder / "longest-list") as own:
        pay_list(own, MOST_ROWS)
        return {"list_memory_mb": peak_megabytes(own.signer.process.pid)}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    return costs(chosen, folder) | memory(folder)
