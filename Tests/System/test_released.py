# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The programs answer as the released ones did. Tests/Fixtures/README.md describes the recorded answers."""

import json
import re

import pytest
from instances import ROOT, ask
from snapshot_files import HINT, IS_REWRITING

pytestmark = pytest.mark.snapshot

FOLDER = ROOT / "Tests/Fixtures/released"
PHRASE = "abandon " * 11 + "about"
# These fields differ from one run to the next, so only their presence is recorded.
RANDOM = {"request_id", "proof", "receipt", "wallet", "sealed_phrase", "valid_until_ms", "quorum_key_fingerprint"}


def recorded(name):
    return [json.loads(line) for line in (FOLDER / f"{name}.jsonl").read_text().splitlines()]


def steady(answer):
    if isinstance(answer, str):  # the list of chains grows
        return re.sub(r"the chains are [^;]*", "the chains are …", answer)
    if not isinstance(answer, dict):
        return answer
    return {name: "…" if name in RANDOM else steady(value) for name, value in answer.items() if name != "words"}


def post(instance, path, body, members=None):
    body = body.replace("PHRASE", PHRASE)
    headers = {"Authorization": members.header(path, body)} if members else {}
    status, _, answer = ask(instance.port, "POST", path, body.encode(), headers)
    return {"status": status} | steady(json.loads(answer))


@pytest.fixture(scope="module")
def without_rules(share, development_ceremony):
    return share(development_ceremony)


@pytest.fixture(scope="module")
def with_rules(share, development_ceremony):
    """Each test replaces its rules."""
    return share(development_ceremony)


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
    log = map(json.loads, (members.company.folder / "first.jsonl").read_text().splitlines())
    entries = [entry for entry in log if "caller" in entry][-len(requests):]
    return [[answer["status"], answer.get("error"), *as_recorded(entry)]
            for answer, entry in zip(answers, entries, strict=True)]


def as_recorded(entry):
    """The kind, the rule and the text of an entry. The recorded logs tell a wait as a refusal."""
    if entry["kind"] == "wait":
        return "refusal", entry["rule"], "was refused: approval_required"
    return entry["kind"], entry.get("rule"), entry["text"]


def each_line(name):
    """A mark that runs a test with each row of a file, named by its line."""
    return pytest.mark.parametrize("row", [pytest.param(row, id=f"line{number}")
                                           for number, row in enumerate(recorded(name), 1)])


def compare(name, row, field, actual, without_wording):
    """`make snapshots` may reword a row's refusals. It can't change anything that `without_wording` keeps."""
    assert without_wording(actual) == without_wording(row[field]), row
    if not IS_REWRITING:
        assert actual == row[field], HINT
    elif actual != row[field]:
        rows = [each | {field: actual} if each == row else each for each in recorded(name)]
        (FOLDER / f"{name}.jsonl").write_text(
            "".join(json.dumps(each, ensure_ascii=False, separators=(",", ":")) + "\n" for each in rows))


@each_line("answers")
def test_requests_get_the_released_answers(without_rules, row):
    compare("answers", row, "answer", post(without_rules.instance, row["path"], row["body"]),
            lambda answer: {name: "…" if name in ("error", "hint") else value for name, value in answer.items()})


@each_line("rules")
def test_rules_load_or_are_refused_as_released(without_rules, row):
    compare("rules", row, "outcome", reading(without_rules.instance, without_rules.members, row["rule"]),
            lambda outcome: (outcome == "loads", re.findall(r'"rules\[[^"]*"', outcome)[:1]))


@each_line("decisions")
def test_rules_decide_as_released(with_rules, row):
    requests = recorded("operations")
    actual = decisions(with_rules.instance, with_rules.members, row["rules"],
                       [requests[place] for place in row["operations"]])
    compare("decisions", row, "outcomes", actual,
            lambda outcomes: [(status, *entry) for status, _refusal, *entry in outcomes])
