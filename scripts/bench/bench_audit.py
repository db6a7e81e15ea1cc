# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure how long the tool takes to read an audit log."""

import argparse
import datetime
import json
import pathlib
import resource
import shutil
import subprocess
import time
from statistics import median

from bench_production import Payouts, production
from bench_ratios import Ratio
from company import Company
from instances import Failure

ENTRIES = 20_000


def verification_seconds(bin_dir: pathlib.Path) -> float:
    """One check of a signature, in a loop on one core, at this moment."""
    return float(subprocess.run([bin_dir / "curve-floor"], stdout=subprocess.PIPE, check=True).stdout) / 1e6


def wall_seconds(trial: Company, arguments: str) -> float:
    began = time.perf_counter()
    trial.run("", f"renclave audit {arguments} >shown")
    return time.perf_counter() - began


def cpu_seconds(trial: Company, arguments: str) -> float:
    """User and system time, on all cores."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    trial.run("", f"renclave audit {arguments} >shown")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime - before.ru_utime + after.ru_stime - before.ru_stime


def payments(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """A batch has one signature to verify for all its entries, so the report's share is larger there."""
    figures = {}
    for name, load in ("batches", Payouts.batches), ("singles", Payouts.singles):
        with production(folder / name) as payouts:
            load(payouts).fill(ENTRIES)
            trial = payouts.trial
            shutil.copy(payouts.instance.settings["AUDIT_FILE"], trial.folder / "log")
        runs = [(cpu_seconds(trial, "verify log"), cpu_seconds(trial, "show log --payments --csv"))
                for _ in range(min(chosen.rounds, 5))]
        if len((trial.folder / "shown").read_text().splitlines()) != 1 + payouts.transfers:
            raise Failure("audit show --payments --csv doesn't have one row for each payment")
        print(f"\nCPU seconds for {payouts.transfers} payments in {name}:",
              f"verify {median(run[0] for run in runs):.2f}, report {median(run[1] for run in runs):.2f}")
        figures[f"audit_payments_{name}_ratio"] = Ratio(report / verify for verify, report in runs)
    return figures


def reading(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The log is of single calls, so each entry has a signature. A round takes seconds, so there are at most five."""
    with production(folder / "ruled") as payouts:
        payouts.singles().fill(ENTRIES)
        trial = payouts.trial
        log = pathlib.Path(shutil.copy(payouts.instance.settings["AUDIT_FILE"], trial.folder / "log"))
    entries = [*map(json.loads, log.read_text().splitlines())]
    checks = sum("signature" in entry for entry in entries)
    first = entries[-len(entries) // 100]
    since = datetime.datetime.fromtimestamp(first["time_ms"] / 1000, datetime.UTC).isoformat(timespec="milliseconds")
    runs = []
    for _ in range(min(chosen.rounds, 5)):
        before, verify = verification_seconds(chosen.bin_dir), wall_seconds(trial, "verify log")
        runs.append({"verify": verify, "checks": checks * (before + verification_seconds(chosen.bin_dir)) / 2,
                     "whole": wall_seconds(trial, "show log"),
                     "period": wall_seconds(trial, f"show log --since {since.replace('+00:00', 'Z')} --period-only")})
        if (trial.folder / "shown").read_text().count("signed the transaction") < len(entries) // 100:
            raise Failure("audit show left out entries of the last hundredth")
    print(f"\nseconds for a log of {len(entries)} entries:",
          ", ".join(f"{name} {median(run[name] for run in runs):.2f}" for name in runs[0]))
    return {"audit_runs": runs, "audit_verify_ratio": Ratio(run["verify"] / run["checks"] for run in runs),
            "audit_period_ratio": Ratio(run["period"] / run["whole"] for run in runs)}
