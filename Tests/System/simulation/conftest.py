# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Companies with two budgets, of which 4 of 10 ETH are spent."""

import pytest
from budget_trial import ETHER
from world import World


def after_a_payment(world):
    assert "reason" not in world.begin().pay(world.first, 4 * ETHER)
    return world


@pytest.fixture
def single(homes, stack):
    return after_a_payment(World(homes, stack, 1))


@pytest.fixture
def fleet(homes, stack):
    return after_a_payment(World(homes, stack, 3))
