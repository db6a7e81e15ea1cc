# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A wallet under rules, for the tests of contracts and programs."""

import pytest


@pytest.fixture(scope="module")
def ruled(share, ceremony):
    """An instance with production's rules of trust. Each test replaces its rules."""
    shared = share(ceremony)
    shared.members.load(shared.instance)
    shared.wallet = shared.members.caller(shared.instance)
    return shared


@pytest.fixture
def treasury(ruled):
    from evm import Treasury  # importing the compiler and the machine takes seconds

    return Treasury(ruled, ruled.wallet, ruled.wallet.call("/derive-address", chain="ethereum")["address"])
