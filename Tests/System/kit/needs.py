# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Skip a test that cannot run on this machine."""

import os
import shutil

import pytest
from instances import ROOT


def find_tool(name: str) -> str | None:
    """The program on the PATH, otherwise the one that `make setup` fetched."""
    return shutil.which(name, path=f"{os.environ['PATH']}:{ROOT}/.build/tools/bin:{ROOT}/.build/tools/{name}/bin")


def lacks_tool(reason: str) -> None:
    """Skip the test. With RENCLAVE_REQUIRE_TOOLS, as in continuous integration, it fails."""
    if os.environ.get("RENCLAVE_REQUIRE_TOOLS"):
        pytest.fail(f"this test must run, but {reason}", pytrace=False)
    pytest.skip(reason)


def needs_root(reason: str):
    """A mark for tests that other users skip."""
    return pytest.mark.skipif(os.geteuid() != 0, reason=reason)
