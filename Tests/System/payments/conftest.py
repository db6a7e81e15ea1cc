# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One instance under production's rules for each file. Each test has its own signer, journal, wallet and chain."""

import pytest
from payer import Payer, PayoutOffice


@pytest.fixture(scope="module")
def office(share, ceremony):
    shared = share(ceremony, LOG_LEVEL="info")
    return PayoutOffice(shared.members, shared.instance)


@pytest.fixture
def payer(office, folder, stack, database, request):
    """Its signer is not started yet."""
    return Payer(office, folder, stack, database, bool(request.node.get_closest_marker("real_timers")))
