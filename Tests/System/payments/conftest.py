# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One instance under production's rules for each file. Each test has its own signer, journal, wallet and chain."""

import pytest
from payer import Firm, Payer


@pytest.fixture(scope="module")
def firm(share, ceremony):
    shared = share(ceremony, LOG_LEVEL="info")
    return Firm(shared.trial, shared.instance, shared.members)


@pytest.fixture
def payer(firm, folder, stack):
    """Its signer is not started yet."""
    return Payer(firm, folder, stack)
