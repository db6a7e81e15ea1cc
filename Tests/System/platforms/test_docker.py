# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The image, both compose files and the members' wrapper work on a real Docker engine. "make test-docker" runs this.

The engine is in a guest without a network device.
"""

import pytest
from docker_guest import COMPOSE_5, as_root, docker_guest
from needs import lacks_tool


@pytest.fixture(scope="module")
def guest(shared_folder):
    with docker_guest(shared_folder) as guest:
        yield guest


def test_the_image_works_alone_behind_the_wrapper_and_with_debians_compose(guest):
    assert as_root(guest, "docker/scripts/test-image.sh").endswith(" 0 failed\n")


@pytest.mark.parametrize("script", ["test-compose.sh", "test-server.sh"])
def test_each_compose_file_works_with_compose_5(guest, script):
    if not COMPOSE_5.exists():
        lacks_tool("only conda-forge has Compose 5; install micromamba")
    assert as_root(guest, f"RENCLAVE_COMPOSE=/srv/work/compose-5 docker/scripts/{script}").endswith(" 0 failed\n")
