# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules with more passkeys than Chromium accepts in one prompt."""

import types

import pytest
from approvers import Office, PasskeyHolder
from browser import running_console


def forget(browser):
    """The page loses what it knew of this device's passkeys."""
    browser.script("localStorage['renclave entry'] = localStorage['renclave passkeys'] = ''")


@pytest.fixture
def crowd(browser, own_office, stack):
    """Opens a request that Zoe and 64 others can approve. She is the last of them."""
    def crowd(**device):
        stack.enter_context(browser.other_device(**device))
        console = stack.enter_context(running_console(own_office.trial, own_office.instance.url))
        browser.open(console.url)
        people = [PasskeyHolder(f"person {number}", console.origin) for number in range(64)]
        people.append(types.SimpleNamespace(entry=browser.register("zoe")))
        own_office.load(Office.RULE | {"approvers": [each.entry["name"] for each in people]}, people=people)
        browser.open_request(console.url, own_office.ask(own_office.payment()))

    return crowd


def test_among_65_passkeys_the_page_offers_the_one_that_this_device_has_created(browser, crowd):
    crowd(hasResidentKey=False)
    browser.click(".approve")
    assert browser.text(".outcome") == "You approved as zoe."


def test_a_browser_that_knows_none_of_65_passkeys_lets_the_device_choose(browser, crowd):
    crowd()
    forget(browser)
    browser.click(".approve")
    assert browser.text(".outcome") == "You approved as zoe."


def test_an_unknown_security_key_that_stores_no_passkeys_is_found_by_trying_again(browser, crowd):
    crowd(hasResidentKey=False)
    forget(browser)
    outcomes = []
    for _ in range(3):
        browser.click(".approve")
        browser.settle()
        outcomes.append(browser.text(".outcome"))
    assert ["Try again" in outcome for outcome in outcomes[:2]] == [True] * 2 and outcomes[2] == "You approved as zoe."
