# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One instance with a budget for each file. Each test has its own signer, journal, wallet and chain."""

import pytest
from client_trial import ThriftyOffice
from payer import Payer


@pytest.fixture(scope="module")
def office(share, ceremony):
    shared = share(ceremony, LOG_LEVEL="info")
    return ThriftyOffice(shared.members, shared.instance)


@pytest.fixture
def payer(office, folder, stack):
    """Its signer runs, and its wallet has ether and dollars."""
    payer = Payer(office, folder, stack).start()
    payer.mint()
    return payer
