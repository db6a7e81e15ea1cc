# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Backups are taken first. Then much changes, and everything is destroyed. No restore goes back in silence."""

import json
import math
import shutil
import time

import pytest
from backed_up import DATA, agree, back_up, join_caller, start_paying
from base_chain import NORTHWIND, base_node, dollars_of
from imported_keys import ETHEREUM
from instances import wait_until
from invited_team import Team

SURVIVORS = "alice", "bob"


def pay(team, node, name, dollars, code=0):
    return team.run("payouts", "send", dollars, "USDC", "--to", "Northwind", "--id", name, "--wallet", "hot", "--node",
                    node.url, "--yes", *(["--timeout", 0] if code else []), code=code)


def ready(team, name="alice"):
    """What the screen says, after comparing it with the JSON."""
    shown = team.run(name, "status", code=None)
    obstacle = json.loads(team.people[name].run("status", "--json", code=None).stdout)["obstacle"]
    assert [line.split()[1] for line in shown.splitlines() if line.startswith("Ready")] == ["no" if obstacle else "yes"]
    return obstacle, shown


def join_again(team):
    """The caller moves to a clean machine."""
    shutil.rmtree(team.people["payouts"].home)
    team.people["payouts"].home.mkdir()
    return join_caller(team, "alice")


def approve_proposal(team, name, *options):
    [waiting] = [each for each in team.call(name, "/proposals")[1]["proposals"] if each["state"] == "waiting"]
    return team.run(name, "inbox", "approve", waiting["proposal"], "--yes", *options)


@pytest.fixture
def node(stack, monkeypatch):
    node = stack.enter_context(base_node(monkeypatch))
    node.kept_states = math.inf
    return node


@pytest.fixture
def safe(team, node, stack):
    """What survives: two early backups, the log's directory, and the folders of the thief and the new caller."""
    safe = team.folder / "safe"
    start_paying(team, "--ceiling", 100000)
    for name in SURVIVORS:
        team.run(name, "status")
        back_up(team, name, safe / name)
    shutil.copytree(team.people["payouts"].home / DATA, safe / "thief")

    (safe / "since").write_text(time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()))
    team.instance.use_another_build()
    team.instance.reboot(is_planned=True)
    team.approve(team.propose("alice", "update"), "bob")
    team.instance.reboot(is_planned=True)
    for name in SURVIVORS:
        assert "brings back" not in team.run(name, "unlock")
    team.add_machine(stack)
    team.run("bob", "freeze", "--yes", code=1)  # the spare machine is silent
    words = join_again(team)
    team.run("alice", "rules", "add", "caller", "payouts", "--replace", "--words", words, "--propose", "--approve",
             "--lift-freeze")
    approve_proposal(team, "bob", "--lift-freeze")
    team.renew_revoked("payouts")
    join_caller(team, "alice")
    team.run("payouts", "payments", "confirm", "--wallet", "hot", "--node", node.url, "--yes")
    pay(team, node, "before", 100)

    shutil.copytree(team.people["payouts"].home / DATA, safe / "caller")
    team.instance.kill("enclave", "gateway")
    (safe / "log").mkdir()
    for file in team.folder.glob("audit.jsonl*"):
        shutil.move(file, safe / "log")
    return safe


def new_server(safe, stack, has_log=False):
    """The members restore their folders, and replace the machines."""
    folder = safe.parent / "new"
    if has_log:
        shutil.copytree(safe / "log", folder)
    team = Team(folder, stack)
    if has_log:
        team.renew_revoked("payouts")
        team.instance.use_another_build()
        team.instance.reboot(is_planned=True)
    for name in SURVIVORS:
        restore_folder(team, name, safe / name)
    assert "renclave ceremony machines --add" in team.run("alice", "status", code=None)
    lost = ["--remove", "vault", *(["--remove", "spare"] if has_log else [])]
    team.approve(team.propose("alice", "machines", *lost, "--add", team.instance.machine_file), "bob")
    return team


def restore_folder(team, name, backup):
    shutil.rmtree(team.people[name].home)
    shutil.copytree(backup, team.people[name].home / DATA)
    team.run(name, "profile", "remove", "treasury")
    quorum = team.file("alice" if name == "payouts" else name)
    team.people[name].take(team.invitation(name), "treasury", "--quorum", quorum)


def only_the_new_caller_pays(team, safe, node, *logs):
    restore_folder(team, "payouts", safe / "thief")
    pay(team, node, "stolen", 19000, code=1)
    restore_folder(team, "payouts", safe / "caller")
    # The key was used before it was imported, so a new journal needs a confirmation.
    team.run("payouts", "payments", "recover", "--wallet", "hot", "--node", node.url, *logs, code=1)
    team.run("payouts", "payments", "confirm", "--wallet", "hot", "--node", node.url, "--yes")
    pay(team, node, "before", 100)
    pay(team, node, "after", 25)
    assert dollars_of(node, NORTHWIND) == 125
    obstacle, shown = ready(team)
    assert obstacle is None and "19,875 USDC left" in shown


def test_with_the_logs_directory_old_backups_restore_the_latest_rules(safe, node, stack):
    team = new_server(safe, stack, has_log=True)
    refused = team.run("alice", "unlock", code=1)
    assert "version 2, loaded" in refused and "last entry" in refused and "--restore-rules" in refused
    for name in SURVIVORS:
        shown = team.run(name, "unlock", "--restore-rules", "--machines-gone", "--spent-from-gateway")
    assert "Version 2 of the rules is active" in shown and "MISSING" not in shown
    only_the_new_caller_pays(team, safe, node)
    assert "given up" not in team.run("alice", "audit", "verify")
    with node.lock:
        node.pass_blocks(100)
    team.run("alice", "audit", "reconcile", "--node", f"base={node.url}", "--since", (safe / "since").read_text())

    team.instance.forget()
    team.instance.reboot()
    assert "1 of 2" in team.run("alice", "unlock"), "her records have been compared, and the log shows no more"


def test_with_a_copy_of_the_log_nothing_is_signed_until_members_approve_new_rules(safe, node, stack):
    team, log = new_server(safe, stack), safe / "log/audit.jsonl"
    for name in SURVIVORS:
        shown = team.run(name, "unlock", "--restore-rules", "--machines-gone", "--spent", log)
        assert 'shows later machines: "vault", "spare"' in shown and "open freeze" not in shown
    obstacle, shown = ready(team)
    assert obstacle == "no_rules" and "renclave rules get --force" in shown
    team.run("alice", "rules", "get", "--force")
    team.run("alice", "rules", "propose", "--approve")
    approve_proposal(team, "bob")
    for name in SURVIVORS:
        team.run(name, "budget", "grant", "--yes", "--machines-gone", "--spent", log)
    only_the_new_caller_pays(team, safe, node, "--archive", safe / "log")
    assert "on a branch that was given up" in team.run("alice", "audit", "verify", log)
    assert "brings back" not in team.run("bob", "unlock")


def test_a_log_without_its_companions_still_keeps_the_old_rules_out(safe, stack):
    team, log = new_server(safe, stack), safe / "audit.jsonl"
    shutil.copy(safe / "log/audit.jsonl", f"{log}.1")  # it has just been rotated
    log.touch()
    for name in SURVIVORS:
        shown = team.run(name, "unlock", "--restore-rules", "--spent", log)
        assert "other rules, with version 2" in shown and "that your quorum file lacks" in shown
        assert "an open freeze by bob" in shown
    [old] = (safe / "alice").glob("*/rules-*/1.json")
    assert team.call("alice", "/rules", json.loads(old.read_text()))[1]["reason"] == "older_rules"
    assert "Nothing is signed" in team.run("alice", "unlock", "--restore-rules")


def test_without_the_log_members_are_asked_and_status_says_why_nothing_is_paid(safe, node, stack):
    team = new_server(safe, stack)
    refused = team.run("alice", "unlock", "--machines-gone", code=1)
    assert "version 1" in refused and "payouts" in refused and "NONE" in refused
    for name in SURVIVORS:
        team.run(name, "unlock", "--no-restore-rules")
    assert ready(team)[0] == "no_rules"
    team.run("alice", "rules", "add", "caller", "payouts", "--replace", "--words", join_again(team), "--propose",
             "--approve")
    approve_proposal(team, "bob")
    assert ready(team)[0] == "no_grant"
    assert "don't show what the last grant spent" in team.run(
        "bob", "budget", "grant", "--yes", "--machines-gone", "--spent-from-gateway", code=1)
    for name in SURVIVORS:
        team.run(name, "budget", "grant", "--yes", "--machines-gone")
    obstacle, shown = ready(team)
    assert obstacle == "budgets_spent" and "even approved payments wait" in shown
    assert "renclave rules budget AMOUNT USDC --name" in shown


def test_an_archive_takes_along_the_rules_and_changes_that_an_old_backup_lacks(safe, node, team):
    quorum, log, bare = safe / "alice/treasury/treasury.quorum", safe / "log/audit.jsonl", safe / "archive/audit.jsonl"
    team.run("eve", "audit", "archive", log, "--to", bare.parent, "--quorum", quorum)
    shutil.copy(log, bare)
    alone = shutil.copy(log, safe)
    assert "not from an enclave" in team.run("eve", "audit", "verify", alone, "--quorum", quorum, code=1)
    assert "given up" not in team.run("eve", "audit", "verify", bare, "--quorum", quorum)
    books = team.run("eve", "audit", "reconcile", bare, "--quorum", quorum, "--node", f"base={node.url}", "--evidence",
                     safe / "evidence", code=None)
    assert len([*safe.glob("evidence/rules/*.json")]) == 2, books
    team.run("eve", "audit", "verify", *sorted(safe.glob("evidence/logs/*")), "--quorum", quorum)


def test_a_key_under_an_existing_name_is_compared(team):
    start_paying(team)
    add = "rules", "add", "caller", "payouts", "--propose"
    assert "already contain" in team.run("alice", *add, "--words", join_caller(team, "alice"))
    assert "no new key" in team.run("alice", *add, "--replace", code=1)
    team.run("alice", *add, "--words", "any eight words that are not the caller's", code=1)
    words = join_again(team)
    for options in [], ["--words", words]:
        assert "--replace" in team.run("alice", *add, *options, code=1)
    assert "add caller payouts --replace" in team.run("alice", "status")
    assert "replace the key of payouts" in team.run("payouts", "status")
    team.run("alice", *add, "--replace", "--words", "other words", code=1)
    agree(team, "alice", "bob", *add[1:], "--replace", "--words", words)
    wait_until("the token alone is refused", lambda: team.call("payouts", "/uploads")[0] == 401)
    assert "Signatures" in team.run("payouts", "audit", "verify"), "the new key proves the old token"
    team.renew_revoked("payouts")
    assert join_caller(team, "alice") == words, "the new invitation keeps the new key"
    assert "--replace" not in team.run("alice", "status")
    assert ETHEREUM.address in team.run("payouts", "wallet", "address", "hot", "--chain", "base")


def test_members_are_told_when_those_who_left_reach_a_threshold_and_when_a_grant_needs_more(team):
    team.approve(team.replace_carol(), "bob", "dave")
    for name in "alice", "dave":
        assert "rebuild" not in team.run(name, "drill", code=None) + team.run(name, "status", code=None)
    team.join("eve")
    words = team.propose("alice", "members", "--add", "eve", "--words", team.words["eve"])
    assert "need a grant from 3 members" in team.approve(words, "dave", "eve")
    told = '"bob", "carol" are no longer members'
    assert told in team.approve(team.propose("alice", "members", "--remove", "bob"), "dave")
    assert told in team.run("alice", "status", code=None) and told in team.run("alice", "doctor", code=1)
