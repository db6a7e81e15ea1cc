# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""SQLite's write-ahead log: what a copy of the journal has, and which log a restored file gets."""

import contextlib
import json
import shutil
import sqlite3

import pytest
from instances import ROOT
from payer import FUNDS


def listed(payer, state=None):
    said = payer.office.trial.run("", f"renclave payments --state {state or payer.state} --json").stdout
    return [each["id"] for each in reversed(json.loads(said)["payments"])]


def copy_alone(payer, target):
    target.mkdir()
    shutil.copy(payer.journal, target)
    return target


def log_of(payer):
    return payer.state / "payments.sqlite-wal"


def is_single_file(payer):
    """Bytes 18 and 19 of the header are 2 in WAL mode."""
    names = [each.name for each in payer.state.glob("payments.sqlite*")]
    return names == ["payments.sqlite"] and payer.journal.read_bytes()[18:20] == b"\1\1"


def checkpointed(payer):
    payer.until("the log is empty", lambda: log_of(payer).stat().st_size == 0)


def test_the_file_alone_has_every_payment_once_the_signer_is_idle_or_has_stopped(payer, folder):
    payer.start().pay("first", 1)
    assert log_of(payer).stat().st_size > 0 and listed(payer) == ["first"]
    checkpointed(payer)
    assert listed(payer, copy_alone(payer, folder / "idle")) == ["first"]
    payer.pay("second", 2)
    payer.stop()
    assert is_single_file(payer) and listed(payer) == ["first", "second"]


def test_a_command_leaves_a_single_file(payer):
    payer.start().stop()
    with payer.mining():
        payer.office.trial.run(payer.gateway.url, f"renclave send 0.5 ETH --to Ann --id sent --yes {payer.own_options}")
    assert is_single_file(payer) and listed(payer) == ["sent"]


def test_a_copy_of_the_file_alone_after_a_crash_pays_nothing_twice(payer, folder):
    payer.start().pay("first", 1)
    checkpointed(payer)
    second = payer.pay("second", 2)
    payer.kill()
    assert listed(payer, shutil.copytree(payer.state, folder / "whole")) == ["first", "second"]
    payer.state = copy_alone(payer, folder / "alone")
    assert listed(payer) == ["first"]
    payer.start().resumes().ask("second", 2)
    assert payer.paid() == [1, 2] and payer.reaches("second", "mined")["transaction_id"] == second


@pytest.mark.parametrize("source", ["backup", "stopped signer", "running signer"])
def test_a_file_that_is_restored_beside_a_leftover_log_opens_as_it_was(payer, folder, source):
    payer.start().pay("first", 1)
    checkpointed(payer)
    if source == "backup":
        payer.office.trial.run("", f"renclave payments backup {folder}/copy --state {payer.state}")
    elif source == "stopped signer":
        payer.stop()
        shutil.copy(payer.journal, folder / "copy")
        payer.start()
    else:
        shutil.copy(payer.journal, folder / "copy")
    payer.pay("second", 2)
    checkpointed(payer)
    payer.pay("third", 3)
    payer.kill()
    shutil.copy(folder / "copy", payer.journal)
    leftover = log_of(payer).read_bytes()
    assert leftover and listed(payer) == ["first"] and log_of(payer).read_bytes() == leftover
    payer.start().resumes()
    for value, name in enumerate(["first", "second", "third"], 1):
        payer.ask(name, value)
    payer.pay("fourth", 4)
    assert payer.paid() == [1, 2, 3, 4]


def test_a_log_stays_beside_a_damaged_file(payer):
    payer.start().pay("first", 1)
    payer.kill()
    whole, log = payer.journal.read_bytes(), log_of(payer).read_bytes()
    payer.journal.write_bytes(b"\xa5" * len(whole))
    assert payer.start().refusal("second", 2)["reason"] == "journal_unavailable"
    payer.stop()
    assert log_of(payer).read_bytes() == log
    payer.journal.write_bytes(whole)
    assert listed(payer) == ["first"]


def test_a_reader_holds_up_no_payment_and_a_crash_in_its_checkpoint_loses_none(payer, folder):
    """The reader lets only the first payment into the file."""
    payer.start().pay("first", 1)
    with contextlib.closing(sqlite3.connect(payer.journal)) as reader:
        reader.execute("BEGIN")
        reader.execute("SELECT count(*) FROM payments").fetchall()
        payer.pay("second", 2)
        for _ in range(5):
            payer.time.run("checkpoint")
        payer.pay("third", 3)
        payer.kill()
        crashed = shutil.copytree(payer.state, folder / "crashed")
    assert b"first" in (crashed / "payments.sqlite").read_bytes()
    assert listed(payer, crashed) == ["first", "second", "third"]


@pytest.mark.parametrize("is_reader_gone", [True, False])
def test_a_log_that_a_reader_kept_from_being_emptied_still_tells_its_file_from_a_copy(payer, folder, is_reader_gone):
    payer.start().pay("first", 1)
    checkpointed(payer)
    shutil.copy(payer.journal, folder / "copy")
    payer.pay("second", 2)
    checkpointed(payer)
    payer.pay("third", 3)
    payer.time.idle()
    with contextlib.closing(sqlite3.connect(payer.journal)) as reader:
        for _ in range(1 if is_reader_gone else 2):
            reader.rollback()
            reader.execute("BEGIN")
            reader.execute("SELECT count(*) FROM payments").fetchall()
            for _ in range(5):
                payer.time.run("checkpoint")
        if is_reader_gone:
            reader.rollback()
        payer.pay("fourth", 4)
        payer.kill()
        crashed = shutil.copytree(payer.state, folder / "crashed")
    restored = shutil.copytree(crashed, folder / "restored")
    shutil.copy(folder / "copy", restored / "payments.sqlite")
    assert listed(payer, crashed) == ["first", "second", "third", "fourth"] and listed(payer, restored) == ["first"]


def test_a_signer_that_stops_leaves_the_log_to_another_in_its_folder(payer):
    payer.start().pay("first", 1)
    first, payer.signer = payer.signer, payer.another_signer("--count", "2")
    other = payer.signer.result("eth_accounts")[1]
    payer.node.set_balance(other, FUNDS)
    first.process.terminate()
    assert first.process.wait() == 0 and log_of(payer).exists()
    payer.pay("second", 2, **{"from": other})
    payer.stop()
    assert is_single_file(payer) and listed(payer) == ["first", "second"]


def test_a_killed_signers_folder_of_version_40_opens_whole(payer):
    """Its second payment is only in the log."""
    shutil.copytree(ROOT / "Tests/Vectors/files/40/signer", payer.state)
    assert b"second" not in payer.journal.read_bytes()
    assert payer.start().refusal("second", 2)["reason"] == "id_conflict"
    payer.pay("third", 3)
    payer.stop()
    assert is_single_file(payer) and listed(payer) == ["first", "second", "third"]


def test_a_folder_of_version_44_opens_with_a_later_mark_of_its_log_and_with_its_held_list(payer):
    shutil.copytree(ROOT / "Tests/Vectors/files/44/signer", payer.state)
    assert b"second" not in payer.journal.read_bytes() and listed(payer) == ["first", "second"]
    rows = [{"id": "row 1"}, {"id": "row 2", "list": "May"}, {"id": "row 3", "list": "June"}]
    checked = payer.start().signer.ask("payments/check", {"payments": [
        row | {"to": "Ann", "amount": "0.5 ETH"} for row in rows]})[1]["payments"]
    assert [row.get("list_held", False) for row in checked] == [True, True, False]
