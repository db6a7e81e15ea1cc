# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A whole list in the console."""

import hashlib
import re
import types

import pytest
from approvers import Office
from browser import running_console
from calls import SMALL, payment
from evm import ETHER


@pytest.mark.parametrize("passkey_lists", [True, False])
def test_a_list_shows_its_reported_rows_apart_and_can_be_rejected_whole(browser, own_office, stack, passkey_lists):
    office = own_office
    console = stack.enter_context(running_console(office.trial, office.instance.url))
    browser.open(console.url)
    fay = types.SimpleNamespace(entry=browser.register("fay"))
    office.load(SMALL, Office.RULE | {"approvers": ["dora", "fay"], "passkey_lists": passkey_lists},
                people=[office.dora, fay])
    rows = [payment(2 * ETHER, nonce=number) | {"list": "June", "payment_id": f"june-{number}"} for number in range(4)]
    requests = [office.ask(each) for each in rows[:3]]
    parts = [{"state": state, "count": count, "totals": [{"chain": "ethereum", "amount": amount}]}
             for state, count, amount in (("waiting", 3, "6 ETH"), ("pending", 237, "84046.83 USDC"),
                                          ("paid", 61, "17491.08 USDC"))]
    rejected = {"id": "INV-404", "state": "rejected", "final": False, "chain": "ethereum", "amount": "7 ETH"}
    assert office.inbox.call("/reports", {
        "signer": "s", "caller": "payouts", "balances": [], "payments": [rejected], "open": {"count": 0, "totals": []},
        "lists": [{"name": "June", "parts": parts}]})[0] == 200
    browser.open(console.url)
    browser.view("payments")
    browser.text(".unlogged summary", "1 rejected")
    browser.find(".search input").send_keys("inv-404")
    assert "Nothing matches" not in browser.text(".payments", "INV-404")

    browser.view("list", hashlib.sha256(b"renclave/list-name/v1\0payouts\0June").hexdigest()[:32])
    assert "Not arrived yet · 237 payments84,046.83 USDC" in browser.text(".whole-list", "not verified")
    assert browser.text(".sums .amount") == "6 ETH"
    late = office.ask(rows[3])
    browser.click(".reject-list summary")
    browser.find("#list-reason").send_keys("Wrong month")
    browser.click(".reject-list .danger")
    browser.text(".outcome", "Rejected the whole list as fay.")
    assert {office.inbox[each]["state"] for each in [*requests, late]} == {"rejected"}
    later = office.wallet.call("/sign", **rows[0] | {"payment_id": "june-9", "dry_run": True})
    assert later["list_rejection"]["rejection_reason"] == "Wrong month"


def test_a_list_shows_what_is_new_and_then_that_it_is_paid(browser, own_office, stack):
    office = own_office
    console = stack.enter_context(running_console(office.trial, office.instance.url))
    browser.open(console.url)
    fay = types.SimpleNamespace(entry=browser.register("fay"))
    rule = Office.RULE | {"approvers": ["dora", "fay"], "passkey_lists": True}
    office.load(SMALL, rule, people=[office.dora, fay])
    rows = [payment((9 - number) * ETHER, nonce=number) | {"list": "June", "payment_id": f"june-{number}"}
            for number in range(3)]
    rows[2]["note"] = "[Corrected: was <b>0.7</b> ETH] Rent"
    for row in rows:
        office.inbox.approve(office.ask(row), office.dora)
    identifier = hashlib.sha256(b"renclave/list-name/v1\0payouts\0June").hexdigest()[:32]
    shown = office.trial.run(office.instance.url, "renclave inbox").stdout
    assert re.search(r"CORRECTED +7 ETH", shown) and re.search(r"Never paid +24 ETH", shown), shown

    with browser.phone():
        browser.open(console.url)
        browser.view("list", identifier)
        assert "1 never-paid recipient" in browser.text(".summary", "1 corrected payment")
        assert "Corrected. The sender says: “was <b>0.7</b> ETH”" in browser.texts(".list-row")[0]
        assert browser.script("return document.documentElement.scrollWidth") <= 390
        browser.click(".approve")
        browser.text(".outcome", "Saved 3 approvals")
        for row in rows:
            office.wallet.call("/sign", **row)
        assert office.inbox.call("/reports", {
            "signer": "s", "caller": "payouts", "balances": [], "payments": [], "open": {"count": 0, "totals": []},
            "lists": [{"name": "June", "parts": [{"state": "paid", "count": 3, "totals": []}]}]})[0] == 200
        browser.wait("the page says so", lambda: browser.poll() or browser.texts(".paid") == ["Paid: 3 of 3"])
        assert "Waiting for approval" not in browser.text("main")
        browser.view("inbox")
        browser.text(".marks", "Paid: 3 of 3")
