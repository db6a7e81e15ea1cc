# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Signers, tools and instances of this build and of the previous release pay together."""

import contextlib
import json

import pytest
from geth_node import SEND
from geth_pool import Refusal
from members import Members
from payer import ETHER, Payer, PayoutOffice, raising


def new_payer(trial, folder, stack, database=None):
    instance = stack.enter_context(trial.unlocked("paying", AUDIT_FILE=str(trial.folder / "paying.jsonl")))
    payer = Payer(PayoutOffice(Members(trial, instance), instance), folder, stack, database, has_real_timers=True)
    payer.usual_options = []  # a released signer doesn't know them
    return payer


@pytest.mark.parametrize("signer", ["released", "new"])
def test_a_released_tool_pays_a_list_once_and_a_new_one_needs_a_new_signer(trial, folder, stack, old, signer):
    payer = new_payer(trial, folder, stack)
    with old() if signer == "released" else contextlib.nullcontext():
        payer.start()
    (trial.folder / "list.csv").write_text("id,to,amount\nsmall,Ann,0.5 ETH\nlarge,Ben,2 ETH\n")
    send = f"renclave send --file list.csv --signer {payer.signer.url} --yes"
    if signer == "released":
        refusal = trial.run(payer.gateway.url, send, 1).stderr
        assert "upgrade" in refusal.lower() and not payer.gateway.signed
    with old():
        trial.run(payer.gateway.url, f"{send} --timeout 1 || true")
        payer.office.approve(payer.payment("large")["request"])
        payer.is_broadcast("large")
        assert payer.paid() == [ETHER // 2, 2 * ETHER]
        payer.reaches("large", "mined")
        trial.run(payer.gateway.url, send)
        listed = json.loads(payer.tool("list --json").stdout)["payments"]
    assert [(each["id"], each["state"]) for each in listed] == [("large", "mined"), ("small", "mined")]
    assert len(payer.paid()) == 2


@pytest.mark.both_stores
def test_a_new_signer_continues_the_payments_that_a_released_one_has_stored(trial, folder, stack, old, database):
    payer = new_payer(trial, folder, stack, database)
    payer.node.faults[SEND] = raising(Refusal("insufficient funds for gas * price + value"))
    with old():
        payer.start()
    payer.order("refused")
    request = payer.order("large", "2 ETH")["request"]
    before = payer.reaches("refused", "stuck")
    payer.stop()

    assert payer.start().payment("refused")["transaction_id"] == before["transaction_id"]
    del payer.node.faults[SEND]
    payer.office.approve(request)
    payer.until("the node has both", lambda: len(payer.node.pooled()) == 2)
    assert payer.paid() == [ETHER // 2, 2 * ETHER]
