# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Members approve, add and remove the machines that may have their key."""

import json
import shutil

from instances import ENVIRONMENT, find_executables, wait_until
from json_servers import HostileGateway
from people import FILE, Person, has_key, restart
from terminal import run_at_terminal

PRICE = "Anyone with root access to an approved machine can take the key on their own."
ADDRESS = "wallet", "address", "--type", "hot", "--data", 1, "--chain", "tron", "--quorum", FILE
OTHER_RELEASE = {"measurements": [{f"pcr{n}": "11" * 48 for n in range(3)}], "application_hash": "22" * 32}
UNLISTED = "isn't running on any of the machines listed in your quorum file"


def removal(person, instance, code):
    return json.loads(person.run(instance, "ceremony", "machines", FILE, "--json", code=code).stdout)["removal"]


def test_a_key_is_created_only_on_the_named_machine_and_after_its_price(servers):
    company = servers()
    alice, bob, empty = company.alice, company.bob, company.start("i1")
    start = "ceremony", "start", "second", "--need", 2, "alice.pub", "bob.pub"
    for options in [], ["--trial"], ["--root", empty.machine_file]:
        said = alice.run(empty, *start, *options, code=1).stderr
        assert PRICE in said and "--machine" in said
    assert 'a different machine, not on "i0"' in alice.run(
        empty, *start, "--machine", company.first.machine_file, code=1).stderr
    assert "not a machine certificate" in alice.run(empty, *start, "--machine", "bob.pub", code=1).stderr
    started = alice.run(empty, *start, "--machine", empty.machine_file)
    assert PRICE in started.stderr and "Not compared: the build" in started.stderr
    machine_words = started.stderr.partition('"i1" has the words: ')[2].splitlines()[0]
    alice.send("second.quorum", bob)
    for person in alice, bob:
        page = person.run(empty, "approve", "second.quorum", "--words",
                          started.stdout.partition("Words")[2].splitlines()[0]).stdout
        assert f'"i1", NEW TO YOU: {machine_words}' in page and PRICE in page and "TRIAL" not in page
    said = alice.run(empty, "unlock", "second.quorum").stderr
    assert "server, members unlock" in said and PRICE not in said
    assert "The key is loaded" in bob.run(empty, "unlock", "second.quorum").stdout


def test_a_bad_change_of_machines_leaves_the_file_as_it_is(servers):
    company = servers()
    alice, before = company.alice, company.alice.file.read_bytes()
    shutil.rmtree(company.folder / "i2.server")
    for options, said in [(["--remove", "i7"], 'no machine named "i7"'),
                          (["--remove", "i0", "i1", "i2"], "can't remove every machine"),
                          (["--add", company.first.machine_file], "already lists"),
                          (["--add", company.first.identity_file], "is a machine's secret identity"),
                          (["--add", company.start("i2").machine_file], 'would have the name "i2"')]:
        assert said in alice.run(None, "ceremony", "machines", FILE, *options, code=1).stderr
    assert alice.file.read_bytes() == before


def test_a_machine_gets_the_key_once_it_is_added_and_running_enclaves_keep_proving_their_answers(servers):
    company = servers()
    alice, bob, carol, first, new = *company.people, company.first, company.start("new")
    company.load_rules(alice, bob)
    for command in ["unlock", FILE], ["unlock", FILE, "--from", first.url], ["status", "--quorum", FILE]:
        assert UNLISTED in alice.run(new, *command, code=1).stderr
    ran = company.agree("machines", "--add", new.machine_file)
    assert 'the machine "new" is added' in ran.stdout and "a different build" not in ran.stdout and PRICE in ran.stdout
    assert '"i0": has the key, stores manifest 3' in ran.stderr
    assert "verified locally" in alice.run(
        None, "forward", "--from", first.url, "--to", new.url, "--manifest", FILE).stdout
    address = *ADDRESS, "--caller", alice.home / "payouts.pem"
    assert alice.run(first, *address).stdout == alice.run(new, *address).stdout
    assert UNLISTED in carol.run(new, *address, code=1).stderr
    assert "The key is loaded" in alice.run(first, "unlock", FILE, "--from", new.url).stdout
    page = alice.run(new, "status", "--quorum", FILE).stdout
    assert '"new", verified' in page and PRICE not in page


def test_the_warning_about_root_returns_if_a_members_record_is_damaged_or_lost_and_doctor_always_has_it(servers):
    company = servers()
    alice, first = company.alice, company.first

    def warns(*command):
        ran = alice.run(first, *command, FILE, code=None)
        return PRICE in ran.stdout + ran.stderr

    assert not any([warns("status", "--quorum"), warns("unlock"), warns("ceremony", "machines")])
    assert warns("doctor", "--quorum")
    (record,) = alice.home.rglob("levels-*.json")
    record.write_text("{")
    assert warns("status", "--quorum")
    record.unlink()
    assert all([warns("status", "--quorum"), warns("unlock"), warns("ceremony", "machines")])


def test_after_a_dead_tpm_shares_bring_the_key_to_a_new_machine_about_which_an_absent_member_is_asked(servers):
    company = servers()
    alice, bob, carol = company.people
    company.load_rules(alice, bob)
    company.first.stop()
    shutil.rmtree(company.folder / "i0.server")
    new = company.start("i0")
    company.agree("machines", "--remove", "i0", "i1", "i2", "--add", new.machine_file)
    bob.send(FILE, carol)
    assert 'You haven\'t approved the machine "i0"' in carol.run(new, "unlock", FILE, code=1).stderr
    assert "words don't match" in carol.run(new, "unlock", FILE, "--words", "wrong", code=1).stderr
    seal = "share", "seal", "--manifest", FILE, "--key", carol.key, "--alias", "carol"
    assert "You haven't approved" in carol.run(new, *seal, code=1).stderr
    assert "1 of 2" in bob.run(new, "unlock", FILE).stdout
    for answer in "no", "yes":
        answers = [("to confirm: ", answer)]
        _, shown = run_at_terminal([find_executables() / "renclave", "unlock", FILE, "--url", new.url],
                                   ENVIRONMENT | {"HOME": str(carol.home)}, carol.home, answers)
        assert '"i0", NEW TO YOU' in shown and has_key(new) == (answer == "yes")
    restart(new)
    company.unlock(new, bob, carol)
    assert company.pays(new, alice, carol)
    alice.run(None, "audit", "verify", company.folder / "i0.jsonl", "--quorum", FILE)
    assert removal(alice, new, 0)["complete"]


def test_a_removal_is_complete_when_every_remaining_machine_has_signed_for_it(servers):
    company = servers(3)
    company.form_fleet()
    alice, bob, carol, first, absent, removed = *company.people, *company.instances
    absent.stop()
    said = company.agree("machines", "--remove", "i2").stderr
    assert "NOT COMPLETE" in said and "doesn't revoke anything" in said
    assert removal(alice, first, 1) == {
        "removed": ["i2"], "complete": False, "outstanding_machines": ["i1"], "outstanding_members": ["carol"]}
    absent.reboot()
    assert removal(alice, first, 0)["complete"]
    assert UNLISTED in alice.run(removed, *ADDRESS, "--caller", "payouts.pem", code=1).stderr

    removed.stop()
    removed.forget()
    del removed.settings["PEERS"], removed.settings["EXPECTED_QUORUM_KEY"]
    removed.reboot()
    assert 'have removed this machine, "i2"' in alice.run(removed, "unlock", FILE, code=1).stderr
    assert "you accepted nonce 3" in bob.run(removed, "unlock", carol.file, code=1).stderr
    assert "must be greater than 3" in carol.run(removed, "unlock", FILE, "--from", first.url, code=1).stderr
    assert not has_key(removed)


def test_a_status_that_the_gateway_changes_or_repeats_is_no_signature(servers, stack):
    company = servers()
    gateway, seen = stack.enter_context(HostileGateway(company.first).running()), []

    def signers(change):
        gateway.changes["/machines/manifest"] = lambda answer: seen.append(answer) or change(answer)
        listed = json.loads(company.alice.run(gateway, "ceremony", "machines", FILE, "--json", code=1).stdout)
        return [machine["name"] for machine in listed["machines"] if machine["signed"]]

    assert signers(lambda answer: {"machines": answer["machines"] * 3}) == ["i0"]
    assert signers(lambda _: seen[0]) == []
    assert signers(lambda answer: {
        "machines": [each | {"text": each["text"] + " "} for each in answer["machines"]]}) == []


def test_a_member_with_the_new_file_gives_no_share_under_the_list_from_before_a_removal(servers):
    company = servers()
    alice, _, carol, waiting = *company.people, company.start("i1")
    alice.run(waiting, "unlock", FILE)
    company.agree("machines", "--remove", "i2")
    alice.send(FILE, carol)
    assert "predates the last change to the quorum" in carol.run(waiting, "unlock", FILE, code=1).stderr
    restart(waiting)
    company.unlock(waiting, alice, carol)


def test_members_change_after_the_machines_and_get_their_shares_although_a_crash_lost_the_response(servers):
    company = servers()
    alice, bob, _, first = *company.people, company.first
    company.agree("machines", "--remove", "i1", "i2")
    words = company.propose("members", "--remove", "carol")
    company.approve(words, alice)
    alice.send(FILE, bob)
    backup = shutil.copytree(bob.home, company.folder / "backup")
    assert "The key has been split" in company.approve(words, bob).stdout
    lost = json.loads(bob.file.read_text())["splits"]
    shutil.rmtree(bob.home)
    backup.rename(bob.home)
    first.reboot()
    assert "Unlock an enclave with this file" in company.approve(words, bob).stderr
    company.unlock(first, alice, bob)
    assert "The key has been split" in company.approve(words, bob).stdout
    assert json.loads(bob.file.read_text())["splits"] == lost
    bob.send(FILE, alice)
    restart(first)
    company.unlock(first, alice, bob)


def test_a_new_release_gets_no_share_before_its_approval_and_unlocks_itself_after_it(servers):
    company = servers(auto_unlock=True)
    alice, first, newer = company.alice, company.first, company.start("i1")
    newer.use_another_build()
    restart(newer)
    assert "haven't approved the build" in alice.run(newer, "unlock", FILE, code=1).stderr
    words = company.propose("update", at=newer)
    (alice.home / "other.json").write_text(json.dumps(OTHER_RELEASE))
    assert "don't match your installed tool's" in alice.run(
        first, "approve", FILE, "--words", words, "--policy", "other.json", code=1).stderr
    assert "a different build" in company.approve(words, alice, company.bob).stdout
    first.use_another_build()
    restart(first)
    wait_until("it has the key", lambda: has_key(first), 0.02)


def test_an_installed_tool_takes_the_measurements_from_its_package(servers, monkeypatch):
    company = servers()
    alice, empty, prefix = company.alice, company.start("i1"), company.folder / "usr"
    for name in "bin", "share/renclave":
        (prefix / name).mkdir(parents=True)
    shutil.copy(find_executables() / "renclave", prefix / "bin")
    (prefix / "bin/renclave-host").touch()
    (prefix / "share/renclave/renclave-server.policy.json").write_text(json.dumps(OTHER_RELEASE))
    monkeypatch.setenv("RENCLAVE_BIN_DIR", str(prefix / "bin"))
    assert "a different build than your tool expects" in alice.run(
        empty, "ceremony", "start", "second", "--need", 2, "--machine", empty.machine_file, "alice.pub", "bob.pub",
        code=1).stderr
    company.agree("machines", "--remove", "i2")
    alice.run(None, "ceremony", "update", FILE)
    assert json.loads(alice.file.read_text())["manifests"][-1]["manifest"]["enclave"]["pcr0"] == "11" * 48


def test_status_and_unlock_say_what_is_wrong_with_the_stored_state(servers):
    company = servers()
    alice, first = company.alice, company.first
    first.stop()
    first.state_file.write_bytes(first.state_file.read_bytes()[:100])
    first.reboot()
    problem = json.loads(alice.run(first, "status", "--json").stdout)["enclave"]["machine"]["problem"]
    assert problem in alice.run(first, "status", "--quorum", FILE).stdout
    assert problem in alice.run(first, "unlock", FILE).stderr


def test_no_one_approves_a_key_whose_first_machine_was_swapped_before_any_approval(servers):
    company = servers()
    alice, own, file = company.alice, company.start("i1"), "second.quorum"
    alice.run(own, "ceremony", "start", "second", "--need", 2, "--machine", own.machine_file, "alice.pub", "bob.pub")
    swap = alice.run(None, "ceremony", "machines", file, "--remove", "i1", "--add", company.first.machine_file,
                     "--json")
    alice.send(file, company.bob)
    said = company.bob.run(None, "approve", file, "--words", json.loads(swap.stdout)["words"], code=1).stderr
    assert '"i1", which the members never approved' in said
    assert '"i1", which the members never approved' in company.bob.run(
        None, "manifest", "approve", file, "--key", company.bob.key, "--alias", "bob", "--yes", "--manifest-hash",
        json.loads(swap.stdout)["manifest_hash"], code=1).stderr


def test_a_first_machine_that_too_few_of_todays_members_approved_is_shown_with_its_words(servers):
    company = servers()
    alice, bob, second = company.alice, company.bob, company.start("i1")
    company.unlock(second, alice, bob)
    company.agree("machines", "--remove", "i0", at=second)
    dave, erin = Person("dave", company.folder), Person("erin", company.folder)
    proposal = json.loads(alice.run(second, "ceremony", "members", FILE, "--remove", "bob", "carol", "--add",
                                    dave.home / "dave.pub", erin.home / "erin.pub", "--json").stdout)
    words = proposal["words"]
    assert "Created on" not in company.approve(words, alice, at=second).stdout
    alice.send(FILE, dave)
    warning = '"i0", APPROVED BY TOO FEW OF THESE MEMBERS'
    assert warning in dave.run(None, "manifest", "approve", FILE, "--key", dave.key, "--alias", "dave", "--yes",
                               "--manifest-hash", proposal["manifest_hash"]).stderr
    assert warning in dave.run(second, "approve", FILE, "--words", words).stdout


def test_a_machine_that_waits_for_the_key_holds_up_a_freeze_and_is_named_after_its_removal(servers):
    company = servers()
    alice, waiting, freeze = company.alice, company.start("i1"), ("freeze", "--quorum", FILE, "--yes")
    assert 'NOT FROZEN: the machine "i1"' in alice.run(waiting, *freeze, code=1).stdout
    company.bob.run(waiting, "unlock", FILE)
    ran = alice.run(waiting, *freeze, code=1)
    assert 'NOT FROZEN: the machine "i1"' in ran.stdout and "has no stored state yet" in ran.stderr
    assert '"i1" is still running' in company.agree("machines", "--remove", "i1", at=waiting).stderr


def test_a_share_under_the_old_list_holds_up_a_removal_and_a_removed_machine_passes_no_key_on(servers):
    company = servers()
    alice, second = company.alice, company.start("i1")
    alice.run(second, "unlock", FILE)
    company.agree("machines", "--remove", "i0")
    assert '"i1"' in json.dumps(removal(alice, second, code=1))
    restart(second)
    assert '"i1"' not in json.dumps(removal(alice, second, code=1))
    assert "have removed this machine" in alice.run(second, "unlock", FILE, "--from", company.first.url, code=1).stderr
