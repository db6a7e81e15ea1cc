# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The console's parsing and arithmetic pass the tests in Tests/Console, which run in Node without a browser."""

import shutil
import subprocess

import pytest
from instances import ROOT
from needs import lacks_tool


@pytest.mark.parametrize("name", sorted(path.name for path in (ROOT / "Tests/Console").glob("*.test.mjs")))
def test_the_page_passes_its_tests_in_node(name):
    if not shutil.which("node"):
        lacks_tool("node is missing")
    ran = subprocess.run(["node", "--test", f"Tests/Console/{name}"], cwd=ROOT, capture_output=True, text=True,
                         check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr
