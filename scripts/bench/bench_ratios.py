# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Ratios of paired runs, and their comparison with those that were recorded for this kind of machine."""

import json
import os
import pathlib
import re
from collections.abc import Iterable
from statistics import median, quantiles

from instances import ROOT

RECORDED = ROOT / "Benchmarks/recorded.json"
TOLERANCE = 0.1


class Ratio(float):
    """The median of the ratios of all rounds. Half of them lie within `spread`."""

    spread: tuple[float, float]

    def __new__(cls, ratios: Iterable[float]) -> "Ratio":
        each = list(ratios)
        ratio = super().__new__(cls, median(each))
        low, _, high = quantiles(each, method="inclusive") if len(each) > 1 else each * 3
        ratio.spread = low, high
        return ratio


def machine() -> str:
    """The kind of this machine. Ratios differ between kinds by more than the tolerance."""
    facts = dict(re.findall(r"^([\w ]+?)\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE))
    name, family, model = (facts.get(key, "unknown") for key in ("model name", "cpu family", "model"))
    return f"{name}, family {family}, model {model}, {os.cpu_count()} cores"


def recorded() -> dict[str, float]:
    return json.loads(RECORDED.read_text()).get(machine(), {})


def record(ratios: dict[str, Ratio]) -> None:
    own = recorded() | {name: round(ratio, 3) for name, ratio in ratios.items()}
    RECORDED.write_text(json.dumps(json.loads(RECORDED.read_text()) | {machine(): own}, indent=2) + "\n")


def has_fallen(ratio: float, before: float, more_is_better: bool) -> bool:
    """Whether a ratio is worse than before, by more than the tolerance.

    >>> [has_fallen(ratio, 2, more_is_better=True) for ratio in (1.79, 1.81, 3)]
    [True, False, False]
    >>> [has_fallen(ratio, 2, more_is_better=False) for ratio in (1, 2.19, 2.21)]
    [False, False, True]
    """
    return ratio < before * (1 - TOLERANCE) if more_is_better else ratio > before * (1 + TOLERANCE)
