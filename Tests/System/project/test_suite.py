# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""This suite shows what failed and what was left out."""

import os
import re
import subprocess
import sys

import pytest
from instances import ROOT

LACKS_TOOL = "def test_a(): needs.lacks_tool('b is missing')"


def run(folder, tests, *options, **environment):
    """Run these tests with this suite's configuration."""
    (folder / "test_planted.py").write_text(f"import needs\n{tests}\n")
    return subprocess.run([sys.executable, "-B", "-m", "pytest", "-c", ROOT / "pytest.ini", "--rootdir", folder,
                           *options, "test_planted.py"], cwd=folder, env={"PATH": os.environ["PATH"]} | environment,
                          capture_output=True, text=True, check=False)


def test_a_test_without_its_tool_says_that_it_was_skipped(tmp_path):
    ran = run(tmp_path, LACKS_TOOL)
    assert ran.returncode == 0 and "skip    test_planted.py::test_a: b is missing" in ran.stdout.splitlines()


def test_a_test_without_its_tool_fails_in_continuous_integration(tmp_path):
    required, = re.findall(r"(?m)^export (RENCLAVE_REQUIRE_\w+)=1", (ROOT / ".ci/run").read_text())
    ran = run(tmp_path, LACKS_TOOL, **{required: "1"})
    assert ran.returncode == 1 and "this test must run, but b is missing" in ran.stdout


@pytest.mark.parametrize("workers", ["0", "1"])
def test_every_failure_has_a_line_and_its_file_is_not_ok(tmp_path, workers):
    ran = run(tmp_path, """
def test_a(): assert False
def test_b(): pass
def test_c(subtests):
    for row in 1, 2:
        with subtests.test(row=row): assert False, f"row {row}"
""", "-n", workers)
    assert ran.returncode == 1 and "AssertionError: row 1" in ran.stdout and "AssertionError: row 2" in ran.stdout
    assert set(re.findall(r"(?m)^(ok|FAILED)  +test_planted.py(\S*)", ran.stdout)) == {
        ("FAILED", "::test_a"), ("FAILED", "::test_c")}


def test_a_missing_or_different_snapshot_fails_until_it_is_rewritten(tmp_path):
    for text in "old", "new":
        test = f"def test_a(snapshot): snapshot('first'); snapshot('{text}')"
        assert run(tmp_path, test).returncode == 1
        assert run(tmp_path, test, "-m", "snapshot", RENCLAVE_WRITE_SNAPSHOTS="1").returncode == 0
        assert run(tmp_path, test).returncode == 0
        assert (tmp_path / "snapshots/planted/a.2.txt").read_text() == text
