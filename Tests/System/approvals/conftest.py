# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Approvers and their inbox."""

import pytest
from approvers import Office
from browser import running_browser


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


@pytest.fixture(scope="module")
def chromium():
    with running_browser() as browser:
        yield browser


@pytest.fixture
def browser(chromium):
    chromium.errors()
    yield chromium
    assert not chromium.errors()
