# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A freeze ends only with rules that are loaded on purpose."""

import json
import pathlib
import shutil

import pytest
from company import Company
from instances import ROOT, ask
from people import FILE


def restart(world):
    world.first.end()
    world.mend()


def signs(world):
    return "reason" not in world.pay(world.first, 1)


def test_a_members_older_freeze_does_not_replace_the_kept_one(single):
    single.freeze(single.first, single.bob)
    single.change_rules(single.first, single.alice, single.bob)
    single.freeze(single.first, single.carol)
    for _ in range(2):
        restart(single)
        assert "frozen version 2" in single.unlock(single.first, single.alice, single.bob)
        assert single.pay(single.first, 1)["reason"] == "frozen"
    kept = pathlib.Path(f"{single.first.log}.freeze").read_text().splitlines()[0]
    assert json.loads(json.loads(kept)["text"])["rules_version"] == 2


def test_a_freeze_voids_the_draft_that_its_member_has_approved(fleet):
    fleet.draft_rules(fleet.first, fleet.alice, fleet.bob)
    assert "version 3 or higher" in fleet.freeze(fleet.first, fleet.alice)
    for machine in fleet.machines:
        assert "which is frozen" in fleet.bob.run(machine, "rules", "load", "rules.json", code=1).stderr


@pytest.mark.parametrize("drafts", [1, 2])
def test_unlock_does_not_lift_a_freeze_with_a_draft_of_other_members(single, drafts):
    for _ in range(drafts):
        single.draft_rules(single.first, single.alice, single.bob)
    assert "anyone with that file can end the freeze" in single.freeze(single.first, single.carol)
    restart(single)
    assert "renclave rules load" in single.unlock(single.first, single.alice, single.bob, single.bob)
    assert not signs(single)


@pytest.mark.parametrize("reaches_gateway", [True, False])
def test_a_freeze_holds_if_only_the_member_with_the_first_share_knows_it(single, reaches_gateway):
    single.draft_rules(single.first, single.alice, single.bob)
    single.freeze(single.first, single.carol)
    single.lose_freeze_file(single.first)
    if reaches_gateway:
        single.unlock(single.first, single.carol)
        single.first.end("gateway")
        single.mend()
        shown = single.unlock(single.first, single.bob)
    else:
        single.unlock(single.first, single.bob)
        single.bob.send(FILE, single.carol)
        line = single.carol.run(None, "unlock", FILE).stdout.strip()
        shown = single.tool(single.bob, single.first, "unlock", FILE, "--add", line)
    assert "frozen version 1" in shown and not signs(single)


def test_rules_that_ended_a_freeze_return_also_with_members_who_did_not_load_them(single):
    single.freeze(single.first, single.carol)
    single.draft_rules(single.first, single.alice, single.bob)
    single.load_without_grant(single.first, single.bob)
    single.freeze_knowers = set()
    restart(single)
    assert "Version 2 of the rules is in force" in single.unlock(single.first, single.bob, single.carol)
    assert signs(single)


def test_the_freeze_of_another_quorum_key_does_not_hide_a_lower_one(single, trial):
    single.change_rules(single.first, single.alice, single.bob)
    single.freeze(single.first, single.carol)
    restart(single)
    trial.unlock(single.first)
    trial.run(single.first.url, "XDG_STATE_HOME=$PWD/carol renclave freeze --as carol --yes")
    restart(single)
    trial.unlock(single.first)
    assert single.first.status["frozen"]


@pytest.mark.parametrize("place", [0, 1])
def test_a_gateway_whose_enclave_is_down_keeps_a_freeze_for_it(fleet, place):
    first, second, third = fleet.machines
    second.end("enclave")
    fleet.freeze(fleet.machines[place], fleet.carol)
    for machine in first, second, third:
        machine.end()
    second.revive()
    shown = fleet.unlock(second, fleet.alice, fleet.bob)
    assert "frozen version 1" in shown and "grant" not in shown


@pytest.mark.parametrize(("version", "logs", "kept"), [
    ("5", "audit.jsonl", [(1, True)]), ("9/freeze", "audit.jsonl.0 audit.jsonl", [(1, True), (2, False)])])
def test_the_files_of_each_version_open(folder, version, logs, kept):
    old = Company(shutil.copytree(ROOT / "Tests/Vectors/files" / version, folder / "old"))
    old.run("", f"renclave audit verify {logs}")
    with old.new_instance("old", AUDIT_FILE=str(old.folder / "audit.jsonl")).running() as instance:
        freezes = json.loads(ask(instance.port, "GET", "/budgets/offers")[2])["freezes"]
    statuses = [json.loads(each["text"]) for each in freezes]
    assert [(status["rules_version"], status["frozen"]) for status in statuses] == kept
