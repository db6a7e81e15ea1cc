# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Within these bounds, truthful answers never give two runs an active grant. Models/grant.pml explains each bound."""

import pytest
from spin_models import check, only_long

pytestmark = pytest.mark.random

# No search can have every bound at its largest, so each has some of them.
SMALL = {
    "three runs and a question": {"RUNS": 3, "GRANTS": 2, "APPROVALS": 4, "DELAYS": 1, "PAUSES": 1},
    "expiry and renewal": {"RUNS": 2, "GRANTS": 2, "APPROVALS": 6, "TICKS": 1},
    "two servers and a question": {"RUNS": 2, "GRANTS": 2, "APPROVALS": 4, "SERVERS": 1, "PAUSES": 1},
}
LARGE = {
    "three runs and any command": {"RUNS": 3, "GRANTS": 2, "APPROVALS": 4, "DELAYS": 1, "PAUSES": 2, "UNPROVEN": 1},
    "three runs and expiry": {"RUNS": 3, "GRANTS": 2, "APPROVALS": 6, "TICKS": 1, "DELAYS": 1},
    "three grants and two ticks": {"RUNS": 2, "GRANTS": 3, "APPROVALS": 7, "TICKS": 2},
    "expiry during a question":
        {"RUNS": 2, "GRANTS": 2, "APPROVALS": 4, "TICKS": 1, "DELAYS": 1, "PAUSES": 1, "UNPROVEN": 1},
    "two servers and expiry": {"RUNS": 2, "GRANTS": 2, "APPROVALS": 6, "TICKS": 1, "SERVERS": 1, "DELAYS": 1},
    "two servers and any command":
        {"RUNS": 2, "GRANTS": 2, "APPROVALS": 4, "SERVERS": 1, "DELAYS": 1, "PAUSES": 2, "UNPROVEN": 1},
    "three servers and a question": {"RUNS": 3, "GRANTS": 2, "APPROVALS": 4, "SERVERS": 1, "PAUSES": 1},
}
SEARCHES = SMALL | LARGE

# Each planted fault, by its number, with the bounds that it needs beyond the least ones.
LEAST = {"RUNS": 2, "GRANTS": 2, "APPROVALS": 4}
FAULTS = {
    1: {"APPROVALS": 2},
    2: {"GRANTS": 1, "APPROVALS": 2},
    3: {"GRANTS": 1, "APPROVALS": 2, "DELAYS": 1},
    4: {"APPROVALS": 6, "TICKS": 1},
    5: {"GRANTS": 1, "APPROVALS": 2, "SERVERS": 1},
    6: {"DELAYS": 1},
    7: {"PAUSES": 1},
    8: {},
    9: {"APPROVALS": 6, "TICKS": 1},
    10: {"APPROVALS": 7, "TICKS": 1},
    11: {"GRANTS": 3, "APPROVALS": 7, "TICKS": 1},
    12: {"SERVERS": 1},
    13: {"RUNS": 3, "SERVERS": 1, "PAUSES": 1},
    14: {"APPROVALS": 6, "TICKS": 2},
    15: {"GRANTS": 3, "APPROVALS": 7, "TICKS": 2},
    16: {"RUNS": 3, "SERVERS": 1, "PAUSES": 1},
    17: {"PAUSES": 1, "UNPROVEN": 1},
    18: {"RUNS": 3, "SERVERS": 1, "PAUSES": 1},
    19: {},
    20: {"RUNS": 3, "SERVERS": 1, "PAUSES": 1},
}
FALSE_ANSWER = 19


@pytest.mark.parametrize("name", [*SMALL, *only_long(list(LARGE))])
def test_two_runs_never_hold_a_grant(name):
    result = check("grant", optimization=2 if name in LARGE else 1, **SEARCHES[name])
    print(f"{name}: {result.states} states")
    assert result.violation is None


@pytest.mark.parametrize("fault", only_long(list(FAULTS)) or [FALSE_ANSWER])
def test_a_planted_fault_gives_two_holders(fault):
    bounds = LEAST | FAULTS[fault]
    is_large = bounds["RUNS"] > 2 or bounds["APPROVALS"] > 6
    result = check("grant", optimization=2 if is_large else 0, FAULT=fault, **bounds)
    assert result.violation == "assertion violated (holders<=1)"


@pytest.mark.parametrize("fault", FAULTS)
def test_a_search_without_the_fault_covers_the_bounds_that_catch_it(fault):
    def covers(search, bounds):
        is_same_kind = search.get("SERVERS") == bounds.get("SERVERS")
        return is_same_kind and all(search.get(name, 0) >= value for name, value in bounds.items())

    assert any(covers(search, LEAST | FAULTS[fault]) for search in SEARCHES.values())
