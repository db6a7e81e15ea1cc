# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An approver with only a phone, and a server that unlocks itself."""

import types

from browser import running_browser, running_console
from budget_trial import ETHER, PAYOUTS, TOKEN
from calls import payment
from instances import ENVIRONMENT, find_executables
from server_world import ServerWorld
from world import TOKENS

LARGE = {name: value for name, value in TOKENS.items() if name not in ("budgets", "max_fee")} | {
    "name": "large", "approvals": 1, "approvers": ["fay"], "passkeys": 1}


def test_a_phone_approves_a_payment_and_its_freeze_outlives_a_reboot(server_homes, folder, stack):
    world = ServerWorld(server_homes(folder, True), stack, 1, True)
    machine, browser = world.first, stack.enter_context(running_browser())
    laptop = types.SimpleNamespace(folder=folder, environment=lambda url: ENVIRONMENT | {
        "HOME": str(world.alice.home), "PATH": str(find_executables()), "RENCLAVE_URL": url})
    console = stack.enter_context(running_console(laptop, machine.url))
    stack.enter_context(browser.phone())
    browser.open(console.url)
    world.begin(rules=[PAYOUTS, LARGE], approvers=[browser.register("fay") | {"may_freeze": True}])
    request = payment(0, to=TOKEN, data=f"0xa9059cbb{7:064x}{125_000 * 10**6:064x}")
    browser.view("request", world.wallet(machine).refuses("approval_required", "/sign", **request)["request"])
    assert browser.text(".sum") == "125,000 USD"
    assert all(map(browser.is_on_screen, [".sum", ".address", ".because", ".alarm", ".approve"]))
    browser.click(".approve")
    browser.text(".progress", "1 of 1")
    world.wallet(machine).call("/sign", **request)
    browser.click("#freeze")
    browser.text(".freeze", "Only members can lift the freeze")
    browser.click(".freeze .danger")
    assert browser.text("h2.outcome") == "Signing is frozen"
    machine.end()
    # So only the server's own state can keep the freeze.
    machine.lose_freeze_files()
    machine.revive()
    assert machine.is_frozen and world.pay(machine, ETHER)["reason"] == "frozen"
    browser.view("inbox")
    browser.text("#banners", "Signing is frozen by fay since")
    assert not browser.errors()
