# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An id is mined at most once, and no final state is false. Models/payments.pml explains the bounds and faults."""

import pytest
from spin_models import check, only_long

pytestmark = pytest.mark.random

NONCE, EXPIRY = 0, 1

# The small searches cover the bounds of every planted fault. The large ones combine them, or exceed one.
SMALL = {
    "two payments": {"PAYMENTS": 2, "ATTEMPTS": 3, "BLOCKS": 2},
    "one payment that can fail": {"PAYMENTS": 1, "ATTEMPTS": 2, "BLOCKS": 2, "FAILURES": 1},
}
LARGE = {
    "two payments that can fail": {"PAYMENTS": 2, "ATTEMPTS": 3, "BLOCKS": 2, "FAILURES": 1},
    "three blocks": {"PAYMENTS": 2, "ATTEMPTS": 3, "BLOCKS": 3},
    "four attempts": {"PAYMENTS": 2, "ATTEMPTS": 4, "BLOCKS": 2},
}
SEARCHES = SMALL | LARGE

# The model's assertions.
MINED_TWICE, FALSE_STATE, CHANGED_STATE = "(timesMined<=1)", "isTrue", "isUnchanged"

# Each planted fault, by its number and kind of chain, with what it breaks and the bounds that it needs beyond the
# least ones.
LEAST = {"PAYMENTS": 1, "ATTEMPTS": 1, "BLOCKS": 1}
FAULTS = {
    (1, NONCE): (FALSE_STATE, {}),
    (2, NONCE): (FALSE_STATE, {}),
    (3, NONCE): (MINED_TWICE, {"ATTEMPTS": 2, "BLOCKS": 2}),
    (4, NONCE): (MINED_TWICE, {"PAYMENTS": 2, "ATTEMPTS": 3, "BLOCKS": 2}),
    (5, NONCE): (CHANGED_STATE, {}),
    (6, NONCE): (CHANGED_STATE, {"PAYMENTS": 2, "ATTEMPTS": 3}),
    (7, NONCE): (CHANGED_STATE, {"FAILURES": 1}),
    (8, NONCE): (FALSE_STATE, {}),
    (9, NONCE): (MINED_TWICE, {"ATTEMPTS": 2, "BLOCKS": 2}),
    (9, EXPIRY): (FALSE_STATE, {}),
    (10, EXPIRY): (FALSE_STATE, {}),
    (11, EXPIRY): (FALSE_STATE, {}),
    (12, EXPIRY): (FALSE_STATE, {"ATTEMPTS": 2}),
    (13, NONCE): (FALSE_STATE, {}),
    (14, NONCE): (FALSE_STATE, {}),
    (15, NONCE): (FALSE_STATE, {}),
}
SECOND_LIVE_ATTEMPT = (3, NONCE)


@pytest.mark.parametrize("chain", [NONCE, EXPIRY], ids=["nonce", "expiry"])
@pytest.mark.parametrize("name", [*SMALL, *only_long(list(LARGE))])
def test_no_id_is_mined_twice_and_no_final_state_is_false(name, chain):
    bounds = SEARCHES[name]
    optimization = 2 if name in LARGE else 1 if bounds["PAYMENTS"] > 1 else 0
    result = check("payments", optimization=optimization, depth=100_000, EXPIRY=chain, **bounds)
    print(f"{name}, EXPIRY={chain}: {result.states} states")
    assert result.violation is None


@pytest.mark.parametrize(("fault", "chain"), only_long(list(FAULTS)) or [SECOND_LIVE_ATTEMPT])
def test_a_planted_fault_is_caught(fault, chain):
    broken, bounds = FAULTS[fault, chain]
    result = check("payments", optimization=0, depth=100_000, FAULT=fault, EXPIRY=chain, **(LEAST | bounds))
    assert result.violation == f"assertion violated {broken}"


@pytest.mark.parametrize(("fault", "chain"), FAULTS)
def test_a_small_search_covers_the_bounds_that_catch_a_fault(fault, chain):
    bounds = LEAST | FAULTS[fault, chain][1]
    assert any(all(search.get(name, 0) >= value for name, value in bounds.items()) for search in SMALL.values())


# Each story of journals.pml has the least bounds that it needs.
SWEEP, TWINS = {"SWEEP": 1, "HOLDS": 0, "RESTORES": 0}, {"TWINS": 1}
ARCHIVE = {"ARCHIVE": 1, "HOLDS": 0, "RESTORES": 0, "ADDRESSES": 1}
STORIES = {11: (SWEEP, "isOnce"), 12: (ARCHIVE, "isOnce"), 13: (TWINS, "isClaimedOnce"), 14: (TWINS, "isClaimedOnce")}


@pytest.mark.parametrize("bounds", [SWEEP, ARCHIVE, TWINS], ids=["a sweep's top-up", "an archive", "equal transfers"])
def test_each_id_is_paid_once_by_a_transaction_of_its_own(bounds):
    result = check("journals", optimization=0, depth=100_000, **bounds)
    print(f"{bounds}: {result.states} states")
    assert result.violation is None


@pytest.mark.parametrize("fault", STORIES)
def test_a_planted_fault_in_such_a_story_is_caught(fault):
    bounds, broken = STORIES[fault]
    assert check("journals", optimization=0, depth=100_000, FAULT=fault, **bounds).violation == (
        f"assertion violated {broken}")


@pytest.mark.parametrize("bounds", [{"ADDRESSES": 1}, {"HOLDS": 0}, {"LOSS": 1}], ids=str)
def test_no_slip_with_a_journal_pays_an_id_twice(bounds):
    result = check("journals", optimization=2, **bounds)
    print(f"{bounds}: {result.states} states")
    assert result.violation is None


@pytest.mark.parametrize("bounds", [{"JOURNALS": 1}, {"RESTORES": 0}], ids=["a restored snapshot", "two journals"])
def test_without_the_audit_log_a_slip_pays_twice(bounds):
    assert check("journals", optimization=0, FAULT=1, **bounds).violation == "assertion violated isOnce"


@pytest.mark.parametrize("fault", only_long(list(range(2, 11))) or [3])
def test_a_planted_fault_in_the_fence_is_caught(fault):
    broken = "isReleasedByPeople" if fault == 9 else "isOnce"
    result = check("journals", FAULT=fault, LOSS=int(fault == 8), HOLDS=int(fault == 9), ADDRESSES=1 + (fault == 6))
    assert result.violation == f"assertion violated {broken}"


def test_only_people_release_a_held_payment_or_a_rejected_list():
    result = check("holds", optimization=0, depth=100_000)
    print(f"{result.states} states")
    assert result.violation is None


@pytest.mark.parametrize("fault", only_long(list(range(1, 6))) or [1, 2])
def test_a_planted_fault_in_a_hold_is_caught(fault):
    broken = "isHeldForCause" if fault == 5 else "isReleasedByPeople"
    assert check("holds", optimization=0, depth=100_000, FAULT=fault).violation == f"assertion violated {broken}"


def test_what_a_person_stops_stays_stopped():
    result = check("holds", optimization=0, STOPS=1)
    print(f"{result.states} states")
    assert result.violation is None


@pytest.mark.parametrize("fault", only_long(list(range(6, 16))) or [6, 7])
def test_a_planted_fault_in_a_stop_is_caught(fault):
    broken = {6: "isCancelKept", 8: "isHeldForCause", 9: "isCancelKept", 10: "isToldTruly", 11: "isCancelKept"}
    violation = check("holds", optimization=0, STOPS=1, FAULT=fault).violation
    assert violation == f"assertion violated {broken.get(fault, 'isReleasedByPeople')}"
