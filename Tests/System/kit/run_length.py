# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""How many cases a random test tries. `make test-long` runs the tests that have the mark `random`."""

import os


def run_length(short: int, long: int, variable: str = "") -> int:
    """`short` in `make test-all`, unless the environment has the variable."""
    return int(os.environ.get(variable) or (long if "RENCLAVE_LONG" in os.environ else short))


TRANSACTIONS = run_length(short=200, long=1000, variable="RENCLAVE_TRANSACTIONS")
