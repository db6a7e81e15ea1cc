# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What one journal has stopped or signed counts for every other, through the audit log."""

import contextlib
import shutil
import sqlite3

import pytest
from calls import entries
from instances import ROOT
from payer import FUNDS, LARGE

FILES = ROOT / "Tests/Vectors/files"


def with_new_journal(payer, folder):
    payer.kill()
    payer.state, payer.database = folder / "new", None
    return payer.start()


def test_an_approved_payment_is_paid_after_a_restart_beside_a_second_journal(office, payer, folder):
    request, state = payer.start().order("approved", "2 ETH")["request"], payer.state
    with_new_journal(payer, folder).pay("from the laptop")
    payer.settle()
    payer.kill()
    payer.state = state
    payer.start().resumes()
    office.approve(request)
    payer.is_broadcast("approved")
    assert payer.paid() == [1, LARGE]


def test_a_new_journal_refuses_the_old_terms_of_a_correction_and_an_id_from_another_address(office, payer, folder):
    payer.start().order("corrected", "2 ETH")
    assert payer.order("corrected", "0.2 ETH", correct=True)["request"] in office.waiting()
    payer.order("elsewhere")
    assert with_new_journal(payer, folder).order("corrected", "2 ETH")["reason"] == "id_conflict"
    assert payer.order("corrected", "0.2 ETH")["reason"] == "approval_required"
    payer.wallet["seed_data"] += " too"
    payer.node.set_balance(with_new_journal(payer, folder / "other").signer.result("eth_accounts")[0], FUNDS)
    assert payer.order("elsewhere")["reason"] == "id_conflict" and len(payer.gateway.signed) == 1


def test_a_row_is_held_although_its_signer_learns_of_the_lists_hold_only_as_it_asks_for_the_signature(payer, folder):
    payer.start().order("first")
    first = payer.signer
    payer.state = folder / "second"
    assert payer.start().order("held", list="May", require_approvals=True)["reason"] == "approval_required"
    payer.signer = first
    assert payer.order("later", "0.1 ETH", list="May")["reason"] == "approval_required"
    assert len(payer.gateway.signed) == 1


@pytest.mark.both_stores
def test_a_cancellation_of_an_earlier_release_is_logged_after_the_upgrade(payer, folder, postgres, database):
    payer.start().order("earlier", "2 ETH")
    payer.gateway.refusals["/stops"] = 503, "busy"
    assert payer.cancel("earlier")["awaits_log"]
    payer.kill()
    payer.gateway.refusals.clear()
    as_earlier = """UPDATE payments SET review = '{"rejections":[]}', state = 'cancelled', is_open = false;
                    ALTER TABLE lists DROP COLUMN is_held; ALTER TABLE payments DROP COLUMN source_row;"""
    if database:
        postgres.sql(f"SET search_path = renclave; {as_earlier} UPDATE journal SET version = 10", database)
    else:
        with contextlib.closing(sqlite3.connect(payer.journal)) as journal:
            journal.executescript(f"{as_earlier} PRAGMA user_version = 10")
    assert payer.start().payment("earlier")["state"] == "cancelled"
    payer.until("the audit log has it", lambda: any(each["kind"] == "stop" for each in entries(payer.office.instance)))
    assert with_new_journal(payer, folder).order("earlier", "2 ETH")["state"] == "cancelled"


@pytest.mark.both_stores
def test_a_journal_of_version_36_opens_with_its_stops(payer, postgres, database):
    if database:
        postgres.sql((FILES / "36/journal.sql").read_text(), database)
    else:
        shutil.copytree(FILES / "36/signer", payer.state)
    assert payer.start().payment("cancelled")["state"] == "cancelled"
    assert payer.payment("cancelling")["awaits_log"] and payer.payment("removed")["removed"]
    assert payer.payment("corrected")["amount"] == "3 ETH"
