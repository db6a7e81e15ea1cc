# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""In the model of an address, no deposit is missed and no uncredited money moves, unless a mistake is planted."""

import pytest
from deposit_model import History, Mistake
from run_length import run_length

pytestmark = pytest.mark.random


def test_no_history_misses_a_deposit_or_moves_uncredited_money():
    assert [seed for seed in range(run_length(short=2000, long=100_000)) if History(seed, None).run()] == []


@pytest.mark.parametrize("fault", ["missed", "moved"])
@pytest.mark.parametrize("mistake", Mistake, ids=lambda mistake: mistake.name.lower())
def test_each_mistake_misses_a_deposit_and_moves_uncredited_money(mistake, fault):
    assert any(fault in History(seed, mistake).run() for seed in range(20_000))
