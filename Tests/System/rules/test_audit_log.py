# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The audit log has one writer, an entry for each refusal, and readers that go on."""

import subprocess

import pytest
from calls import LARGE, SMALL, entries, payment
from instances import Instance, find_executables, wait_until
from people import restart


def test_a_second_gateway_gets_no_entries_and_no_signatures(trial, instance, members):
    members.load(instance, SMALL)
    second = Instance("second", trial.folder, find_executables(), {
        "ENCLAVE_SOCKET": instance.settings["ENCLAVE_SOCKET"], "AUDIT_FILE": str(trial.folder / "second.jsonl")})
    del second.commands["enclave"]
    with second.running():
        for _ in range(5):
            members.caller(second).refuses("audit_unavailable", "/sign", **payment())
            members.caller(instance).call("/sign", **payment())
    assert "another gateway is writing" in (trial.folder / "second.log").read_text()
    assert not entries(second)
    trial.run(instance.url, "renclave audit verify first.jsonl --head")


def test_a_file_that_would_get_a_gap_is_not_continued(trial, instance, members):
    members.load(instance, SMALL)
    first = instance.settings["AUDIT_FILE"]
    instance.settings["AUDIT_FILE"] = str(trial.folder / "other.jsonl")
    instance.restart("gateway")
    members.caller(instance).call("/sign", **payment())
    instance.settings["AUDIT_FILE"] = first
    instance.restart("gateway")
    members.caller(instance).refuses("audit_unavailable", "/sign", **payment())
    wait_until("the log says why", lambda: "is missing entries" in (trial.folder / "first.log").read_text())
    trial.run("", "renclave audit verify first.jsonl other.jsonl")


@pytest.mark.parametrize(("change", "words"), [
    ("sed '3s/time_ms.:1/time_ms\":2/'", "Line 3 of copy has been modified"),
    ("sed 3d", "Line 3 of copy does not follow"), ("sed 3p", "Line 4 of copy duplicates")])
def test_show_marks_a_flaw_and_goes_on(trial, instance, members, change, words):
    members.load(instance, SMALL)
    members.caller(instance).call("/sign", **payment())
    shown = trial.run("", f"{change} first.jsonl >copy; renclave audit show copy", 1).stdout
    assert "signed the transaction" in shown.split(f"FLAW: {words}")[1].split("FLAW")[-1]
    assert shown.count("FLAW") == 1


def test_every_refusal_of_a_known_caller_has_its_receipt_on_the_disk(trial, instance, members):
    recipient = trial.public_key("alice")
    members.load(instance, LARGE, {"name": "out", "callers": ["payouts"], "seed_types": ["hot"], "allows": ["export"],
                                   "recipients": [recipient], "approvals": 2})
    caller = members.caller(instance)
    for route, fields in ("/sign", payment()), ("/generate-seed", {"recipient": recipient}):
        end = caller.refuses("approval_required", route, **fields)["valid_until_ms"]
        for reason, name, time in (("bad_approval", "bob", end), ("bad_approval", "bob", 1),
                                   ("unknown_member", "stranger", end)):
            approvals = [{"member_alias": name, "signature": "11" * 64}]
            receipt = caller.refuses(reason, route, **fields, approvals=approvals, valid_until_ms=time)["receipt"]
            entry = entries(instance)[receipt["number"]]
            assert (entry["hash"], entry["text"]) == (receipt["hash"], f"was refused: {reason}")
    assert caller.refuses("wrong_type", "/sign", **payment(), path=1)["receipt"]


def test_follow_goes_on_with_the_new_file_of_a_rotation(trial, instance, members):
    members.load(instance, SMALL)
    shown = trial.folder / "shown"
    with shown.open("w") as output, subprocess.Popen(
            [find_executables() / "renclave", "audit", "follow", "first.jsonl"], stdout=output, stderr=output,
            cwd=trial.folder, env=trial.environment(instance.url)) as follower:
        try:
            for nonce in range(3):
                identifier = members.caller(instance).call("/sign", **payment(nonce=nonce))["transaction_id"]
                wait_until("it shows the payment", lambda identifier=identifier: identifier in shown.read_text(), 0.05)
                (trial.folder / "first.jsonl").rename(trial.folder / f"old{nonce}.jsonl")
                instance.restart("gateway")
        finally:
            follower.terminate()
    assert "FLAW" not in shown.read_text()


@pytest.mark.parametrize(("change", "flaws"), [("sed 1,2d", 1), ("sed '1s/time_ms.:1/time_ms\":2/'", 2)])
def test_a_run_without_its_start_is_one_flaw_and_the_next_run_is_shown(trial, instance, members, change, flaws):
    members.load(instance, SMALL)
    for _ in range(3):
        members.caller(instance).call("/sign", **payment())
    restart(instance)
    trial.unlock(instance)
    identifier = members.caller(instance).call("/sign", **payment(nonce=9))["transaction_id"]
    trial.run("", f"{change} first.jsonl >copy")
    shown = trial.folder / "shown"
    with shown.open("w") as output, subprocess.Popen(
            [find_executables() / "renclave", "audit", "follow", "copy"], stdout=output, stderr=output,
            cwd=trial.folder, env=trial.environment(instance.url)) as follower:
        try:
            wait_until("it shows the last payment", lambda: identifier in shown.read_text(), 0.05)
        finally:
            follower.terminate()
    assert shown.read_text().count("earlier log files first") == 1
    for text in shown.read_text(), trial.run("", "renclave audit show copy", 1).stdout:
        assert (text.count("FLAW"), text.count("whose first entry is missing"), text.count("moved")) == (flaws, 1, 0)
