# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Fixtures of the gateway's tests."""

import pytest
from instances import free_port


@pytest.fixture(scope="session")
def local_network():
    """Settings that keep the network test on this machine."""
    return {"NETWORK_GATEWAY": "127.0.0.1", "NETWORK_TEST_ADDRESS": "127.0.0.1", "NETWORK_DNS_SERVERS": "127.0.0.1",
            "NETWORK_TEST_HOSTNAME": "renclave.test", "NETWORK_TEST_URL": f"http://127.0.0.1:{free_port()}/"}


@pytest.fixture
def development_trial(folder, development_ceremony, local_network):
    return development_ceremony.copy(folder / "t", **local_network)
