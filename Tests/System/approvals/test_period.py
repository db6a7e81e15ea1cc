# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A gateway gives the signatures of a period in pages, from its own audit log and from those of its peers."""

import json
import time

import pytest
from approvers import Inbox, start_two
from calls import payment
from instances import Instance, find_executables

MINUTE, PAY = 60_000, {"action": "pay", "to": "0x" + "11" * 20, "asset": "coin", "amount": "1"}


def logs_of(instance, since=0, until=None):
    until = until or int(time.time() * 1000) + MINUTE
    status, answer = Inbox(instance).call("/audit/period", {"since_ms": since, "until_ms": until})
    assert status == 200, answer
    return answer["logs"]


def pages_of(instance, log):
    for cursor in log["cursors"]:
        while cursor:
            status, page = Inbox(instance).call("/audit/signatures", {"cursor": cursor})
            assert status == 200, page
            yield page
            cursor = page.get("next")


def signatures_of(instance, log):
    return [signature for page in pages_of(instance, log) for signature in page["signatures"]]


def line(minute, kind="signature", actions=(PAY,), padding=0):
    return json.dumps({
        "run": "ab" * 16, "number": minute, "time_ms": minute * MINUTE, "kind": kind, "text": "x" * padding,
        "transaction_id": f"{minute:064x}", "intent": {"actions": actions}, "hash": "cd" * 32, "signature": "ef" * 64,
    }, separators=(",", ":")) + "\n"


@pytest.fixture
def gateway_with(folder, stack):
    """gateway_with(lines…) starts an instance. Each list is a file that a rotation has left, the oldest first."""
    def start(*files):
        for place, lines in enumerate(files):
            (folder / f"audit.jsonl.{9 - place}").write_text("".join(lines))
        instance = Instance("one", folder, find_executables(), {"AUDIT_FILE": str(folder / "audit.jsonl")})
        return stack.enter_context(instance.running())

    return start


def test_each_instance_gives_the_signatures_of_both_and_names_one_that_is_down(trial, stack):
    office, other = start_two(trial, stack)
    inbox, wallet = Inbox(other), office.members.caller(other)
    for request in payment(10**18), payment(10**18, nonce=1):
        inbox.approve(office.ask(request, wallet), office.dora, office.erik)
    shared = [each.call("/sign", **payment(10**18)) for each in (wallet, office.wallet)][0]["transaction_id"]
    single = office.wallet.call("/sign", **payment(10**18, nonce=1))["transaction_id"]

    own, peers = logs_of(other)
    here, there = signatures_of(other, own), signatures_of(other, peers)
    assert [[each["entry"]["transaction_id"] for each in log] for log in (here, there)] == [[shared], [single, shared]]
    assert here[0]["id"] == there[1]["id"] != there[0]["id"] and there[0]["entry"]["approved_by"] == ["dora", "erik"]
    assert signatures_of(office.instance, peers) == there and len(logs_of(office.instance)) == 1

    office.instance.stop("gateway")
    assert logs_of(other)[1] == {"peer": peers["peer"], "cursors": []}
    assert inbox.call("/audit/signatures", {"cursor": peers["cursors"][0]})[1]["reason"] == "audit_unavailable"


def test_pages_have_each_signature_of_the_period_once_with_all_its_actions_across_files(gateway_with):
    def signed(minute):
        parts = [line(minute, "actions", [PAY | {"amount": str(place)}], 9000) for place in range(minute % 5)]
        return [line(minute, "refusal"), *parts, line(minute)]

    instance = gateway_with(*([text for minute in minutes for text in signed(minute)]
                              for minutes in (range(1, 10), range(10, 200), range(200, 230), range(230, 240))))
    log, = logs_of(instance, 20 * MINUTE, 220 * MINUTE)
    pages = [*pages_of(instance, log)]
    assert log["begins_ms"] == MINUTE and len(pages) > len(log["cursors"])
    assert not any(page["gaps"] for page in pages)
    assert [(each["entry"]["number"], [int(action["amount"]) for action in each["earlier_actions"]])
            for page in pages for each in page["signatures"]] == [
        (minute, [*range(minute % 5)]) for minute in reversed(range(20, 220))]


@pytest.mark.parametrize("flaw", [["damaged\n"], ["x" * (3 << 20) + "\n"], [line(3, "actions", padding=50_000)] * 30],
                         ids=["a damaged line", "a line longer than a page", "more actions than a page holds"])
def test_what_cannot_be_given_is_marked_and_hides_no_other_signature(gateway_with, flaw):
    instance = gateway_with([line(1), line(2), *flaw, line(3), line(4)])
    pages = [*pages_of(instance, logs_of(instance)[0])]
    assert any(page["gaps"] for page in pages)
    assert [each["entry"]["number"] for page in pages for each in page["signatures"]] == [4, 3, 2, 1]


def test_a_bad_period_or_cursor_is_refused(gateway_with, subtests):
    instance = gateway_with([line(1)])
    gateway, file, *_ = logs_of(instance)[0]["cursors"][0].split(":")
    bodies = [("/audit/period", {"since_ms": 2, "until_ms": 2}), ("/audit/period", {"since_ms": -1, "until_ms": 2})]
    bodies += [("/audit/signatures", {"cursor": cursor}) for cursor in (
        "text", f"{gateway}:1-1:0:9:0:9", f"{gateway}:{file}:9:0:0:9", f"{gateway}:{file}:-9:0:0:9",
        f"{gateway}:{file}:0:9:9:0", f"{gateway}:{file}:0:{2**63 - 1}:0:9")]
    for path, body in bodies:
        with subtests.test(body=body):
            assert Inbox(instance).call(path, body)[1]["reason"] == "out_of_range"
