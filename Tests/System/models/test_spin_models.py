# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A search that has left states out never passes as a clean one."""

import pytest
from spin_models import Result, check

COUNTER = """
int count;
active proctype Counter() {
    end: do :: d_step { count < LAST -> count++; assert(count != FORBIDDEN) } od
}
"""


@pytest.fixture
def counter(folder):
    (folder / "counter.pml").write_text(COUNTER)
    return folder / "counter.pml"


def test_a_complete_search_counts_the_states(counter):
    assert check(counter, optimization=0, LAST=9, FORBIDDEN=10) == Result(10, None, is_complete=True)


def test_a_violation_is_named(counter):
    result = check(counter, optimization=0, LAST=9, FORBIDDEN=5)
    assert (result.violation, result.is_complete) == ("assertion violated (count!=5)", False)


@pytest.mark.parametrize("limits", [{"depth": 100}, {"depth": 600_000, "megabytes": 80}], ids=["depth", "memory"])
def test_a_search_that_hits_a_limit_fails(counter, limits):
    with pytest.raises(pytest.fail.Exception, match="hit its limit"):
        check(counter, optimization=0, **limits, LAST=500_000, FORBIDDEN=500_000)


def test_an_error_in_the_model_fails(counter):
    with pytest.raises(pytest.fail.Exception, match="undeclared variable: FORBIDDEN"):
        check(counter, LAST=9)
