# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A member who has left is gone, and no one trusts a manifest that the members have not approved."""

import json
import random
import re
import shutil

import pytest
from calls import information
from instances import another_build, ask, wait_until
from people import FILE, CompanyWithHomes, Person, has_key, restart
from run_length import run_length


def test_a_member_who_has_read_the_new_file_gives_no_old_share_without_rollback(company):
    alice, bob, carol, first = *company.people, company.first
    shutil.copy(alice.file, alice.home / "old.quorum")
    company.replace(carol, "dave", alice, bob)
    restart(first)
    assert "The audit log shows" in carol.run(first, "unlock", FILE, code=1).stderr
    carol.run(first, "unlock", FILE, "--no-restore-rules")
    for file in FILE, "old.quorum":
        assert "--rollback" in alice.run(first, "unlock", file, code=1).stderr
    assert not has_key(first)
    assert "Removed members will count as members again" in alice.run(first, "unlock", FILE, "--rollback").stderr
    assert has_key(first)


def test_every_command_that_reads_a_finished_change_remembers_it(company):
    alice, bob, carol, first = *company.people, company.first
    old = carol.file
    company.replace(carol, "dave", alice, bob)
    restart(first)
    for command in (["drill", FILE, "--report-only"], ["status", "--quorum", FILE], ["manifest", "hash", FILE],
                    ["rules", "show", "--quorum", FILE], ["drill", old, "--report-only", "--add", FILE],
                    ["wallet", "address", "--type", "a", "--data", 1, "--chain", "tron", "--quorum", FILE]):
        shutil.rmtree(alice.home / ".local/state")
        shutil.copy(old, alice.home / "old.quorum")
        alice.run(first, *["old.quorum" if each == old else each for each in command], code=None)
        shutil.copy(old, alice.home / "old.quorum")
        assert "--rollback" in alice.run(first, "unlock", "old.quorum", code=1).stderr, command


def test_an_enclave_that_has_split_the_key_counts_only_the_new_members(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    assert company.pays(first, alice, carol)
    company.approve_rules(alice, carol)
    dave = company.replace(carol, "dave", alice, bob)
    assert not company.pays(first, alice, carol)
    assert company.pays(first, alice, dave)
    assert "unknown_member" in carol.run(first, "rules", "load", "rules.json", "--quorum", FILE, code=1).stderr
    second = company.start("second")
    carol.run(second, "unlock", FILE, "--from", first.url, code=1)
    alice.run(None, "forward", "--from", first.url, "--to", second.url)
    assert information(second)["namespace"]["nonce"] == 2


def test_unlock_and_status_fail_for_an_enclave_with_other_members_than_the_file(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    second = company.start("second")
    alice.run(second, "unlock", FILE, "--from", first.url)
    dave = company.replace(carol, "dave", alice, bob)
    assert company.pays(second, alice, carol), "without PEERS, no one has told it"
    for command in ["status", "--quorum", FILE], ["unlock", FILE]:
        assert "predates the last change" in alice.run(second, *command, code=1).stderr
    assert not company.pays(second, alice, carol)
    restart(first)
    company.unlock(first, alice, dave)
    assert "OTHER MEMBERS" in alice.run(None, "status", first.url, second.url, "--quorum", FILE, code=1).stdout
    alice.run(first, "status", "--quorum", FILE)
    for command in ["status", "--quorum", FILE], ["unlock", FILE]:
        assert "don't match your quorum file" in carol.run(first, *command, code=1).stderr


@pytest.mark.parametrize("order", [(0, 1, 2), (2, 1, 0)])
def test_a_fleet_drops_the_member_at_once_and_restarts_with_the_new_members(homes, stack, order):
    company = CompanyWithHomes(homes, stack, size=3)
    alice, bob, carol = company.people
    company.load_rules(alice, bob)
    company.form_fleet()
    dave = company.replace(carol, "dave", alice, bob)
    assert [information(each).get("member_changes") for each in company.instances] == [1, 1, 1]
    for instance in (company.instances[place] for place in order):
        assert not company.pays(instance, alice, carol)
        restart(instance)
        wait_until("it has joined", lambda instance=instance: has_key(instance), 0.02)
        alice.run(instance, "status", "--quorum", FILE)
        assert company.pays(instance, alice, dave) and not company.pays(instance, alice, carol)


def test_an_instance_that_missed_the_change_takes_it_from_its_peers(homes, stack):
    company = CompanyWithHomes(homes, stack, size=2)
    company.form_fleet()
    second = company.instances[1]
    second.stop("gateway")
    company.replace(company.carol, "dave", company.alice, company.bob)
    second.start("gateway")
    wait_until("it knows", lambda: information(second).get("member_changes") == 1, 0.05)
    present = json.loads(ask(second.port, "GET", "/enclave/members")[2])
    assert "carol" not in json.dumps(present["manifest_envelope"])


@pytest.mark.random
def test_no_sequence_of_restarts_joins_and_unlocks_gives_a_removed_member_power(homes, stack):
    company, source = CompanyWithHomes(homes, stack, size=2), random.Random(30)
    alice, bob, carol = company.people
    company.load_rules(alice, bob)
    company.form_fleet()
    old = homes / "old.quorum"
    shutil.copy(alice.file, old)
    dave = company.replace(carol, "dave", alice, bob)
    for person in alice, dave:
        person.run(None, "drill", FILE, code=None)
    new, loaded = homes / "new.quorum", 0
    shutil.copy(bob.file, new)
    for step in range(run_length(short=30, long=60, variable="RENCLAVE_STEPS")):
        instance, other = source.sample(company.instances, 2)
        person, file = source.choice([alice, bob, carol, dave]), source.choice([old, new, new])
        shutil.copy(file, person.home / "any.quorum")
        match source.choice(["restart", "restart all", "unlock", "unlock", "two unlock", "from", "forward"]):
            case "restart":
                restart(instance)
            case "restart all":
                restart(instance, other)
            case "unlock":
                person.run(instance, "unlock", "any.quorum", code=None)
            case "two unlock":
                for each in source.choice([[carol, alice], [carol, bob], [dave, bob], [alice, bob]]):
                    shutil.copy(old if each is carol else file, each.home / "any.quorum")
                    each.run(instance, "unlock", "any.quorum", code=None)
            case "from":
                person.run(instance, "unlock", "any.quorum", "--from", other.url, code=None)
            case "forward":
                person.run(None, "forward", "--from", other.url, "--to", instance.url, code=None)
        for each in filter(has_key, company.instances):
            loaded += 1
            assert not company.pays(each, alice, carol), f"step {step}"
    assert loaded > 10, "too few steps had an enclave with the key"


def test_only_approve_sees_a_proposal(company):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    present = alice.run(None, "manifest", "hash", FILE).stdout
    mallory, eve = Person("mallory", company.folder), Person("eve", company.folder)
    for stranger in mallory, eve:
        stranger.send(f"{stranger.name}.pub", carol)
    proposal = carol.run(first, "ceremony", "members", FILE, "--add", "mallory.pub", "eve.pub", "--remove", "alice",
                         "bob", "--json")
    company.approve(json.loads(proposal.stdout)["words"], carol, mallory, eve)
    eve.send(FILE, alice)
    assert alice.run(None, "manifest", "hash", FILE).stdout == present
    alice.run(first, "wallet", "address", "--type", "hot", "--data", 1, "--chain", "tron", "--quorum", FILE,
              "--caller", "payouts.pem")
    assert "alice, bob" in alice.run(first, "rules", "show", "--quorum", FILE).stdout
    bob.send("rules.json", mallory)
    ran = mallory.run(None, "rules", "approve", "rules.json", "--quorum", FILE, "--yes", code=1)
    assert "No member key was found" in ran.stderr


def test_a_proposed_build_is_not_believed_until_the_members_approve_its_words(company):
    alice, bob, _ = company.people
    newer = company.start("newer", another_build(company.folder))
    shutil.copy(alice.file, alice.home / "before.quorum")
    words = re.search(r"(?m)^Words +(.*)", alice.run(newer, "ceremony", "update", FILE).stdout)[1]
    shutil.copy(alice.file, alice.home / "proposed.quorum")
    assert json.loads(alice.run(newer, "ceremony", "update", "before.quorum", "--json").stdout)["words"] == words
    company.approve(words, alice, bob, at=newer)
    bob.run(newer, "unlock", FILE, "--from", company.first.url)
    address = "wallet", "address", "--type", "hot", "--data", 1, "--chain", "tron", "--quorum", FILE
    assert "different manifest" in bob.run(company.first, *address, code=1).stderr
    log = newer.settings["AUDIT_FILE"]
    alice.run(newer, "audit", "verify", log, "--quorum", bob.file)
    alone = shutil.copy(log, alice.home)  # without the approvals that are kept beside it
    ran = alice.run(newer, "audit", "verify", alone, "--quorum", "proposed.quorum", code=1)
    assert "is not from an enclave of this quorum" in ran.stderr


@pytest.mark.parametrize("last", ["alice", "bob", "carol"])
def test_unlock_loads_the_rules_whichever_member_completes_the_key(company, last):
    """Alice has seen only her own approval, and Carol nothing."""
    alice, bob, _ = company.people
    company.load_rules(alice, bob)
    restart(company.first)
    ran = company.unlock(company.first, alice if last == "bob" else bob, getattr(company, last))
    assert "Version 1 of the rules is active" in ran.stderr
    assert company.pays(company.first, alice, bob)


def test_an_instance_with_the_key_logs_a_peer_that_it_cannot_follow(homes, stack):
    company = CompanyWithHomes(homes, stack, size=2)
    company.form_fleet()
    second = company.instances[1]
    second.stop("gateway")
    (homes / "tokens").write_text(f"other operator {'00' * 32}\n")
    second.settings["API_TOKENS_FILE"] = str(homes / "tokens")
    second.start("gateway")
    log = homes / "i0.log"
    wait_until("it is logged", lambda: re.search("cannot sync.*token_required", log.read_text()), 0.05)


@pytest.mark.parametrize("missed", ["giver", "taker"])
def test_unlock_from_another_enclave_tells_both_of_the_change(company, missed):
    alice, bob, carol, first = *company.people, company.first
    company.load_rules(alice, bob)
    second = company.start("second")
    alice.run(second, "unlock", FILE, "--from", first.url)
    company.replace(carol, "dave", alice, bob)
    if missed == "giver":
        ran = alice.run(company.start("third"), "unlock", FILE, "--from", second.url)
    else:
        ran = alice.run(second, "unlock", FILE, "--from", first.url, code=1)
    assert not company.pays(second, alice, carol)
    assert "predates the last change" in ran.stderr


def test_before_the_restart_the_old_file_fails_the_new_one_proves_answers_and_a_second_change_must_wait(company):
    alice, bob, carol, first = *company.people, company.first
    dave = company.replace(carol, "dave", alice, bob)
    for command in ["status", "--quorum", FILE], ["unlock", FILE]:
        assert "don't match your quorum file" in carol.run(first, *command, code=1).stderr
    wallet = "--type", "hot", "--data", 1
    alice.run(first, "wallet", "address", *wallet, "--chain", "tron", "--quorum", FILE)
    alice.run(first, "seed", "derive", *wallet, "--manifest", FILE, "--yes", "--member-key", alice.key, dave.key)
    assert "Restart it" in alice.run(first, "ceremony", "members", FILE, "--remove", "bob", code=1).stderr
