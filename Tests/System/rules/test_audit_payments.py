# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The books get one row for each payment, and a stolen key cannot hide one there."""

import csv
import datetime
import io
import shutil

import pytest
from approvers import Inbox
from budget_trial import ASSETS, TOKEN
from calls import SMALL, entries, payment
from instances import ROOT

ANN, THIEF = "0x" + "11" * 20, "0x" + "66" * 20
DOLLARS = SMALL | {"name": "dollars", "contract": "USD", "method": "transfer(address,uint256)", "max_amount": "100 USD"}
FILES = ROOT / "Tests/Vectors/files"


def table(trial, options, folder="."):
    text = trial.run("", f"cd '{folder}'; renclave audit show {options} --payments --csv").stdout
    return list(csv.DictReader(io.StringIO(text)))


@pytest.fixture(scope="module")
def books(share, ceremony):
    books = share(ceremony)
    books.members.load(books.instance, SMALL, DOLLARS, SMALL | {"name": "notes", "allows": ["transaction", "message"]},
                       assets=ASSETS)
    wallet = books.members.caller(books.instance)
    own = wallet.call("/derive-address", chain="ethereum")["address"]

    def sign(identifier, value, nonce, note=None, **fields):
        words = {name: text for name, text in (("payment_id", identifier), ("note", note)) if text}
        return wallet.call("/sign", **payment(value, nonce=nonce, **fields), **words)["transaction_id"]

    dollars = {"to": TOKEN, "data": f"0xa9059cbb{ANN[2:]:0>64}{2_500_000:064x}"}
    books.bumped = [sign("=1+1", 0, 0, "@rent\n", gasPrice=price, **dollars) for price in (1, 1, 2)][1:]
    books.unnamed = [sign(None, 11, 1, gasPrice=price) for price in (1, 2)]
    sign(None, 11, 2)
    books.cancelled = [sign("cancelled", 12, 3), sign("cancelled", 0, 3, to=own, gasPrice=2)]
    sign("reused", 13, 4)
    sign("reused", 13, 5, to=THIEF)
    sign("reused", 14, 6)
    sign(None, 15, 7)
    sign(None, 16, 7, to=THIEF)
    sign("twice", 17, 8)
    sign("twice", 0, 20, to=own)
    wallet.call("/sign", chain="ethereum", message="hello")
    books.twice = sign("twice", 17, 9)
    books.rows = table(books, "first.jsonl")
    return books


def test_repeats_and_replacements_count_once_and_text_stays_text(books):
    assert [(row["payment_id"], row["smallest_units"]) for row in books.rows] == [
        ("'=1+1", "2500000"), ("", "11"), ("", "11"), ("cancelled", "12"), ("reused", "13"), ("reused", "13"),
        ("reused", "14"), ("", "15"), ("", "16"), ("twice", "17")]
    first, second = books.rows[:2]
    assert (first["to"], first["amount"], first["symbol"], first["payable_times"]) == (ANN, "2.5", "USD", "1")
    assert first["note"].startswith("'@rent") and "\n" not in first["note"]
    assert [row["transaction_ids"].split() for row in (first, second)] == [books.bumped, books.unnamed]
    assert [row["warning"] for row in books.rows[:3]] == [""] * 3


def test_a_cancellation_is_told_with_the_payment_of_its_nonce_whatever_its_id(books):
    (row,) = (row for row in books.rows if row["cancellation_ids"])
    assert [row["transaction_ids"], row["cancellation_ids"]] == books.cancelled
    assert row["warning"].startswith("MAY BE CANCELLED")


def test_a_reused_id_or_nonce_hides_no_receiver_and_no_amount(books):
    assert [(row["to"], row["warning"].split(" as ")[0]) for row in books.rows[4:9]] == [
        (ANN, "SAME ID"), (THIEF, "SAME ID"), (ANN, "SAME ID"), (ANN, "SAME NONCE"), (THIEF, "SAME NONCE")]


def test_an_id_at_two_nonces_says_so_in_its_row_and_in_the_totals(books):
    row = books.rows[-1]
    assert row["payable_times"] == "2" and row["warning"].startswith("MAY BE PAID 2 TIMES")
    ran = books.run("", "renclave audit show first.jsonl --payments --asset coin")
    assert " ".join(ran.stdout.split()).endswith(
        "Totals, counting each payment once Signed 0.000000000000000122 ETH on Ethereum "
        "Totals, if every nonce was paid Signed 0.000000000000000139 ETH on Ethereum")
    assert "7 payments have a warning" in ran.stderr


def test_an_old_id_does_not_keep_a_payment_out_of_a_later_period(books):
    (last,) = (entry for entry in entries(books.instance) if entry.get("transaction_id") == books.twice)
    since = datetime.datetime.fromtimestamp(last["time_ms"] // 1000, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    assert books.twice in table(books, f"first.jsonl --since {since}")[-1]["transaction_ids"]
    assert table(books, "first.jsonl --since 2100-01-01") == table(books, "first.jsonl --caller x") == []


@pytest.mark.parametrize("command", ["show --json", "follow"])
def test_payments_are_not_for_json_or_a_growing_log(books, command):
    assert "--payments" in books.run("", f"renclave audit {command} first.jsonl --payments", 2).stderr


def test_a_log_of_an_earlier_release_has_a_row_for_each_transaction(trial):
    rows = table(trial, "audit.jsonl --quorum trial.quorum", FILES / "11/waits")
    assert [row["approved_by"] for row in rows] == ["", "dora, fay"]


def test_a_log_an_inbox_and_rules_of_version_12_still_open(trial):
    old = FILES / "12/payments"
    (row,) = table(trial, "audit.jsonl --quorum trial.quorum", old)
    assert (row["payment_id"], row["approved_by"]) == ("invoice-4711", "dora, erik")
    assert (len(row["transaction_ids"].split()), len(row["cancellation_ids"].split())) == (2, 1)
    checked = trial.run("", f"cd '{old}'; renclave rules check rules.json --quorum trial.quorum")
    assert "cancel transactions" in " ".join(checked.stdout.split())
    shutil.copy(old / "audit.jsonl.inbox", trial.folder / "old.jsonl.inbox")
    with trial.new_instance("old", AUDIT_FILE=str(trial.folder / "old.jsonl")).running() as instance:
        inbox = Inbox(instance)
        assert [inbox.text(each)["payment_id"] for each in inbox.all()] == ["invoice-4711"]
