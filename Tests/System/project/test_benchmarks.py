# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The benchmark judges its figures as its documentation says."""

import doctest

import bench
import bench_ratios
import provider
import pytest


@pytest.mark.parametrize("module", [bench, bench_ratios, provider])
def test_the_examples_in_the_documentation_hold(module):
    failed, attempted = doctest.testmod(module)
    assert attempted and not failed
