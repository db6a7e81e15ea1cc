# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Each test has its own instance, rules, chain and journal. No signer is started yet."""

import pytest
from bookkeeping import Business
from deposit_watch import DepositWatch
from ledgers import EVM, Solana, Tron


@pytest.fixture
def watch_on(trial, instance, stack, database, request):
    """watch_on(EVM), watch_on(Solana) or watch_on(Tron)."""
    has_real_timers = bool(request.node.get_closest_marker("real_timers"))
    return lambda family: DepositWatch(Business(trial, instance, family(stack)), stack, database, has_real_timers)


@pytest.fixture
def watch(watch_on):
    """On an EVM chain."""
    return watch_on(EVM)


@pytest.fixture(params=[EVM, Solana, Tron], ids=lambda family: family.network)
def any_watch(watch_on, request):
    """On each family."""
    return watch_on(request.param)
