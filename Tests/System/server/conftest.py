# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The tests of the server level need root."""

import pytest
import servers
from needs import lacks_tool


@pytest.fixture(scope="session", autouse=True)
def _root():
    if not servers.can_run():
        lacks_tool("only root can start a server's enclave under a uid of its own")
