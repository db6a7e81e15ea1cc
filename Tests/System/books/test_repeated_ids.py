# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Reconciliation is the last check that each ID is paid once."""

import json

from bookkeeping import found, fund


def test_an_id_that_one_address_has_paid_twice_is_reported_but_not_one_whose_attempt_was_replaced(business):
    ledger = business.ledger
    fund(business)
    business.sign(1, payment_id="INV-1")
    ledger.submit(business.sign(2, payment_id="INV-1"))
    ledger.mine()
    business.reconcile()
    second = ledger.submit(business.sign(3, payment_id="INV-1"))
    ledger.mine()
    result = business.reconcile(code=1)
    assert found(result) == [second] and "twice" in json.dumps(result)
