# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""No error leads to a second payment, or around a person's rejection."""

import traceback

import pytest
import renclave_client as client
from payer import ANN

TERMS = {"id": "a", "to": ANN, "amount": "2000 USDC"}
PAYMENT = {"chain_id": "1", "from": "A", "confirmations": 0}


def test_a_late_cancel_is_never_a_closed_payment(typescript, scripted):
    url = scripted((409, {"error": "It is mined.", "reason": "cannot_cancel"})).url
    with pytest.raises(client.CannotCancel) as raised:
        client.Signer(url).cancel("a")
    assert client.PaymentClosed.next_step not in "".join(traceback.format_exception(raised.value))
    error = typescript.run('return failure(() => signer.cancel("a"));', url=url)
    assert (error["name"], error["reason"], raised.value.reason) == ("CannotCancel", "cannot_cancel", "cannot_cancel")


def test_a_provider_passes_on_that_a_payment_is_closed(typescript, scripted):
    closed = {"jsonrpc": "2.0", "error": {"code": -32000, "message": "No.", "data": {"reason": "payment_closed"}}}
    assert typescript.run("""
        const provider = signer.provider({ paymentId: "a" });
        const error = await provider.request({ method: "eth_sendTransaction", params: [{}] }).catch((error) => error);
        return [error.name, client.findRefusal({ error: { data: error.data } })?.name];
        """, url=scripted((200, closed)).url) == ["PaymentClosed"] * 2


def test_a_persons_rejection_outranks_a_reason_that_invites_a_retry(typescript, scripted):
    url = scripted((200, PAYMENT | {"state": "rejected", "reason": "over_budget", "rejected_by": "dora"})).url
    with pytest.raises(client.Rejected) as raised:
        client.Signer(url).wait("a")
    error = typescript.run('return failure(() => signer.wait("a"));', url=url)
    assert error["name"] == "Rejected"
    assert error["details"]["rejected_by"] == raised.value.details["rejected_by"] == "dora"


def test_a_rejected_id_stays_rejected_until_a_changed_note_gets_new_approvals(typescript, payer, office):
    signer = client.Signer(payer.signer.url)
    office.inbox.reject(signer.pay(**TERMS).request, office.dora, "Duplicate invoice")
    payer.reaches("a", "rejected")
    events = signer.events()
    with pytest.raises(client.Rejected):
        signer.pay(**TERMS)
    error = typescript.run("return failure(() => signer.pay(given.terms));", url=payer.signer.url, terms=TERMS)
    assert (error["name"], signer.payment("a").rejected_by, signer.events()) == ("Rejected", "dora", events)
    office.approve(signer.pay(**TERMS, note="Not a duplicate").request)
    with payer.mining():
        paid = signer.wait("a")
    assert (paid.quantity, paid.symbol) == ("2000", "USDC") and paid.fee.endswith(" ETH") and paid.block_time
