# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Each test has its own instance under production's rules, and its own signer, journal, wallet and chains."""

import pytest
from chain_payer import ChainOffice, ChainPayer


@pytest.fixture
def office(ceremony, folder, stack):
    """An audit log ties each ID of a caller to one address, so tests can't share one."""
    company = ceremony.copy(folder / "o", LOG_LEVEL="info").open(stack)
    return ChainOffice(company.members, company.instance)


@pytest.fixture
def payer(office, folder, stack, database, request):
    """Its signer is not started yet."""
    return ChainPayer(office, folder, stack, database, bool(request.node.get_closest_marker("real_timers")))


@pytest.fixture(params=["solana", "tron"])
def chain(request, payer):
    """Its wallet is funded, and the payer's signer runs."""
    chain = getattr(payer.start(), request.param)
    chain.fund()
    return chain
