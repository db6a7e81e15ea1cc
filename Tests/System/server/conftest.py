# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The tests of the server level need root."""

import contextlib
import shutil
import time

import pytest
import servers
from invited_team import Team
from needs import lacks_tool


@pytest.fixture(scope="session", autouse=True)
def _root():
    if not servers.can_run():
        lacks_tool("only root can start a server's enclave under a uid of its own")


@pytest.fixture
def new_team(folder, stack):
    """People with invitations to a server that has no key yet."""
    return Team(folder, stack)


@pytest.fixture
def team(once, folder, stack):
    """The same after their ceremony. The server has unlocked itself."""
    def found(folder):
        with contextlib.ExitStack() as stack:
            Team(folder, stack).create_key()

    # A server doesn't unlock itself from state that is an hour old, so a slow run needs a new ceremony.
    half_hour = int(time.time()) // 1800
    shutil.copytree(once(f"team-{half_hour}", found), folder, dirs_exist_ok=True)
    return Team(folder, stack)
