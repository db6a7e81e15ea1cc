# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A gateway of this build and one of the previous release share their data, and open each other's files."""

import json
import os
import pathlib

import pytest
from approvers import Inbox, Office
from calls import information
from instances import find_executables, wait_until
from members import Members

GATEWAYS = {"old": pathlib.Path(os.environ["RENCLAVE_RELEASED_BIN_DIR"], "renclave-host"),
            "new": find_executables() / "renclave-host"}


def get(instance, path):
    return Inbox(instance).call(path)[1]


def post(instance, path, **body):
    status, answer = Inbox(instance).call(path, body)
    assert status == 200, answer


@pytest.mark.parametrize("builds", [("old", "new"), ("new", "old")], ids="-".join)
def test_old_and_new_gateways_share_their_data(trial, stack, builds):
    first, late = fleet = [trial.new_instance(name, AUDIT_FILE=str(trial.folder / f"{name}.jsonl")) for name in builds]
    for each in fleet:
        each.commands["gateway"] = [GATEWAYS[each.name]]
        each.settings["PEERS"] = f"{first.url},{late.url}"
    trial.unlock(stack.enter_context(first.running()))
    office = Office(Members(trial, first), first)
    office.load()
    office.load()
    request = office.ask(office.payment())
    document = json.dumps(json.loads(get(first, "/rules")["document"]) | {"version": 3})
    post(first, "/proposals", document=document, proposed_by="carol", changes=[], approvals_needed=2)
    post(first, "/uploads", kind="wallet", name="hot", content="first")
    post(first, "/passkeys", name="fay", passkey={"origin": "o", "id": "i", "public_key": "04" * 65})

    def has_all(instance, upload):
        return (request in Inbox(instance).all() and len(get(instance, "/proposals")["proposals"]) == 1
                and [each["content"] for each in get(instance, "/uploads")["uploads"]] == [upload])

    late.settings["EXPECTED_QUORUM_KEY"] = office.members.quorum_key
    stack.enter_context(late.running())
    wait_until("it has the rules", lambda: information(late).get("rules", {}).get("version"))
    wait_until("it lists everything", lambda: has_all(late, "first") and get(late, "/passkeys")["passkeys"])
    post(late, "/uploads", kind="wallet", name="hot", content="second")
    wait_until("the upload is replaced", lambda: has_all(first, "second"))
    wait_until("it has both versions", lambda: get(late, "/audit/rules")["count"] == 2)
