# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`with old():` starts the released executables instead of this build's."""

import contextlib

import pytest
from upgrading import released


@pytest.fixture
def old(monkeypatch):
    @contextlib.contextmanager
    def using():
        with monkeypatch.context() as patch:
            patch.setenv("RENCLAVE_BIN_DIR", released())
            yield

    return using
