# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Deposits in the journal: their events, `payments move` and `payments backup`, and the stored formats."""

import contextlib
import json
import shutil
import sqlite3

import pytest
from http_double import JSONServer
from instances import ROOT

FILES = ROOT / "Tests/Vectors/files"
TABLES = "deposit_watch", "deposit_wallets", "deposit_scans", "holdings", "deposits", "logged_sweeps", "ended_sweeps"


def rows(file):
    with contextlib.closing(sqlite3.connect(f"file:{file}?immutable=1", uri=True)) as journal:
        return {table: sorted(journal.execute(f"SELECT * FROM {table}"), key=repr) for table in TABLES}


def events(watch):
    return watch.signer.ask("events?limit=1000")[1]["events"]


def test_the_webhook_gets_only_a_deposits_id_and_a_backend_that_refuses_it_still_gets_later_events(watch, stack):
    def refuse(_method, _path, _headers, body):
        posted.append(json.loads(body))
        return 422, b"{}"

    posted, backend = [], stack.enter_context(JSONServer().running())
    backend.answer = refuse
    (secret := watch.business.trial.folder / "secret").touch(0o600)
    secret.write_text(f"whsec_{'A' * 44}\n")
    watch.start("--webhook", backend.url, "--webhook-secret-file", str(secret), sweep_at=50)
    deposit = watch.receive(1, 100)
    watch.credit(deposit["id"])
    watch.until("the last event is posted", lambda: any(each["type"] == "deposit.swept" for each in posted))
    assert posted == events(watch)[:len(posted)]
    of_deposit = [each for each in posted if "deposit_id" in each]
    assert [(each["type"], each["deposit_id"]) for each in of_deposit] == [
        ("deposit.received", deposit["id"]), ("deposit.swept", deposit["id"])]
    assert not any(word in json.dumps(of_deposit) for word in (deposit["address"], deposit["symbol"]))
    assert not any("id" in each["data"] for each in of_deposit)


def test_a_move_and_a_backup_keep_every_deposit_with_its_state_and_its_events(watch, postgres):
    watch.start()
    watch.credit(watch.receive(1, 100)["id"])
    watch.hold(watch.receive(2, 200)["id"])
    watch.receive(2, 300)
    before = watch.deposits(), events(watch)
    assert [each["state"] for each in before[0]] == ["credited", "held", "received"]
    watch.kill()
    watch.database, backup = postgres.new_database(), watch.business.trial.folder / "backup"
    watch.business.run(f"renclave payments move --state {watch.state} --to {watch.database}")
    watch.business.run(f"renclave payments backup {backup} --state {watch.database}")
    assert rows(backup) == rows(watch.journal)
    watch.restart()
    assert (watch.deposits(), events(watch)) == before
    assert [each["quantity"] for each in watch.deposits(number=2, limit=1)] == ["200", "300"]


def test_a_move_refuses_a_database_that_has_only_watched(watch, postgres):
    watch.database = postgres.new_database()
    watch.start().address(1)
    watch.kill()
    shutil.copytree(FILES / "39/signer", watch.state, dirs_exist_ok=True)
    said = watch.business.run(f"renclave payments move --state {watch.state} --to {watch.database}", 1).stderr
    assert "already contains a journal" in said


@pytest.mark.both_stores
def test_a_journal_of_version_39_keeps_its_payments_and_takes_deposits(watch, postgres, database):
    if database:
        postgres.sql((FILES / "39/journal.sql").read_text(), database)
    else:
        shutil.copytree(FILES / "39/signer", watch.state, dirs_exist_ok=True)
    assert watch.start().receive(1, 100)["state"] == "received"
    assert {each["id"] for each in watch.signer.ask("payments")[1]["payments"]} == {"E-101", "E-102"}


def test_the_dump_of_version_41_has_the_rows_of_its_file(watch, postgres):
    database, backup = postgres.new_database(), watch.business.trial.folder / "backup"
    postgres.sql((FILES / "41/journal.sql").read_text(), database)
    watch.business.run(f"renclave payments backup {backup} --state {database}")
    assert rows(backup) == rows(FILES / "41/signer/payments.sqlite") and len(rows(backup)["deposits"]) == 6
