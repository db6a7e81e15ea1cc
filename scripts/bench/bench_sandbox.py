# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The time and memory of a first payment in the sandbox, from its start to its end."""

import argparse
import contextlib
import pathlib
import re
import time
from statistics import median

from bench_ratios import Ratio
from instances import LONG_PATIENCE, Failure
from sandbox import processes_of, running_tool

FIRST_PAYMENT = ("sandbox", "--", "renclave", "send", "25", "USDC", "--to", "Succeeds", "--id", "T-1", "--yes")


def seconds(executables: pathlib.Path, folder: pathlib.Path, *arguments: str) -> float:
    start = time.monotonic()
    with running_tool(folder, *arguments, tool=executables / "renclave") as process:
        errors = process.communicate(timeout=LONG_PATIENCE)[1]
        if process.returncode:
            raise Failure(f"renclave {arguments[0]} failed: {errors}")
        return time.monotonic() - start


def peak_megabytes(executables: pathlib.Path, folder: pathlib.Path) -> dict[str, float]:
    """The sums over all processes. Pss counts the pages that they share once, and Rss once for each process."""
    peaks = {"Pss": 0.0, "Rss": 0.0}
    with running_tool(folder, *FIRST_PAYMENT, tool=executables / "renclave") as process:
        while process.poll() is None:
            text = ""
            for identifier in [process.pid, *processes_of(folder)]:
                with contextlib.suppress(OSError):
                    text += pathlib.Path(f"/proc/{identifier}/smaps_rollup").read_text()
            for kind, peak in peaks.items():
                peaks[kind] = max(peak, sum(map(int, re.findall(rf"\n{kind}: +(\d+)", text))) * 1024 / 1e6)
    if process.returncode:
        raise Failure("the sandbox's payment failed")
    return peaks


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict[str, float]:
    times, ratios = [], []
    for _ in range(chosen.rounds):
        times.append(seconds(chosen.bin_dir, folder, *FIRST_PAYMENT))
        if chosen.baseline:
            ratios.append(times[-1] / seconds(chosen.baseline, folder, "demo"))
    peaks = peak_megabytes(chosen.bin_dir, folder)
    figures = {"sandbox_seconds": median(times), "sandbox_memory_mb": peaks["Pss"], "sandbox_rss_mb": peaks["Rss"]}
    return figures | ({"baseline_sandbox_ratio": Ratio(ratios)} if ratios else {})
