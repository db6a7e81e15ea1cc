# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An instance without rules, for the tests of one family."""

import pytest
from chain_trial import PHRASE
from wallet_trial import Wallet


@pytest.fixture(scope="module")
def free(share, development_ceremony):
    """hot.wallet has the test phrase."""
    shared = share(development_ceremony, has_audit_log=False, LOG_LEVEL="info")
    shared.trial.write("hot.wallet", Wallet(shared.instance).call("/wallets", seed_phrase=PHRASE))
    return shared


@pytest.fixture
def wallet(free):
    return Wallet(free.instance, seed_phrase=PHRASE)
