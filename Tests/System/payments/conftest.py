# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One instance under production's rules for each file. Each test has its own signer, journal, wallet and chain."""

import os

import pytest
from payer import Payer, PayoutOffice


def pytest_generate_tests(metafunc):
    """A test with the mark `both_stores` also runs on PostgreSQL. RENCLAVE_STORE chooses the store of the others."""
    if "store" in metafunc.fixturenames and metafunc.definition.get_closest_marker("both_stores"):
        metafunc.parametrize("store", ["sqlite", "postgresql"])


@pytest.fixture
def store():
    return os.environ.get("RENCLAVE_STORE", "sqlite")


@pytest.fixture(scope="module")
def office(share, ceremony):
    shared = share(ceremony, LOG_LEVEL="info")
    return PayoutOffice(shared.members, shared.instance)


@pytest.fixture
def payer(office, folder, stack, store, request):
    """Its signer is not started yet."""
    database = request.getfixturevalue("postgres").new_database() if store == "postgresql" else None
    return Payer(office, folder, stack, database)
