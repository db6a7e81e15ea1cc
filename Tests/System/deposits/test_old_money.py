# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Money from long ago neither stops later deposits, nor is booked again."""

import contextlib
import datetime
import json
import sqlite3

from evm import DOLLAR
from geth_pool import Refusal


def offered(watch):
    return sorted((each["number"], each["quantity"]) for each in watch.received())


def refuse_blocks_so_far(watch, message, code):
    last = watch.node.chain.head.number

    def logs(parameters):
        if int(parameters[0]["fromBlock"], 16) <= last:
            raise Refusal(message, code)
        return watch.node.honest("eth_getLogs", parameters)

    watch.node.faults["eth_getLogs"] = logs


def test_blocks_that_a_provider_refuses_count_as_pruned_and_a_check_finds_them_on_a_second_node(watch, stack):
    watch.start().address(2)
    watch.round()
    watch.pay(1, 10)
    watch.ledger.finalize()
    refuse_blocks_so_far(watch, "your plan doesn't include this request", -32002)
    watch.pay(2, 20)
    for _ in range(10):
        watch.round()
    assert offered(watch) == [(2, "20")] and watch.status()["unexplained_data"] == ["1"]

    refuse_blocks_so_far(watch, "pruned history unavailable", 4444)
    remainder = {"data": "1", "chain": watch.ledger.name, "symbol": watch.ledger.token, "remainder": "10"}
    assert watch.signer.ask("deposit_watch/accept", remainder)[0] == 200
    watch.round()
    assert watch.status()["unexplained"] == 0 and offered(watch) == [(2, "20")]

    second = stack.enter_context(watch.node.peer().running())
    watch.kill()
    watch.start("--node", f"{watch.ledger.name}={second.url}").run("deposits check 1")
    assert offered(watch) == [(1, "10"), (2, "20")]


def test_an_address_is_swept_again_after_people_have_moved_a_held_deposit(watch):
    business = watch.start(sweep_at=10).business
    held = watch.hold(watch.receive(1, 20)["id"])["id"]
    watch.kill()
    assert business.sweep("--data 1 --state other --uncredited")["1"]["payment"]["quantity"] == "20"
    watch.restart()
    later = watch.credit(watch.receive(1, 30)["id"])["id"]
    watch.until("it is swept", lambda: watch.deposit(later)["state"] == "swept")
    assert (watch.deposit(held)["state"], watch.ledger.dollars(business.hot)) == ("held", 50 * DOLLAR)


def test_the_journal_cannot_make_a_backend_book_what_its_own_scanner_has_booked(watch):
    watch.pay(1, 100)
    for block in watch.node.chain.blocks:
        block.time -= 86_400
    since = datetime.datetime.fromtimestamp(watch.node.chain.head.time + 1, datetime.UTC)
    watch.start(since=f"{since:%FT%TZ}").address(1)
    name = watch.until("it is held", lambda: watch.deposits(state="held"))[0]["id"]
    for state in "swept", "credited", "received":
        with contextlib.closing(sqlite3.connect(watch.journal)) as journal, journal:
            journal.execute("UPDATE deposits SET state = ?", [state])
        page = watch.page(state=state)
        assert (page["deposits"], page.get("unverified")) == ([], [name])
    assert watch.status()["unverified"] == 1 and watch.deposit(name)["state"] == "held"
    watch.run(f"deposits release {name} --yes")
    assert offered(watch) == [(1, "100")] and watch.status()["unverified"] == 0

    # A backend that was restored from before this booking must miss it.
    watch.credit(name)
    assert watch.page(state="credited")["unverified"] == [name]
    shown = json.loads(watch.run("deposits --json").stdout)
    assert ([each["id"] for each in shown["deposits"]], shown["unverified"]) == ([name], [])


def test_a_remainder_can_be_accepted_although_each_node_shows_another(watch, stack):
    second = stack.enter_context(watch.node.peer().running())
    watch.start("--node", f"{watch.ledger.name}={second.url}").address(1)
    watch.round()
    for dollars in 10, 20:
        watch.ledger.omit(watch.pay(1, dollars))
    second.listing.omitted = dict(list(watch.node.listing.omitted.items())[:1])
    watch.ledger.finalize()
    wallet = {"data": "1", "chain": watch.ledger.name}
    shown, = watch.signer.ask("deposit_watch/check", wallet)[1]["balances"]
    remainder = wallet | {"symbol": watch.ledger.token, "remainder": shown["remainder"]}
    assert watch.signer.ask("deposit_watch/accept", remainder)[1]["balances"][0]["state"] == "explained"
