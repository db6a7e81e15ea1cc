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


def test_an_id_is_reported_when_an_hourly_run_lies_between_its_payments_even_after_the_node_has_pruned(business):
    ledger, hourly = business.ledger, "--state state.json"
    fund(business)
    first = ledger.submit(business.sign(2, payment_id="INV-1"))
    business.reconcile(hourly)
    ledger.finalize()
    ledger.finalize()
    business.reconcile(hourly)
    ledger.node.is_history_open = True  # Otherwise, a pruned Tron node tells no receipts at all.
    ledger.prune()
    second = ledger.submit(business.sign(3, payment_id="INV-1"))
    result = business.reconcile(f"{hourly} --acknowledge", 1)
    assert found(result) == [second] and first in json.dumps(result["findings"])
    business.reconcile(hourly)


def test_an_id_that_was_first_paid_before_the_period_is_looked_up_on_the_node(on_evm):
    ledger = on_evm.ledger
    fund(on_evm)
    on_evm.sign(1, payment_id="INV-1")
    for dollars, name in (2, "INV-2"), (3, "INV-3"):
        ledger.submit(on_evm.sign(dollars, payment_id=name))
        ledger.mine()
    start = f"--from-block {ledger.name}={ledger.node.chain.head.number + 1}"
    ledger.submit(on_evm.sign(4, payment_id="INV-1"))
    on_evm.reconcile(start)
    second = ledger.submit(on_evm.sign(5, payment_id="INV-2"))
    assert found(on_evm.reconcile(start, 1)) == [second]
