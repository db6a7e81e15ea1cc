# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A plugin of pytest: options for the journeys of Tests/areas.toml."""

import areas
import pytest


def pytest_addoption(parser):
    parser.addoption("--without-journeys", action="store_true", help='leave out the tests that "make test" runs')
    parser.addoption("--require-journeys", action="store_true", help='fail if "make test" names a missing test')


def journeys():
    return areas.python_paths(areas.combined(areas.read_areas()).journeys)


def pytest_collection_modifyitems(config, items):
    if config.option.without_journeys:
        first_tier = journeys()
        items[:] = [item for item in items if not areas.is_among(item.nodeid, first_tier)]


@pytest.hookimpl(wrapper=True)
def pytest_collection_finish(session):
    """`make lint` can't check a journey's parameter, which only a collection knows."""
    if session.config.option.require_journeys:
        for journey in journeys():
            if not any(areas.is_among(item.nodeid, [journey]) for item in session.items if journey in item.nodeid):
                report = pytest.CollectReport(journey, "failed", f"Tests/areas.toml lists {journey}, but there is no "
                                                                 "such test", [])
                session.config.hook.pytest_collectreport(report=report)
    return (yield)
