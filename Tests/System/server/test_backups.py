# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One folder from each of two members is all that a company needs to get its wallets back, and to pay again."""

import pathlib
import shutil

import pytest
from backed_up import DATA, agree, back_up, join_caller, start_paying
from base_chain import NORTHWIND, USDC, base_node
from evm import DOLLAR
from imported_keys import ETHEREUM, SECRET
from invited import Invited
from invited_team import Team
from payer import call_data
from people import FILE

SAMPLES = pathlib.Path(__file__).parents[2] / "Vectors/files/24"


@pytest.fixture
def paying(team):
    return start_paying(team)


def test_with_nothing_but_two_backups_members_recover_the_wallet_and_a_new_server_pays(paying, stack, monkeypatch):
    safe, survivors = paying.folder / "safe", ("alice", "carol")
    for name in survivors:
        assert "1 wallet and the approved rules" in paying.run(name, "drill")
        back_up(paying, name, safe / name)
    paying.instance.kill("enclave", "gateway")
    for path in paying.folder.iterdir():
        if path != safe and path.suffix != ".log":
            shutil.rmtree(path) if path.is_dir() else path.unlink()

    offline = Invited(paying.folder / "offline")
    assert SECRET.hex() in offline.run("recover", "--backup", *safe.iterdir()).stdout
    assert offline.run("recover", "--backup", safe / "alice", safe / "alice", code=1).stdout == ""

    team = Team(paying.folder / "new", stack)
    for name in survivors:
        shutil.copytree(safe / name, team.people[name].home / DATA)
        team.run(name, "profile", "remove", "treasury")
        team.people[name].take(team.invitation(name), "treasury", "--quorum", team.file(name))
    team.approve(team.propose("alice", "machines", "--remove", "vault", "--add", team.instance.machine_file), "carol")
    for name in survivors:
        unlocked = team.run(name, "unlock", "--machines-gone", "--restore-rules")
    assert "Version 1 of the rules is active" in unlocked
    caller = join_caller(team, "carol", "second")
    agree(team, "carol", "alice", "add", "caller", "second", "--words", caller, "--propose")
    node = stack.enter_context(base_node(monkeypatch))
    send = "send", 25, "USDC", "--to", "Northwind", "--id", "A", "--wallet", "hot", "--node", node.url, "--yes"
    # The audit log is lost too, so today's limit counts as spent, and the members approve the payment.
    team.run("payouts", "payments", "confirm", "--wallet", "hot", "--node", node.url, "--yes")
    assert "approval" in team.run("payouts", *send, "--timeout", 0, code=1)
    [request] = team.call("alice", "/inbox")[1]["requests"]
    for name in survivors:
        team.run(name, "inbox", "approve", request["request"], "--yes")
    team.run("payouts", *send)
    with node.lock:
        assert int.from_bytes(node.chain.call(USDC, call_data("balanceOf(address)", NORTHWIND)).output) == 25 * DOLLAR


def test_status_insists_on_a_backup_only_after_a_change_that_a_restore_must_not_lose(paying, folder):
    assert "haven't checked a backup" in paying.run("bob", "status")
    assert "not a copy" in paying.run("bob", "check-backup", DATA, code=1)
    first = back_up(paying, "bob", folder / "first")
    agree(paying, "alice", "carol", "renew", "--days", 100, "--propose")
    assert "check-backup" not in paying.run("bob", "status")
    agree(paying, "alice", "carol", "add", "recipient", "Other", ETHEREUM.address, "--propose")
    assert "Note: Your last backup doesn't have version 3" in paying.run("bob", "status")
    assert "When convenient" in paying.run("bob", "check-backup", first)

    wider = back_up(paying, "bob", folder / "wider")
    agree(paying, "alice", "carol", "remove", "recipient", "Other", "--propose")
    assert "Warning: Your last backup doesn't have version 4 of the rules, which takes" in paying.run("bob", "status")
    paying.run("bob", "check-backup", wider, code=1)
    back_up(paying, "bob", folder / "narrower")
    paying.run("alice", "freeze", "--yes")
    assert "Warning: Your last backup doesn't have the freeze" in paying.run("bob", "status", code=None)
    for name in "alice", "carol":
        paying.run(name, "unfreeze", "--yes")

    agree(paying, "alice", "carol", "add", "wallet", "--name", "fees", "--type", "fees", "--data", 1, "--propose")
    assert 'doesn\'t have the wallet "fees"' in paying.run("bob", "status")
    assert '"fees"' in paying.run("bob", "check-backup", first, code=1)
    back_up(paying, "bob", folder / "second")
    assert "check-backup" not in paying.run("bob", "status")

    paying.approve(paying.replace_carol(), "bob", "dave")
    assert "doesn't have your current key share" in paying.run("bob", "status", code=None)
    paying.run("dave", "status", code=None)
    shown = paying.run("eve", "recover", "--backup", first, back_up(paying, "dave", folder / "third"))
    assert SECRET.hex() in shown and 'Wallet "fees"' in shown, "Bob's old backup has only his key to add"


def test_a_proposal_or_a_damaged_file_in_one_backup_costs_no_wallet(paying, folder):
    alice, carol = (shutil.copytree(paying.people[name].home / DATA, folder / f"{name}.copy")
                    for name in ("alice", "carol"))
    (carol / "treasury" / FILE).write_text("{")
    assert SECRET.hex() in paying.run("eve", "recover", "hot", "--backup", carol, alice)
    assert SECRET.hex() in paying.run("eve", "recover", "--backup", carol, alice, code=1)
    assert FILE in paying.run("carol", "check-backup", carol, code=1)
    keys = [*folder.glob("*.copy/*/*.secret")]
    assert SECRET.hex() in paying.run("eve", "recover", alice / "treasury" / FILE, "hot", "--key", *keys,
                                      "--rules", *alice.glob("*/rules-*/1.proposal"))


def test_damaged_earlier_rules_are_reported_and_hide_no_removed_wallet(paying, folder):
    agree(paying, "alice", "bob", "add", "wallet", "--name", "fees", "--type", "fees", "--data", 1, "--propose")
    agree(paying, "alice", "bob", "remove", "wallet", "fees", "--propose")
    copies = [shutil.copytree(paying.people[name].home / DATA, folder / f"{name}.copy") for name in ("alice", "bob")]
    [path] = copies[1].glob("*/rules-*/1.json")
    path.write_text("{")
    shown = paying.run("eve", "recover", "--backup", *copies, code=1)
    assert SECRET.hex() in shown and 'also named "fees"' in shown and f'"{path}" is damaged' in shown
    paying.run("eve", "recover", "fees", "--backup", *copies)


@pytest.mark.parametrize("name", ["freezes.json", "1.json"])
def test_the_next_step_after_damage_to_a_record_is_its_repair(paying, name):
    [record] = paying.people["bob"].home.glob(".local/state/renclave/rules-*")
    (record / name).write_text("{")
    if name == "1.json":
        # The record of rules decides the next step only if the enclave has none.
        paying.instance.stop()
        paying.instance.forget()
        paying.instance.reboot()
    shown = paying.people["bob"].run("status", code=1).stdout
    assert "Repair your records" in shown and name in shown


def test_a_check_fails_for_any_damaged_record_and_warns_if_it_cannot_see_the_active_rules(paying, folder):
    paying.run("bob", "freeze", "--yes")
    copy = back_up(paying, "bob", folder / "copy")
    for pattern in "freezes.json", "grant-*", "1", "1.json":
        [path] = copy.glob(f"*/rules-*/{pattern}")
        content = path.read_bytes()
        path.write_text("{}")
        assert "is damaged" in paying.run("bob", "check-backup", copy, code=1)
        path.write_bytes(content)
    paying.people["bob"].profile.write_text("{")
    assert "Couldn't synchronize" in paying.run("bob", "status", "--words", "--quorum", paying.file("bob"))
    paying.instance.kill("enclave")
    unaware = shutil.copytree(paying.people["carol"].home / DATA, folder / "unaware")
    assert "Can't verify the active rules" in paying.run("carol", "check-backup", unaware)
    (unaware / "treasury/carol.secret").write_text("damaged")
    assert SECRET.hex() in paying.run("eve", "recover", "--backup", unaware, copy, paying.people["alice"].home / DATA)


def test_a_folder_that_is_restored_to_another_home_keeps_its_profile_and_its_freeze(team, folder):
    laptop = Invited(folder / "laptop")
    for name, command in ("bob", "freeze"), ("alice", "unfreeze"), ("bob", "unfreeze"):
        team.run(name, command, "--yes")
    shutil.copytree(team.people["bob"].home / ".local/state", laptop.home / ".local/state")
    team.run("bob", "freeze", "--yes", "--quorum", team.file("bob"), "--url", "http://127.0.0.1:1", code=1)
    shutil.move(team.people["bob"].home / DATA, laptop.home / DATA)
    assert "Delivered the freeze" in laptop.run("status", code=None).stderr


def test_members_who_pass_files_have_the_same_backup(servers):
    company = servers()
    company.write_rules(company.alice, wallets=[{"name": "hot", "seed_type": "hot", "seed_data": "1"}])
    company.alice.run(None, "rules", "approve", "rules.json", "--quorum", FILE, "--yes")
    keys = company.alice.key, company.bob.key
    phrase = company.carol.run(None, "recover", FILE, "--type", "hot", "--data", 1, "--key", *keys).stdout
    assert company.carol.run(None, "recover", "hot", "--backup", *(key.parent for key in keys)).stdout == phrase


def test_the_files_of_format_24_open(folder):
    """Dave has replaced Carol, and the members have abandoned a rival change of machines."""
    bob = Invited(folder / "bob")
    shutil.copytree(SAMPLES / "bob", bob.home / DATA / "treasury")
    shutil.copytree(SAMPLES / "state", bob.home / ".local/state/renclave")
    own = bob.home / DATA / "treasury" / FILE
    drilled = bob.run("drill", own, "--days", 3660).stderr
    assert "1 wallet" in drilled and "hasn't been checked for its rules and freezes" in drilled
    assert "Other branch" in bob.run("ceremony", "choose", own, code=1).stdout
    assert SECRET.hex() in bob.run("recover", "--backup", SAMPLES / "bob", SAMPLES / "dave").stdout


def test_the_files_of_format_32_open(folder):
    samples, alice = SAMPLES.with_name("32"), Invited(folder / "alice")
    shutil.copytree(samples / "alice", alice.home / DATA / "treasury")
    shutil.copytree(samples / "state", alice.home / ".local/state/renclave")
    assert "backup" not in alice.run("drill", alice.home / DATA / "treasury" / FILE, "--days", 3660).stderr
    Invited(folder / "eve").run("audit", "verify", samples / "archive/audit.jsonl", "--quorum", samples / "old.quorum")
