# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""After a restart, unlock loads the rules that its members stand behind, or says why it cannot."""

import shutil

import pytest
from calls import information
from json_servers import HostileGateway
from people import FILE, restart

NO_LOG = {"/audit/files?since_ms=0": (503, "busy")}


def test_rules_that_were_in_force_are_never_called_a_draft(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    company.load_rules(alice, carol)
    bob.run(first, "rules", "show", "--quorum", FILE)
    company.replace(carol, "dave", alice, bob)
    restart(first)
    said = company.unlock(first, alice, bob).stderr
    assert "weren't loaded" in said and "forget" not in said
    assert "forget" not in bob.run(None, "rules", "approve", "rules.json", "--quorum", FILE, "--yes", code=1).stderr
    carol.send("rules.json", bob)
    assert "not a draft" in bob.run(None, "rules", "forget", "rules.json", "--yes").stderr
    # Alice has seen only her own approval.
    assert "may have finished" in alice.run(None, "rules", "forget", 2, "--quorum", FILE, "--yes").stderr


def test_rules_that_earlier_members_approved_are_no_draft(company):
    alice, bob, carol = company.people
    company.approve_rules(carol, alice)
    company.replace(carol, "dave", alice, bob)
    assert "not a draft" in alice.run(None, "rules", "forget", 1, "--quorum", FILE, "--yes").stderr


@pytest.mark.parametrize("is_replaced", [False, True])
def test_rules_that_every_member_forgot_do_not_come_back_from_the_gateway(company, is_replaced):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    company.approve_rules(alice, bob)
    restart(first)
    bob.run(first, "unlock", FILE)
    for person in alice, bob:
        person.run(None, "rules", "forget", "rules.json", "--yes")
        (person.home / "rules.json.approvals").unlink()
    if is_replaced:
        with (alice.home / "rules.json").open("a") as draft:
            draft.write(" ")
        alice.run(None, "rules", "approve", "rules.json", "--quorum", FILE, "--yes")
    restart(first)
    company.unlock(first, alice, carol if is_replaced else bob)
    assert information(first)["rules"].get("version") == (None if is_replaced else 1)


def test_the_last_member_is_told_if_the_rules_of_another_lack_approvals(company):
    alice, bob, carol = company.people
    company.load_rules(alice, bob)
    without_log = company.start("second")
    assert "The rules weren't loaded. Version 1" in company.unlock(without_log, alice, carol).stderr
    assert "Version 1 of the rules is active" in bob.run(without_log, "unlock", FILE).stderr


def test_members_who_have_missed_a_change_get_it_from_the_audit_log(company, stack, subtests):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(bob, carol)
    backup = shutil.copytree(bob.home, company.folder / "backup")
    company.load_rules(alice, bob)
    shutil.rmtree(bob.home)
    backup.rename(bob.home)
    restart(first)

    with subtests.test("a failed lookup isn't an empty log"), HostileGateway(first).running() as hostile:
        hostile.refusals = NO_LOG
        assert "Couldn't read the audit log" in carol.run(hostile, "unlock", FILE, code=1).stderr

    with subtests.test("shares that were sealed without the log don't let the old file load"):
        with HostileGateway(first).running() as hostile:
            hostile.refusals = NO_LOG | {"/rules": (503, "busy")}
            for person in carol, bob:
                person.run(hostile, "unlock", FILE, "--restore-rules")
        assert "with version 2" in carol.run(first, "rules", "load", "rules.json", "--quorum", FILE, code=1).stderr
        restart(first)

    assert "Version 2 of the rules is active" in company.unlock(first, carol, bob).stderr


def test_rules_reach_an_enclave_whose_log_cannot_be_read_only_with_an_option(company, stack):
    alice, bob, _ = company.people
    hostile = stack.enter_context(HostileGateway(company.first).running())
    hostile.refusals = NO_LOG
    company.approve_rules(alice, bob)
    for verb in "propose", "load":
        command = "rules", verb, "rules.json", "--quorum", FILE
        assert "add --allow-unread-log" in bob.run(hostile, *command, code=1).stderr
    bob.run(hostile, *command, "--allow-unread-log")
    assert information(company.first)["rules"]["version"] == 1


def test_unlock_says_so_if_no_member_knows_any_rules(company):
    assert "won't sign anything until it has rules" in company.unlock(company.first, company.carol).stderr


def test_the_line_of_a_member_who_does_not_reach_the_gateway_brings_their_rules(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    company.load_rules(carol, bob)
    restart(first)
    alice.run(first, "unlock", FILE)
    alice.send(FILE, bob)
    line = bob.run(None, "unlock", FILE).stdout.strip()
    assert "Version 2 of the rules is active" in alice.run(first, "unlock", FILE, "--add", line).stderr
