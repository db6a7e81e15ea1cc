# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Freezes hold, and proposals undo nothing unseen. Models/freeze.pml explains the bounds and faults."""

import pytest
from spin_models import IS_LONG, check, only_long

pytestmark = pytest.mark.random

STEPS = 7 if IS_LONG else 5
# Each planted fault, by its number, with the steps in which it is caught.
FAULTS = {1: 4, 2: 2, 3: 7, 4: 3, 5: 2, 6: 2, 7: 3, 8: 6, 9: 4, 10: 6, 11: 2, 12: 4, 13: 3, 14: 5, 15: 5, 16: 2}
# Those that need CHANGES, with their START and steps.
FAULTS_IN_A_FREEZE = {17: (1, 5), 18: (2, 3), 19: (2, 4), 20: (2, 5), 21: (2, 3), 22: (2, 2)}


def test_no_sequence_of_steps_breaks_a_guarantee():
    result = check("freeze", optimization=2 if IS_LONG else 1, depth=1000, STEPS=STEPS)
    print(f"{STEPS} steps: {result.states} states")
    assert result.violation is None


@pytest.mark.parametrize("fault", only_long(list(FAULTS)) or [1])
def test_a_planted_fault_is_caught(fault):
    steps = FAULTS[fault]
    result = check("freeze", optimization=2 if steps > 5 else 0, depth=1000, STEPS=steps, FAULT=fault)
    assert result.violation.startswith("assertion violated")


@pytest.mark.parametrize(("start", "steps"), only_long([(1, 5), (2, 5)]) or [(2, 4)])
def test_no_change_of_members_or_rules_during_a_freeze_breaks_a_guarantee(start, steps):
    result = check("freeze", optimization=int(steps > 4), depth=1000, STEPS=steps, START=start, CHANGES=1)
    print(f"{steps} steps: {result.states} states")
    assert result.violation is None


@pytest.mark.parametrize("fault", only_long(list(FAULTS_IN_A_FREEZE)) or [18])
def test_a_planted_fault_in_the_end_of_a_freeze_is_caught(fault):
    start, steps = FAULTS_IN_A_FREEZE[fault]
    result = check("freeze", optimization=int(steps > 4), depth=1000, STEPS=steps, START=start, CHANGES=1, FAULT=fault)
    assert result.violation.startswith("assertion violated")
