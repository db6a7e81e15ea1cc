# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A plugin of pytest: expected texts are files, which `make snapshots` rewrites."""

import os
import re

import pytest

IS_REWRITING = "RENCLAVE_WRITE_SNAPSHOTS" in os.environ
HINT = 'if the new wording is right, run "make snapshots"'


def pytest_itemcollected(item):
    if "snapshot" in item.fixturenames:
        item.add_marker("snapshot")


@pytest.fixture
def snapshot(request):
    """snapshot(text) compares a text with snapshots/FILE/TEST.txt beside the test, or with the file in `path`.

    Later calls in one test use TEST.2.txt and so on. Replace what varies between runs, such as IDs, before the call.
    """
    folder, count = request.path.parent / "snapshots" / request.path.stem.removeprefix("test_"), 0
    name = re.sub(r"[^\w-]", "_", request.node.name.removeprefix("test_").removesuffix("]"))

    def snapshot(text, path=None):
        nonlocal count
        count += 1
        path = path or folder / (f"{name}.txt" if count == 1 else f"{name}.{count}.txt")
        if IS_REWRITING:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(text.encode())
        assert path.exists(), f'{path} is missing; to create it, run "make snapshots"'
        assert text == path.read_bytes().decode(), f"{path} differs; {HINT}"

    return snapshot
