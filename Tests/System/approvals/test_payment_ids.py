# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A payment's id reaches approvers and the audit log, and a dry run knows what they have approved."""

import pytest
from calls import entries

ODD = 'invoice "7"\n\u202e'


def with_fields(request, **fields):
    return request | {"transaction": request["transaction"] | fields}


def decision(office, request):
    return office.wallet.call("/sign", dry_run=True, **request)["decision"]


def test_equal_payments_with_other_ids_wait_apart_and_each_screen_and_entry_has_the_id(office):
    plain = office.payment()
    request = plain | {"payment_id": ODD}
    without, waiting, other = (office.ask(each) for each in (plain, request, plain | {"payment_id": "invoice 8"}))
    assert len({without, waiting, other}) == 3
    assert "payment_id" not in office.inbox.text(without) and office.inbox.text(waiting)["payment_id"] == ODD
    quoted = r'"invoice \"7\"\n\u{202E}"'
    assert quoted in office.trial.run(office.instance.url, "renclave inbox list").stdout
    operation = office.wallet.refuses("approval_required", "/sign", **request)["operation"]
    assert operation["payment_id"] == ODD and quoted in operation["words"]
    office.inbox.approve(waiting, office.dora, office.erik)
    assert office.ask(plain | {"payment_id": "invoice 8"}) == other
    (result,) = office.wallet.call("/sign/batch", requests=[request])["results"]
    assert result["status"] == 200
    assert [each["kind"] for each in entries(office.instance) if each.get("payment_id") == ODD] == ["wait", "signature"]
    assert f"payment ID: {quoted}" in office.trial.run("", "renclave audit show first.jsonl").stdout


@pytest.mark.parametrize("identifier", ["", "é" * 64 + "a"], ids=["empty", "129 bytes"])
def test_an_id_has_1_to_128_bytes(office, identifier):
    refusal = office.wallet.refuses("out_of_range", "/sign", payment_id=identifier, **office.payment())
    assert refusal["field"] == "payment_id"


def test_a_dry_run_says_sign_exactly_when_the_inbox_permits_it_and_leaves_no_trace(office):
    request = office.payment(flexible=True) | {"payment_id": "invoice 9"}
    bump, later = with_fields(request, gasPrice=2), with_fields(request, nonce=1)
    known = set(office.inbox.all())
    assert decision(office, request) == "approval_required" and set(office.inbox.all()) == known
    waiting = office.ask(request)
    office.inbox.approve(waiting, office.dora)
    assert decision(office, request) == "approval_required"
    office.inbox.approve(waiting, office.erik)
    assert decision(office, later) == "sign" and office.inbox[waiting]["state"] == "approved"
    office.wallet.call("/sign", **request)

    before = office.inbox.all(), entries(office.instance)
    trials = [later, bump, bump | {"payment_id": "another"}]
    expected = ["approval_required", "sign", "approval_required"]
    assert [decision(office, each) for each in trials] == expected
    batch = office.wallet.call("/sign/batch", requests=[each | {"dry_run": True} for each in trials])
    assert [each["decision"] for each in batch["results"]] == expected
    assert (office.inbox.all(), entries(office.instance)) == before
    assert office.wallet.call("/sign", **bump)["signature"]
