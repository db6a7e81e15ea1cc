# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What `rules check` and `rules approve` say about approvers."""

import json
import re

import pytest
from approvers import KeyHolder, PasskeyHolder
from calls import LARGE

DORA, ERIK, FAY = KeyHolder("dora").entry, KeyHolder("erik").entry, PasskeyHolder("fay").entry
RULE = LARGE | {"approvers": ["alice", "dora", "fay"], "passkeys": 1}


def run(authors, command, rule, approvers, code=0):
    authors.write("draft.json", authors.members.document(rule, approvers=approvers) | {"version": 2})
    return authors.run("", f"renclave rules {command} draft.json", code).stderr


@pytest.fixture(scope="module")
def authors(share, ceremony):
    """They have approved version 1."""
    shared = share(ceremony)
    shared.members.approve(RULE, approvers=[DORA, ERIK, FAY])
    return shared


def test_approvers_who_do_not_fit_the_members_are_refused(authors, subtests):
    twin = {"name": "dora", "public_key": json.loads(authors.run(
        "", "renclave key show --json $(find keys -name bob.pub | head -1)").stdout)["public_key"]}
    for rule, approvers, words in [
            (RULE, [DORA], 'lists the approver "fay"'), (RULE, [twin, FAY], "the same key as the member bob"),
            (RULE, [DORA, FAY | {"member": "00" * 32}], "no member with that name"),
            (LARGE, [FAY | {"name": "bob", "member": "00" * 32}], "has the same name as a member"),
            (LARGE | {"approvals": 4}, [DORA], "there are only 3 members")]:
        for command in "check", "approve --as alice --yes":
            with subtests.test(words):
                assert words in run(authors, command, rule, approvers, 1)


def test_approved_rules_still_load_when_their_approvers_no_longer_fit(authors):
    """Without a quorum file, nothing is compared: these rules are as if Zoe had been a member."""
    authors.write("old.json", authors.members.document(
        LARGE | {"approvers": ["alice", "zoe"]}, approvers=[FAY | {"name": "zoe", "member": "00" * 32}]))
    authors.run(authors.instance.url, """export XDG_STATE_HOME=$PWD/other XDG_DATA_HOME=$PWD/other-keys
        for name in alice bob; do
            key=$(find keys -name $name.secret)
            env -u RENCLAVE_QUORUM renclave rules approve old.json --as $name --key $key --yes
        done
        renclave rules load old.json""")


def test_the_hint_has_the_text_that_gives_a_member_a_passkey(authors):
    rule, entry = LARGE | {"passkeys": 1}, FAY | {"name": "bob"}
    added = re.search(r'"member":"\w+"', run(authors, "check", rule, [entry], 1))[0]
    assert not run(authors, "check", rule, [entry | json.loads(f"{{{added}}}")])


@pytest.mark.parametrize(("change", "warnings"), [
    ({}, []), ({"approvals": 4, "approvers": ["alice", "bob", "dora", "fay"]}, []),
    ({"approvers": ["alice", "fay"]}, ['No rule lists "dora"']),
    ({"approvals": 3, "passkeys": 0}, ['No rule accepts the passkey of "fay"', "never get more than 2"])])
def test_approvers_who_count_less_than_it_seems_get_a_warning(authors, change, warnings):
    lines = run(authors, "check", RULE | change, [DORA, FAY]).splitlines()
    assert len(lines) == len(warnings) and all(words in line for words, line in zip(warnings, lines))


@pytest.mark.parametrize(("change", "approvers", "words", "permits_more"), [
    ({}, [DORA, ERIK, FAY, KeyHolder("gus").entry], '"gus" is new', True),
    ({}, [KeyHolder("dora").entry, ERIK, FAY], "DIFFERENT KEY", True),
    ({}, [DORA, ERIK, PasskeyHolder("fay").entry], "DIFFERENT PASSKEY", True),
    ({}, [DORA, ERIK, FAY | {"passkey": FAY["passkey"] | {"origin": "https://b.example"}}], "DIFFERENT ORIGIN", True),
    ({}, [DORA, FAY], '"erik" is removed', False),
    ({"approvers": ["alice", "dora", "erik", "fay"]}, None, '"large" changes', True),
    ({"approvers": None}, None, '"large" changes', True), ({"passkeys": 2}, None, '"large" changes', True),
    ({"approvers": ["alice", "dora"], "passkeys": 0}, None, '"large" changes', False)])
def test_members_see_whether_a_change_of_approvers_permits_more(authors, change, approvers, words, permits_more):
    rule = {name: value for name, value in (RULE | change).items() if value is not None}
    said = run(authors, "approve --as alice", rule, approvers or [DORA, ERIK, FAY], 2)  # it stops at its question
    line, = (line for line in said.splitlines() if words in line)
    assert line.startswith("PERMITS MORE") == ("permit MORE" in said) == permits_more
