# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Fixtures of the tests that run real processes. Each test gets its own instances, on free ports of 127.0.0.1."""

import contextlib
import pathlib
import shutil
import sys
import tempfile

import pytest

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
from rules_trial import Members
from wallet_trial import Trial

PRODUCTION = {"ENCLAVE_REHEARSE_PRODUCTION": "true"}


@pytest.fixture
def folder():
    """Shorter than pytest's own, because it holds sockets."""
    with tempfile.TemporaryDirectory() as name:
        yield pathlib.Path(name)


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture(scope="session")
def ceremony():
    """The folder of a trial after its ceremony, which takes seconds. Tests work on copies."""
    with tempfile.TemporaryDirectory() as name:
        trial = Trial(pathlib.Path(name, "t"), PRODUCTION)
        with trial.unlocked("ceremony"):
            pass
        yield trial.folder


@pytest.fixture
def trial(folder, ceremony):
    trial = Trial(folder / "t", PRODUCTION)
    shutil.copytree(ceremony, trial.folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("ceremony.*"))
    return trial


@pytest.fixture
def instance(trial):
    """It has the key, production's rules of trust, and the audit log first.jsonl."""
    with trial.unlocked("first", AUDIT_FILE=str(trial.folder / "first.jsonl")) as instance:
        yield instance


@pytest.fixture
def members(trial, instance):
    return Members(trial, instance)
