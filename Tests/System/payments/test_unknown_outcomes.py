# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What may have been paid is never called unpaid, and what is paid is not called unknown."""

import shutil

from geth_node import HTTPFailure
from payer import raising


def test_an_unknown_outcome_stays_after_a_failed_asking_and_cannot_be_cancelled(payer):
    payer.node.mine(payer.start().hide_log().keep_signature("invoice"))
    assert payer.refusal("invoice")["reason"] == "outcome_unknown"
    payer.node.faults["eth_estimateGas"] = raising(HTTPFailure(502))
    assert payer.refusal("invoice")["reason"] == "outcome_unknown"
    payer.node.faults.clear()
    assert payer.cancel("invoice")["reason"] == "cannot_cancel"
    assert payer.payment("invoice")["state"] == "outcome_unknown" and payer.paid() == [1]


def test_an_unsigned_payment_whose_nonce_is_used_is_unknown_and_not_cancelled(payer):
    payer.node.mine(payer.start().hide_log().keep_signature("invoice"))
    assert payer.cancel("invoice")["reason"] == "cannot_cancel"
    found = payer.payment("invoice")
    assert (found["state"], found["nonce"]) == ("outcome_unknown", 0) and payer.paid() == [1]


def test_an_unsigned_payment_is_not_cancelled_while_no_one_knows_what_has_used_its_nonce(payer):
    kept = payer.start().hide_log().keep_signature("invoice")
    payer.pay("other", 2)
    payer.node.mine(kept)
    assert payer.cancel("invoice").get("reason") == "nonce_pending"
    assert payer.payment("invoice")["cancelling"] and payer.paid() == [1]


def test_a_count_that_lags_does_not_hide_that_the_journal_was_restored(payer, folder):
    payer.start().hide_log().pay("first", 1)
    payer.node.mine()
    payer.stop()
    shutil.copy(payer.journal, folder / "backup")
    payer.start().pay("missed", 7)
    payer.stop()
    payer.node.mine()
    shutil.copy(folder / "backup", payer.journal)
    payer.node.lag = lambda: 1
    payer.start("--stuck-after", "0").pay("new", 2)
    payer.node.lag = lambda: 0
    assert payer.refusal("missed", 7)["reason"] == "needs_confirmation"
    with payer.mining():
        assert payer.reaches("new", "outcome_unknown")["nonce"] == 1
    assert payer.refusal("missed", 7)["reason"] == "needs_confirmation" and payer.paid() == [1, 7]
