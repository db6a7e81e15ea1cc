# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Each test has its own instance under production's rules, and its own signer, journal, wallet and chain."""

import pytest
from payer import Payer, PayoutOffice


@pytest.fixture
def office(ceremony, folder, stack):
    """An audit log ties each ID of a caller to one address, so tests can't share one."""
    company = ceremony.copy(folder / "o", LOG_LEVEL="info").open(stack)
    return PayoutOffice(company.members, company.instance)


@pytest.fixture
def payer(office, folder, stack, database, request):
    """Its signer is not started yet."""
    return Payer(office, folder, stack, database, bool(request.node.get_closest_marker("real_timers")))
