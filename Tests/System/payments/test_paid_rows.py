# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The journal remembers which row an ID was paid for, so that the next debt with that ID isn't skipped as paid."""

import contextlib
import re
import shutil
import sqlite3

import pytest
from evm import DOLLAR
from instances import ROOT
from payer import ANN, BEN

FILES = ROOT / "Tests/Vectors/files"
OCTOBER = "ID,Name,to,amount,Date\nE-101,Ann,Ann,3 USD,2026-10-31\nE-102,Ben,Ben,2 USD,2026-10-31\n"
NOVEMBER = OCTOBER.replace("10-31", "11-30")
OTHER_DATE = 'its "Date" was "2026-10-31", and is now "2026-11-30"'


def send(payer, content, options="", code=0):
    payer.office.trial.write("list.csv", content)
    with payer.mining():
        command = f"renclave send --file list.csv {options} --yes --signer {payer.signer.url}"
        return payer.office.trial.run("", command, code).stderr


def edit_journal(payer, statements):
    payer.stop()
    with contextlib.closing(sqlite3.connect(payer.journal)) as journal:
        journal.executescript(statements)
    payer.start()


@pytest.mark.both_stores
def test_next_months_row_stops_the_list_and_the_same_row_in_another_file_does_not(payer):
    payer.start().mint()
    send(payer, OCTOBER)
    payer.restart()
    said = send(payer, NOVEMBER + "E-103,Ann,Ann,7 USD,2026-11-30\n", code=1)
    assert said.count(OTHER_DATE) == 2 and "--may-differ" not in said
    marked = "Status,ID,to,amount,Date\nPaid,E-102,Ben,2 USD,31.10.26\nPaid,E-101,Ann,3 USD,31.10.26\n"
    assert "Status" in send(payer, marked + "Paid,B-1,Ben,4 USD,31.10.26\n", code=1)
    assert "2 rows were paid earlier" in send(payer, marked + "Open,B-1,Ben,4 USD,31.10.26\n")
    assert OTHER_DATE in send(payer, NOVEMBER, "--may-differ Date", code=1)
    assert (payer.dollars(ANN), payer.dollars(BEN)) == (3 * DOLLAR, 6 * DOLLAR)


def test_an_old_row_without_a_date_stops_the_list_until_its_sender_confirms_it(payer):
    payer.start().mint()
    rows = "id,to,amount,Date\nE-101,Ann,3 USD,\nE-102,Ben,2 USD,2026-10-31\n"
    send(payer, rows)
    for name in "E-101", "E-102":
        payer.settle()
        payer.until(f"{name} is final", lambda name=name: payer.payment(name)["final"])
    earlier = 8 * 86_400_000
    edit_journal(payer, f"UPDATE payments SET created_ms = created_ms - {earlier}; UPDATE attempts SET details = NULL")
    rows += "E-103,Ben,1 USD,\n"
    said = send(payer, rows, code=1)
    assert "over 7 days ago" in said and "E-102" not in said and payer.dollars(BEN) == 2 * DOLLAR
    send(payer, rows, "--paid-by 2020-01-01", code=1)
    send(payer, rows, "--paid-by yesterday", code=2)
    send(payer, rows, re.search(r"--paid-by \S+", said)[0])
    assert (payer.dollars(ANN), payer.dollars(BEN)) == (3 * DOLLAR, 3 * DOLLAR)


def test_a_waiting_row_is_compared_too_and_a_correction_replaces_it(payer):
    payer.start()
    row, options = "id,to,amount,Date\nE-101,Ann,2 ETH,2026-10-31\n", "--timeout 0"
    assert "Timed out" in send(payer, row, options, code=1)
    payer.order("E-101", "2 ETH")
    row = row.replace("10-31", "11-30")
    assert f"for another row: {OTHER_DATE}" in send(payer, row, options, code=1)
    row = row.replace("2 ETH", "3 ETH")
    assert "Timed out" in send(payer, row, f"{options} --correct", code=1)
    assert "Timed out" in send(payer, row, options, code=1)


def test_a_reference_that_was_paid_before_the_upgrade_stops_another_list(payer):
    payer.start().mint()
    january = "Recipient,Amount,Reference\nAnn,9 USD,Rent unit 4\n"
    send(payer, january)
    send(payer, january + "Ben,1 USD,NW-1\n")
    edit_journal(payer, "ALTER TABLE payments DROP COLUMN source_row; PRAGMA user_version = 11")
    february = january + "Ben,2 USD,NW-2\n"
    assert "--column Reference=id" in send(payer, february, code=1)
    send(payer, february, "--column Reference=id")
    assert (payer.dollars(ANN), payer.dollars(BEN)) == (9 * DOLLAR, 3 * DOLLAR)


def test_a_journal_that_was_rebuilt_from_the_log_stops_a_row_that_it_cannot_compare(payer, folder):
    payer.start().mint()
    paid = OCTOBER.replace("2026", "2020")
    send(payer, paid)
    payer.settle()
    payer.kill()
    payer.state = folder / "new"
    payer.start().reaches("E-102", "mined")
    payer.reaches("E-101", "mined")
    confirmation = re.search(r"--paid-by \S+", send(payer, paid, code=1))[0]
    assert "2 rows were paid earlier" in send(payer, paid, confirmation)
    assert 'the later "Date" "2068-10-31"' in send(payer, paid.replace("2020", "2068"), confirmation, 1)


@pytest.mark.both_stores
def test_a_journal_of_version_39_opens_with_its_rows(payer, postgres, database):
    payer.start().mint()
    payer.stop()
    # Each run has a new quorum key, and thus another address.
    if database:
        own = f"UPDATE renclave.accounts SET address = decode('{payer.address[2:]}', 'hex');"
        postgres.sql("DROP SCHEMA renclave CASCADE;\n" + (FILES / "39/journal.sql").read_text() + own, database)
    else:
        shutil.rmtree(payer.state)
        shutil.copytree(FILES / "39/signer", payer.state)
        with contextlib.closing(sqlite3.connect(payer.journal)) as journal, journal:
            journal.execute("UPDATE accounts SET address = ?", [bytes.fromhex(payer.address[2:])])
    payer.start()
    said = send(payer, NOVEMBER.replace("E-102,Ben", "E-102,Bea"), code=1)
    assert said.count(OTHER_DATE) == 2 and said.count('its "Name" has changed') == 1
