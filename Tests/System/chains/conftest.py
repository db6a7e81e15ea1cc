# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An instance without rules, for the tests of one family."""

import pytest
from calls import Wallet
from chain_trial import PHRASE


@pytest.fixture(scope="module")
def free(share, development_ceremony):
    """hot.wallet has the test phrase."""
    shared = share(development_ceremony, has_audit_log=False, LOG_LEVEL="info")
    shared.write("hot.wallet", Wallet(shared.instance).call("/wallets", seed_phrase=PHRASE))
    return shared


@pytest.fixture
def wallet(free):
    return Wallet(free.instance, seed_phrase=PHRASE)
