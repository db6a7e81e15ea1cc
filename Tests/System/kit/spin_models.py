# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Search all states of a model in Models/ with spin.

    result = check("grant", RUNS=2, FAULT=3)

A keyword in capitals becomes a preprocessor definition. The search checks assertions, and that no process blocks
outside a label that begins with `end`. It stores whole states, so it cannot miss one through a hash collision.
"""

import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import pytest
from instances import ROOT
from needs import lacks_tool

MODELS = ROOT / "Models"
IS_LONG = "RENCLAVE_LONG" in os.environ
# What the checker prints if it has left states out. It still reports "errors: 0" then.
LIMIT_REACHED = re.compile(r"max search depth too small|reached -DMEMLIM bound|out of memory|VECTORSZ.* too small")
# Packing the states takes a sixth of the time, and only the long searches need the memory that it saves.
PACKING = [] if IS_LONG else ["-DNOCOMP"]
# A search mostly waits for memory. This makes glibc ask for huge pages.
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}


@dataclasses.dataclass(frozen=True)
class Result:
    states: int
    violation: str | None  # the first one, such as "assertion violated (holders<=1)"
    is_complete: bool  # whether every reachable state was visited; a violation ends the search early


def only_long(values: list) -> list:
    """Parameters that only `make test-long` runs. Their test also needs the mark `random`."""
    return values if IS_LONG else []


def check(model: str | pathlib.Path, **options) -> Result:
    """Like `search`, but the test fails if the search hits a limit before it finds a violation."""
    result = search(model, **options)
    if result.violation is None and not result.is_complete:
        pytest.fail(f"the search of {model} with {options} hit its limit of memory or depth after "
                    f"{result.states} states", pytrace=False)
    return result


def search(model: str | pathlib.Path, *, megabytes: int = 3000, depth: int = 2_000_000, optimization: int = 1,
           **defines: int) -> Result:
    """`model` is a name in Models/, or a path. An `optimization` of 0 compiles fastest, and 2 searches fastest."""
    for tool in "spin", "gcc":
        if not shutil.which(tool):
            lacks_tool(f"{tool} is missing; run make setup")
    path = model if isinstance(model, pathlib.Path) else MODELS / f"{model}.pml"
    with tempfile.TemporaryDirectory() as folder:
        run(folder, "spin", *(f"-D{name}={int(value)}" for name, value in defines.items()), "-a", path)
        run(folder, "gcc", f"-O{optimization}", "-w", "-DSAFETY", "-DNOFAIR", *PACKING, f"-DMEMLIM={megabytes}",
            "-o", "pan", "pan.c")
        # The checker's exit code does not tell a violation from a limit, so only its report counts.
        report = subprocess.run(["./pan", "-n", f"-m{depth}", "-w24" if optimization else "-w22"], cwd=folder,
                                env=HUGE_PAGES, capture_output=True, text=True)
    return read_report(report.stdout + report.stderr)


def run(folder: str, *command) -> None:
    ran = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    # After some errors in a model, spin still exits with 0.
    if ran.returncode != 0 or "Error" in ran.stdout:
        pytest.fail(f"{command[0]} failed:\n{ran.stdout}{ran.stderr}", pytrace=False)


def read_report(report: str) -> Result:
    states = re.search(r"^ *([\d.e+]+) states, stored", report, re.MULTILINE)
    errors = re.search(r"errors: (\d+)", report)
    if not states or not errors:
        pytest.fail(f"the checker did not finish its report:\n{report}", pytrace=False)
    findings = re.findall(r"^pan:\d+: (.*?)(?: \(at depth \d+\))?$", report, re.MULTILINE)
    violation = next((each for each in findings if not LIMIT_REACHED.search(each)), None)
    is_complete = errors[1] == "0" and not LIMIT_REACHED.search(report) and "Search not completed" not in report
    return Result(int(float(states[1])), violation, is_complete)
