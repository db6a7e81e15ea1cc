# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A payment that waits for people has no attempt, because its request is opened by a call that is never signed."""

import json

from evm import DOLLAR
from evm_chain import CHAIN_ID
from payer import ANN, LARGE


def test_an_approved_payment_is_sent_without_reading_a_block_however_old_its_request_is(office, payer, chain):
    request = payer.order("invoice", f"5000 {chain.token}")["request"]
    for _ in range(3):
        chain.expire()
    chain.node.calls.clear()
    assert {json.loads(body).get("dry_run") for path, body in payer.gateway.bodies if path == "/sign"} == {True}
    office.approve(request)
    payer.reaches("invoice", "sent")
    payer.until("it is mined", lambda: chain.mine() or chain.mined())
    assert chain.dollars(chain.ann) == 5000 * DOLLAR and len(payer.gateway.signed) == 1
    assert [name for name, fields in chain.node.calls if name in ("getBlock", "getSignaturesForAddress")
            or name.endswith("/getblock") and fields.get("detail")] == []


def test_only_a_dry_run_with_open_request_opens_a_request_and_it_is_never_signed(office):
    body = {"chain": "ethereum", "transaction": {"chainId": CHAIN_ID, "nonce": 0, "to": ANN, "value": str(LARGE),
                                                 "gas": 21_000, "gasPrice": 1}}
    opening, before = body | {"dry_run": True, "open_request": True}, {*office.waiting()}
    office.wallet.call("/sign", dry_run=True, **body)
    assert {*office.waiting()} == before
    status, refusal = office.wallet.ask("/sign", opening)
    assert (status, refusal["reason"]) == (403, "approval_required")
    assert {*office.waiting()} - before == {refusal["request"]}
    office.approve(refusal["request"])
    assert not {"signed_transaction", "signature", "signatures"} & office.wallet.ask("/sign", opening)[1].keys()
    assert office.wallet.call("/sign", **body)["signed_transaction"]
