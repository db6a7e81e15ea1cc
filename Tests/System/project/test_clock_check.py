# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""scripts/check/clock.py"""

import pytest
from clock import STEPPED_CLOCK, SYSTEM_CLOCK, findings

FILE = "Sources/Payments/Signer/Planted.swift"


@pytest.mark.parametrize("line", [
    "try await Task.sleep(for: pause)", "usleep(1000)", "record(at: .now)", "let end = .now + limit",
    "let time = Moment.now", "let start = ContinuousClock.now", "let start = Instant.now", "let clock = SystemClock()",
    "let date = Date()", "unsafe clock_gettime(CLOCK_REALTIME, &time)", "loop.scheduleTask(in: .seconds(1)) {}"])
def test_a_sleep_or_the_real_clock_is_refused(line):
    finding, = findings(FILE, f"import Timing\n{line}\n")
    assert finding.startswith(f"{FILE}:2: uses the real clock")
    assert findings(SYSTEM_CLOCK, line) == []


@pytest.mark.parametrize("line", [
    "try await clock.pause(for: pause)", "record(at: clock.now)", "self.now = now", "let time = state.clock.now()",
    "let age = now.time(since: start)", "work()  // not Task.sleep(for:), which a test can't step"])
def test_the_given_clock_is_accepted(line):
    assert findings(FILE, line) == []


def test_the_stepped_clock_reaches_the_machines_only_through_the_system_clock():
    assert findings(STEPPED_CLOCK, "let system = SystemClock()") == []
    assert findings(STEPPED_CLOCK, "let start = Moment.now")
