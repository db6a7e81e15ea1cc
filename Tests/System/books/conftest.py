# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Each test has its own instance, rules and chain."""

import pytest
from bookkeeping import Business
from ledgers import EVM, Solana, Tron


@pytest.fixture(params=[EVM, Solana, Tron], ids=lambda family: family.network)
def business(request, trial, instance, stack):
    return Business(trial, instance, request.param(stack))


@pytest.fixture
def on_evm(trial, instance, stack):
    return Business(trial, instance, EVM(stack))
