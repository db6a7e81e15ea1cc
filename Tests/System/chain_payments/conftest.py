# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One instance under production's rules for each file. Each test has its own signer, journal, wallet and chains."""

import pytest
from chain_payer import ChainOffice, ChainPayer


@pytest.fixture(scope="module")
def office(share, ceremony):
    shared = share(ceremony, LOG_LEVEL="info")
    return ChainOffice(shared.members, shared.instance)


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
