# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The programs answer as the released ones did. Tests/Fixtures/README.md describes the recorded answers."""

import json

import pytest
from instances import ROOT, ask
from rules_trial import Members
from wallet_trial import Trial

FOLDER = ROOT / "Tests/Fixtures/released"
PHRASE = "abandon " * 11 + "about"
# These fields differ from one run to the next, so only their presence is recorded.
RANDOM = {"request_id", "proof", "receipt", "wallet", "sealed_phrase", "valid_until_ms", "quorum_key_fingerprint"}


def recorded(name):
    return [json.loads(line) for line in (FOLDER / f"{name}.jsonl").read_text().splitlines()]


def steady(answer):
    if not isinstance(answer, dict):
        return answer
    return {name: "…" if name in RANDOM else steady(value) for name, value in answer.items() if name != "words"}


def post(instance, path, body, members=None):
    body = body.replace("PHRASE", PHRASE)
    headers = {"Authorization": members.header(path, body)} if members else {}
    status, _, answer = ask(instance.port, "POST", path, body.encode(), headers)
    return {"status": status} | steady(json.loads(answer))


@pytest.fixture
def development(folder):
    """An instance that accepts plain phrases, and its members."""
    trial = Trial(folder / "t")
    with trial.unlocked("first", AUDIT_FILE=str(trial.folder / "first.jsonl")) as instance:
        yield instance, Members(trial, instance)


def reading(instance, members, rule):
    """The refusal of a rule. The approval is false, so rules that can be read get bad_approval."""
    body = {"document": json.dumps(members.document(rule) | {"version": 1}),
            "approvals": [{"member_alias": "alice", "signature": "11" * 64}]}
    answer = post(instance, "/rules", json.dumps(body))
    return "loads" if answer["reason"] == "bad_approval" else answer["error"]


def decisions(instance, members, rules, requests):
    """For each request, the status, the refusal, and the rule and text of its entry in the audit log."""
    members.load(instance, *rules)
    answers = [post(instance, request["path"], request["body"], members) for request in requests]
    entries = map(json.loads, (members.trial.folder / "first.jsonl").read_text().splitlines()[-len(requests):])
    return [[answer["status"], answer.get("error"), entry["kind"], entry.get("rule"), entry["text"]]
            for answer, entry in zip(answers, entries, strict=True)]


def test_requests_get_the_released_answers(development):
    instance, _ = development
    rows = recorded("answers")
    assert [row | {"answer": post(instance, row["path"], row["body"])} for row in rows] == rows


def test_rules_load_or_are_refused_as_released(development):
    rows = recorded("rules")
    assert [row | {"outcome": reading(*development, row["rule"])} for row in rows] == rows


def test_rules_decide_as_released(development):
    requests = recorded("operations")
    for row in recorded("decisions"):
        outcomes = decisions(*development, row["rules"], [requests[place] for place in row["operations"]])
        assert [*zip(row["operations"], outcomes)] == [*zip(row["operations"], row["outcomes"])], row["rules"]
