# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the signer can't read in the audit log, or reads early, is not forgotten."""

import contextlib
import itertools
import json
import re
import shutil
import sqlite3

import pytest
from evm_chain import CHAIN_ID, GWEI, decoded
from fleet_faults import after, log_of, rotate
from instances import ROOT
from payer import ANN, Payer, PayoutOffice


def bookmark_in(journal, having="count"):
    with contextlib.closing(sqlite3.connect(journal)) as database:
        bookmarks = [json.loads(body)["complete"] for body, in database.execute("SELECT body FROM log_positions")]
    return next(each for each in bookmarks if having in each)


def add_to_bookmark(payer, fields):
    bookmark = bookmark_in(payer.journal) | fields
    with contextlib.closing(sqlite3.connect(payer.journal)) as journal, journal:
        journal.execute("UPDATE log_positions SET body = ?", [json.dumps({"complete": bookmark})])


def test_a_gap_is_reported_until_its_archive_is_read(trial, members, instance, folder, stack):
    payer = Payer(PayoutOffice(members, instance), folder, stack)
    payer.start().stop()
    shutil.copytree(payer.state, folder / "snapshot")
    paid = payer.start().pay("archived", 1)
    payer.kill()
    trial.run("", f"mkdir old && mv {rotate(instance, 1)} old")
    shutil.rmtree(payer.state)
    shutil.copytree(folder / "snapshot", payer.state)
    payer.start().restart()
    payer.until("it reports the gap", lambda: "cannot compare the journal" in payer.log())
    assert payer.metric("can_catch_up") == 0
    payer.settle()
    payer.tool("recover --archive old")
    payer.until("the gap has closed", lambda: payer.metric("can_catch_up") == 1)
    assert payer.pay("archived", 1) == paid and payer.paid() == [1]


@pytest.mark.parametrize("version", ["32", "33", "34"])
def test_a_stored_gap_is_reported_until_a_person_vouches_for_it(office, folder, stack, version):
    sample = bookmark_in(shutil.copy(ROOT / f"Tests/Vectors/files/{version}/signer/payments.sqlite", folder), "gaps")
    payer = Payer(office, folder, stack)
    payer.start().pay("first", 1)
    payer.stop()
    # The sample's place is in another gateway's log, so only its gaps are taken.
    add_to_bookmark(payer, {name: sample[name] for name in ("gaps", "missing") if name in sample})
    payer.start().pay("second", 2)
    payer.restart()
    payer.until("it reports the gap", lambda: sample["gaps"][0] in payer.log())
    assert " ".join(sample["gaps"]) in payer.tool("confirm --yes").stdout
    payer.restart()
    assert "There is nothing to confirm" in payer.tool("confirm --yes").stdout
    assert not {"gaps", "missing"} & bookmark_in(payer.journal).keys()


def test_a_journal_of_version_34_still_opens_with_its_doubt(payer, folder):
    sample = shutil.copytree(ROOT / "Tests/Vectors/files/34/signer", folder / "sample")
    listed = payer.office.trial.run("", f"renclave payments --json --state {sample}").stdout
    assert '"cancelling"' in listed and '"first"' in listed
    payer.start().pay("first", 1)
    payer.stop()
    add_to_bookmark(payer, {"doubt": bookmark_in(sample / "payments.sqlite", "doubt")["doubt"]})
    assert "The journal is new" in payer.hide_log().start().order("second")["error"]


@pytest.mark.parametrize("form", ["error", "gap IDs"])
def test_a_confirmation_accepts_only_the_gaps_that_it_names(members, instance, folder, stack, form):
    def confirm(error):
        accept = error if form == "error" else " ".join(re.findall(r"\b[0-9a-f]{16}\b", error))
        return payer.signer.ask("payments/confirm", {"accept": accept})[1]

    payer = Payer(PayoutOffice(members, instance), folder, stack)
    payer.start().stop()
    shutil.rmtree(payer.state)
    rotate(instance, 1).unlink()
    error = payer.start().signer.ask("payments/confirm", {})[1]["error"]
    assert confirm(re.sub(r"\b[0-9a-f]{16}\b", "0" * 16, error))["error"] == error
    assert [each["doubt"] for each in confirm(error)["confirmed"]] == [error]
    payer.restart()
    assert payer.pay("next", 1)


def test_a_journal_is_new_for_a_signer_although_another_has_used_it(trial, members, instance, folder, stack):
    office = PayoutOffice(members, instance)
    payer, other = Payer(office, folder, stack), Payer(office, folder, stack)
    payer.start().pay("archived", 1)
    payer.kill()
    shutil.rmtree(payer.state)
    other.start().pay("of another wallet", 1)
    trial.run("", f"mkdir old && mv {rotate(instance, 1)} old")
    assert "a part of the audit log is missing" in payer.start().order("archived")["error"]


def test_an_archived_period_is_missing_for_an_address_that_first_appears_as_a_recipient(
        trial, members, instance, folder, stack):
    def sign(to, **fields):
        treasury.call("/sign", chain="ethereum", **fields, transaction={
            "chainId": CHAIN_ID, "nonce": next(nonces), "to": to, "value": 1, "gas": 21_000, "gasPrice": GWEI})

    payer, nonces = Payer(PayoutOffice(members, instance), folder, stack).start(), itertools.count()
    treasury = members.caller(instance, seed_type="hot", seed_data="treasury")
    sign(ANN)
    sign(payer.address, to_wallet=payer.wallet)
    payer.pay("archived", 1)
    sign(ANN)
    payer.kill()
    shutil.rmtree(payer.state)
    rotate(instance, 1)
    trial.run(instance.url, f"mkdir archive; renclave audit archive {log_of(instance)} --to archive "
                            f"--before {after(days=1)}")
    assert "a part of the audit log is missing" in payer.start().order("archived")["error"]


def test_a_refused_sign_call_does_not_hide_a_later_payment_of_its_id(payer, folder):
    first = payer.start().signer
    transaction = {"chainId": CHAIN_ID, "nonce": 0, "to": payer.address, "value": str(10**21), "gas": 21000,
                   "gasPrice": GWEI}
    request = {"chain": "ethereum", "transaction": transaction, "payment_id": "invoice"}
    assert first.ask("sign", request)[0] == 403
    payer.state = folder / "second"
    paid = payer.start().pay("invoice", 1)
    payer.settle()
    payer.signer = first
    assert payer.pay("invoice", 1) == paid and payer.paid() == [1]


def test_a_transaction_that_a_program_signed_earlier_explains_the_nonce_that_it_takes(payer):
    foreign = payer.start().foreign(5)
    with payer.time.passing():  # The payment first leaves that nonce to the program.
        payer.pay("invoice", 1)
    payer.node.mine(foreign)
    payer.settle()
    assert payer.reaches("invoice", "replaced") and payer.pay("next", 2)


def test_a_payment_is_signed_again_if_the_sign_call_takes_its_nonce_for_another_id(payer):
    payer.start().order("row", "0.1 ETH")
    transaction = {"chainId": CHAIN_ID, "nonce": 0, "to": ANN, "value": "5", "gas": 21000, "gasPrice": 50 * GWEI}
    signed = payer.signer.ask("sign", {"chain": "ethereum", "transaction": transaction, "payment_id": "other"})[1]
    payer.node.mine(decoded(signed["signed_transaction"]))
    with payer.mining():
        payer.reaches("row", "mined")
    assert payer.paid() == [5, 10**17]


def test_a_restart_does_not_forget_a_nonce_of_the_sign_call(payer):
    transaction = {"chainId": CHAIN_ID, "nonce": 0, "to": ANN, "value": "5", "gas": 21000, "gasPrice": 50 * GWEI}
    request = {"chain": "ethereum", "transaction": transaction, "payment_id": "other"}
    signed = payer.start().signer.ask("sign", request)[1]
    payer.restart()
    payer.passes_log()
    payer.restart()
    with payer.time.passing():  # The payment first leaves that nonce to the program.
        payer.order("row", "0.1 ETH")
        payer.reaches("row", "sent")
    payer.node.mine(decoded(signed["signed_transaction"]))
    with payer.mining():
        payer.reaches("row", "mined")
    assert payer.paid() == [5, 10**17]
