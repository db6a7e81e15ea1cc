# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A plugin of pytest: the second tier's option, which leaves out the journeys of Tests/areas.toml."""

import areas


def pytest_addoption(parser):
    parser.addoption("--without-journeys", action="store_true", help='leave out the tests that "make test" runs')


def pytest_collection_modifyitems(config, items):
    if config.option.without_journeys:
        journeys = areas.python_paths(areas.combined(areas.read_areas()).journeys)
        items[:] = [item for item in items if not areas.is_among(item.nodeid, journeys)]
