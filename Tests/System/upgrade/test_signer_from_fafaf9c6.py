# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A signer of this build needs a later gateway and enclave than those of commit fafaf9c6."""

from members import Members
from payer import Payer, PayoutOffice


def test_payments_wait_and_say_what_to_upgrade(trial, folder, stack, old):
    with old():
        instance = stack.enter_context(trial.unlocked("paying", AUDIT_FILE=str(trial.folder / "paying.jsonl")))
        payer = Payer(PayoutOffice(Members(trial, instance), instance), folder, stack)
    payer.start().order("invoice")
    assert "Upgrade both" in payer.reaches("invoice", "waiting")["explanation"]
    assert not payer.gateway.signed
