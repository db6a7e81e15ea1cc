# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One instance with a budget for each file. Each test has its own signer, journal, wallet and chain."""

import pytest
from client_trial import ThriftyFirm
from payer import Payer


@pytest.fixture(scope="module")
def firm(share, ceremony):
    shared = share(ceremony, LOG_LEVEL="info")
    return ThriftyFirm(shared.trial, shared.instance, shared.members)


@pytest.fixture
def payer(firm, folder, stack):
    """Its signer runs, and its wallet has ether and dollars."""
    payer = Payer(firm, folder, stack).start()
    payer.mint()
    return payer
