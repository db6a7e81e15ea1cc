# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Approvers and their inbox."""

import pytest
from approvers import Office


@pytest.fixture(scope="module")
def office(share, ceremony):
    """For the tests of a file that keep its rules and its processes. Each asks for payments of its own."""
    shared = share(ceremony)
    office = Office(shared.members, shared.instance)
    office.load()
    return office


@pytest.fixture
def own_office(members, instance):
    """For one test. It has no rules yet."""
    return Office(members, instance)
