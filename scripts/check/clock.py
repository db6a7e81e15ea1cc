#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check that the Swift code in Sources/Payments takes its time from the SignerClock that it was given.

    scripts/check/clock.py

Code that sleeps or reads the machine's clock by itself can't be stepped by a test.
"""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
SYSTEM_CLOCK = "Sources/Payments/Timing/SystemClock.swift"
# It begins at the machine's time.
STEPPED_CLOCK = "Sources/Payments/Timing/SteppedClock.swift"
REAL_TIME = re.compile("|".join([
    r"\b(u|nano)?sleep\(",
    r"(?<![\w)\]?!])\.now\b",
    r"\b(Moment|Instant|Date|Uptime|NIODeadline)\.now\b",
    r"\b(Continuous|Suspending)Clock\b",
    r"(?<![\w.])(Date\(\)|time\((nil|&))",
    r"\b(clock_gettime|gettimeofday|scheduleTask|scheduleRepeated\w*)\(",
]))
OWN_CLOCK = re.compile(r"\b(System|Stepped)Clock\b")
COMMENT = re.compile(r"(^|\s)//.*")


def findings(path: str, source: str) -> list[str]:
    if path == SYSTEM_CLOCK:
        return []
    lines = (COMMENT.sub("", line) for line in source.splitlines())
    return [f"{path}:{number}: uses the real clock; use the signer's SignerClock, or add a timer to Timers.swift"
            for number, line in enumerate(lines, 1)
            if REAL_TIME.search(line) or (path != STEPPED_CLOCK and OWN_CLOCK.search(line))]


def main() -> int:
    found = [finding for file in sorted((ROOT / "Sources/Payments").rglob("*.swift"))
             for finding in findings(str(file.relative_to(ROOT)), file.read_text("utf-8"))]
    for finding in found:
        print(finding, file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
