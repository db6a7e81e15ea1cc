# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A refresh of the console keeps what hasn't changed, and never leads a click to another row."""

import pytest
from browser import running_console


def row(request):
    return f"a[href='#request={request}']"


def middle_of(element):
    box = element.rect
    return {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}


def mouse(browser, place, *steps):
    for step in steps:
        browser.command("Input.dispatchMouseEvent", type=f"mouse{step}", button="left", clickCount=1, **place)


def fragment(browser):
    return browser.script("return location.hash")


def is_on_the_page(browser, name):
    return browser.script("return window[arguments[0]].isConnected", name)


@pytest.fixture
def waiting(browser, own_office, stack):
    """Three requests, which the console's inbox shows in this order. Its animations stand still."""
    own_office.load(own_office.RULE | {"approvals": 1})
    requests = [own_office.ask(own_office.payment()) for _ in range(3)]
    browser.open(stack.enter_context(running_console(own_office.trial, own_office.instance.url)).url)
    browser.command("Animation.setPlaybackRate", playbackRate=0)
    return requests


def test_a_refresh_keeps_the_elements_that_have_not_changed(browser, own_office, waiting):
    parts = {"keptRow": row(waiting[1]), "changedRow": row(waiting[2]), "keptBanner": "#banners > *",
             "keptIcon": "#refresh svg"}
    for name, what in parts.items():
        browser.script("window[arguments[0]] = arguments[1]", name, browser.find(what))
    own_office.inbox.approve(waiting[2], own_office.dora)
    browser.script("document.dispatchEvent(new Event('visibilitychange'))")
    browser.text(row(waiting[2]), "Approved")
    assert [name for name in parts if not is_on_the_page(browser, name)] == ["changedRow"]


def test_a_click_on_a_row_that_has_just_moved_does_not_open_its_successor(browser, own_office, waiting):
    place = middle_of(browser.find(row(waiting[1])))
    own_office.inbox.approve(waiting[1], own_office.dora)
    browser.poll()
    browser.text(row(waiting[1]), "Approved")
    mouse(browser, place, "Pressed", "Released")
    assert fragment(browser) == "#inbox"

    browser.notice_changes()
    mouse(browser, place, "Pressed", "Released")
    assert fragment(browser) == f"#request={waiting[2]}"


def test_a_row_that_has_kept_its_place_takes_a_click_at_once(browser, own_office, waiting):
    place = middle_of(browser.find(row(waiting[0])))
    own_office.inbox.approve(waiting[1], own_office.dora)
    browser.poll()
    browser.text(row(waiting[1]), "Approved")
    mouse(browser, place, "Pressed", "Released")
    assert fragment(browser) == f"#request={waiting[0]}"


def test_a_refresh_waits_until_a_pressed_row_is_released(browser, own_office, waiting):
    place = middle_of(browser.find(row(waiting[1])))
    own_office.inbox.approve(waiting[0], own_office.dora)
    mouse(browser, place, "Pressed")
    browser.script("document.querySelector('#refresh').dispatchEvent(new Event('click'))")
    browser.text("#tabs .count", "2")
    mouse(browser, place, "Released")
    assert fragment(browser) == f"#request={waiting[1]}"
