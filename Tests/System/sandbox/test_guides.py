# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The guides that send their reader to the sandbox run there, and pay nothing more when they run again."""

import sys

import pytest
from client_trial import PACKAGE, marked_code
from company import marked_commands
from sandbox import run_in_sandbox


@pytest.fixture
def twice(folder):
    """Runs commands twice in one sandbox. Returns the output of each run, and then the wallet's balances."""
    def run(commands):
        (folder / "page.sh").write_text(commands)
        run_in_sandbox(folder, "for n in 1 2; do bash -euo pipefail page.sh >$n.out; done; renclave balance >3.out")
        return [(folder / f"{number}.out").read_text() for number in (1, 2, 3)]

    return run


def test_the_guides_for_payments_and_lists_pay_once(twice):
    commands = "".join(marked_commands(f"docs/guides/{page}.md", "") for page in ("payments", "payment-lists"))
    first, second, balances = twice(commands)
    assert first.startswith('"INV-0007" was mined in transaction 0x') and "3 of 3 mined." in first
    assert first.splitlines()[0] == second.splitlines()[0]
    assert second.count("Already paid. Nothing was paid this time.") == 2
    assert "996,194.50 USDC" in balances


def test_the_python_guide_pays_once(twice, folder):
    (folder / "page.py").write_text(marked_code("docs/guides/python.md"))
    first, second, balances = twice(f"PYTHONPATH='{PACKAGE}/src' '{sys.executable}' -B page.py")
    assert first == second and first.startswith("0x")
    assert "999,975 USDC" in balances
