# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""`renclave payments backup`, and a signer that starts from such a copy."""

import concurrent.futures
import json
import shutil
import threading

import pytest
from payer import LARGE


def back_up(payer, file, code=0):
    return payer.office.trial.run("", f"renclave payments backup {file} --state {payer.state}", code)


def restore(payer, file):
    payer.kill()
    shutil.rmtree(payer.state)
    payer.state.mkdir()
    shutil.copy(file, payer.journal)
    return payer.start()


def test_backups_under_load_are_whole_and_hold_up_no_payment(payer, folder):
    def pay():
        while not ended.is_set():
            hashes.append(payer.pay(f"invoice {len(hashes)}", len(hashes)))
            payer.node.mine()

    hashes, ended = [payer.start().pay("invoice 0", 0)], threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        paying = pool.submit(pay)
        try:
            for _ in range(5):
                last = len(hashes)
                payer.until("more is paid", lambda last=last: len(hashes) > last or paying.done())
                assert int(back_up(payer, f"{folder}/backup --force").stdout.split()[1]) >= last
        finally:
            ended.set()
        paying.result()
    hashes.append(payer.pay(f"invoice {len(hashes)}", len(hashes)))
    payer.settle()
    restore(payer, folder / "backup").tool("recover")
    assert [payer.pay(f"invoice {value}", value) for value in range(len(hashes))] == hashes
    assert payer.paid() == [*range(len(hashes))]


@pytest.mark.parametrize("command", ["recover first.jsonl", "confirm --yes --accept-gaps"])
def test_a_backup_that_cannot_read_the_log_signs_nothing_until_a_person_helps(payer, folder, command):
    """The chain has nothing that the backup lacks, so only its mark stops the signer."""
    first = payer.start().pay("first", 1)
    payer.settle()
    back_up(payer, folder / "backup")
    payer.pay("first", 1)
    assert payer.metric("needs_confirmation") == 0
    restore(payer.hide_log(), folder / "backup").restart()
    assert [payer.refusal(name, 2)["reason"] for name in ("new", None)] == ["needs_confirmation"] * 2
    assert payer.order("new")["reason"] == "needs_confirmation" and payer.metric("needs_confirmation") == 1
    assert payer.pay("first", 1) == first and len(payer.gateway.signed) == 1
    payer.office.trial.run(payer.office.instance.url, f"renclave payments {command} --signer {payer.signer.url}")
    payer.resumes().restart()
    payer.pay("new", 2)
    assert payer.paid() == [1, 2] and payer.metric("needs_confirmation") == 0


def test_a_backup_from_before_the_first_payment_signs_nothing_either(payer, folder):
    """The node hides its pool, so the chain does not show that the backup is old."""
    payer.node.hides_pool = True
    back_up(payer.start(), folder / "backup")
    payer.pay("first", 1)
    assert restore(payer.hide_log(), folder / "backup").refusal("second", 2)["reason"] == "needs_confirmation"


def test_what_waited_in_a_backup_and_was_paid_or_cancelled_since_is_not_paid_after_a_recovery(office, payer, folder):
    paid = payer.start().order("paid", "2 ETH")["request"]
    payer.order("cancelled", "3 ETH")
    back_up(payer, folder / "backup")
    office.approve(paid)
    first = payer.reaches("paid", "sent")["transaction_id"]
    payer.until("the node has it", payer.node.pooled)
    payer.settle()
    payer.until("it is final", lambda: payer.payment("paid")["final"])
    assert payer.cancel("cancelled")["state"] == "cancelled"
    unsettled = json.loads(restore(payer, folder / "backup").tool("recover --json").stdout)["unsettled"]
    assert not unsettled and payer.order("cancelled", "3 ETH")["state"] == "cancelled"
    assert payer.payment("paid")["state"] == "mined" and payer.pay("paid", LARGE) == first
    payer.pay("new", 1)
    assert payer.paid() == [LARGE, 1]


def test_a_payment_that_was_cancelled_since_the_backup_is_reported_so(payer, folder):
    payer.start().pay("invoice")
    back_up(payer, folder / "backup")
    payer.cancel("invoice")
    payer.until("the node has the cancellation", lambda: payer.node.pooled()[0].value == 0)
    payer.settle()
    restore(payer, folder / "backup").tool("recover")
    assert payer.payment("invoice")["state"] == "cancelled" and payer.paid() == [0]


def test_an_unpaid_end_is_final_only_after_the_recovery_and_gets_its_event_despite_a_second_restore(payer, folder):
    def ends():
        events = payer.signer.ask("events")[1]["events"]
        return [each["data"]["final"] for each in events if each["type"] == "payment.cancelled"]

    payer.start().pay("invoice")
    payer.cancel("invoice")
    payer.until("the node has the cancellation", lambda: payer.node.pooled()[0].value == 0)
    back_up(payer, folder / "backup")
    payer.settle()
    payer.hide_log()
    assert not restore(payer, folder / "backup").reaches("invoice", "cancelled")["final"] and ends() == [False]
    back_up(payer, folder / "during-recovery")
    assert not restore(payer, folder / "during-recovery").payment("invoice")["final"] and ends() == [False]
    payer.gateway.hides_log = False
    assert payer.resumes().payment("invoice")["final"] and ends() == [False, True]


def test_a_backup_replaces_no_file_unasked_and_leaves_nothing_behind(payer, folder):
    (copies := folder / "copies").mkdir()
    assert "There is no journal" in back_up(payer, copies / "backup", 1).stderr
    payer.start().pay("invoice")
    (copies / "backup").write_text("something else")
    assert "Add --force" in back_up(payer, copies / "backup", 1).stderr
    assert (copies / "backup").read_text() == "something else"
    assert "No such file or directory" in back_up(payer, copies / "missing/backup", 1).stderr
    assert "is the journal itself" in back_up(payer, f"{payer.journal} --force", 1).stderr
    other = shutil.copytree(payer.state, folder / "other") / payer.journal.name
    assert "another signer's journal" in back_up(payer, f"{other} --force", 1).stderr
    assert "is a directory" in back_up(payer, f"{copies} --force", 1).stderr
    for _ in range(2):
        assert "Copied 1 payment " in back_up(payer, f"{copies}/backup --force").stdout
    assert (copies / "backup.old").read_text() == "something else"
    (copies / "backup.old").unlink()
    assert [(each.name, each.stat().st_mode & 0o077) for each in copies.iterdir()] == [("backup", 0)]
    assert not [*folder.glob(".renclave-*")]
    payer.pay("next", 2)
