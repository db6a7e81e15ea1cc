# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The journal with replicas, a pooler, a full disk and a server that hides its write-ahead log."""

import shutil
import subprocess

import pytest
from alerts import firing
from instances import ROOT
from needs import needs_root
from payer import Payer
from postgres import running_postgres

FILES = ROOT / "Tests/Vectors/files"
WAITING = "FROM pg_stat_activity WHERE wait_event = 'SyncRep'"


@pytest.fixture
def server(stack):
    return stack.enter_context(running_postgres())


@pytest.fixture
def payer(office, folder, stack, server):
    return Payer(office, folder, stack, server.new_database())


def becomes_ready(payer):
    payer.until("it is ready", lambda: payer.signer.ask("ready")[0] == 200)


def has_failed_over(server, url):
    return server.sql("SELECT count(*) FROM renclave.failovers", url) == "1"


def states(payer):
    return [(each["id"], each["state"]) for each in payer.signer.ask("payments")[1]["payments"]]


def test_a_commit_that_no_synchronous_replica_confirms_sends_nothing_and_is_reported(payer, server, stack):
    replica = stack.enter_context(server.replica(synchronous=True))
    payer.start().pay("first", 1)
    replica.crash()
    stack.callback(payer.begin(payer.call("second", 2)).close)
    payer.until("its wait is cancelled", lambda: server.sql(f"SELECT pg_cancel_backend(pid) {WAITING}"))
    payer.until("that is no success", lambda: "no synchronous replica" in payer.log())
    payer.until("the next term waits", lambda: server.sql(f"SELECT pid {WAITING}"))
    sender, payer.signer = payer.signer, payer.another_signer()
    payer.until("the standby reports it", lambda: payer.metric("journal_usable") == 0)
    assert "no synchronous replica" in payer.ask("third", 3)["error"]["message"] and payer.metric("standby") == 0
    payer.kill()
    payer.signer = sender
    assert payer.metric("journal_usable") == 0 and len(payer.gateway.signed) == 1
    assert "RenclaveJournalUnusable" in firing(signers=[payer.signer.ask("metrics")[1]])
    replica.start()
    becomes_ready(payer)
    payer.pay("second", 2)
    assert payer.paid() == [1, 2]


@needs_root("only root can mount a small disk")
def test_a_full_disk_stays_a_fault_until_the_tables_can_grow(payer, server, stack):
    def failed_writes():
        return (server.folder / "log").read_text().count("No space left")

    (disk := server.folder / "disk").mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", disk], check=True)
    stack.callback(subprocess.run, ["umount", "--lazy", disk], check=True)
    shutil.chown(disk, "nobody")
    server.sql(f"CREATE TABLESPACE small LOCATION '{disk}';"
               f"ALTER DATABASE {payer.database.rpartition('/')[2]} SET TABLESPACE small")
    becomes_ready(payer.start())
    (disk / "filler").write_bytes(bytes(shutil.disk_usage(disk).free))
    assert "its disk is full" in payer.ask("first", 1)["error"]["message"]
    before = failed_writes()
    payer.until("it has checked again", lambda: failed_writes() >= before + 2)
    assert payer.metric("journal_usable") == 0 and "writable again" not in payer.log() and states(payer) == []
    assert "RenclaveJournalUnusable" in firing(signers=[payer.signer.ask("metrics")[1]])
    (disk / "filler").unlink()
    becomes_ready(payer)
    payer.pay("first", 1)
    assert payer.paid() == [1]


def test_a_published_journal_of_version_25_is_migrated_and_switches_over_to_a_subscriber(payer, server, stack):
    server.crash()
    server.options = ["-c", "wal_level=logical"]
    blue, name = payer.database, payer.database.rpartition("/")[2]
    server.start().sql((FILES / "25/journal.sql").read_text() + """
        UPDATE renclave.journal SET writer = pg_current_xact_id()::xid::text, origin = concat_ws('/',
            (SELECT system_identifier FROM pg_control_system()),
            (SELECT oid FROM pg_database WHERE datname = current_database()), '00000001');
        CREATE PUBLICATION everything FOR ALL TABLES""", blue)
    assert states(payer.start()) == [("denied", "rejected"), ("row", "waiting")] and not has_failed_over(server, blue)
    subscriber = stack.enter_context(running_postgres())
    green = subscriber.new_database()
    subscriber.sql(server.run("pg_dump", *server.access, "--schema-only", "--no-publications", name) + f"""
        CREATE SUBSCRIPTION green CONNECTION 'host={server.folder} port={server.port} user=admin dbname={name}'
        PUBLICATION everything""", green)
    first = payer.pay("first", 1)
    payer.stop()
    progress = "SELECT sum(commits) FROM renclave.terms; SELECT 1 FROM pg_subscription_rel WHERE srsubstate < 'r'"
    payer.until("it has caught up", lambda: subscriber.sql(progress, green) == server.sql(progress, blue))
    subscriber.sql("DROP SUBSCRIPTION green", green)
    payer.database = green
    payer.start().resumes()
    assert payer.pay("first", 1) == first
    payer.pay("second", 2)
    assert payer.paid() == [1, 2]
    assert not subscriber.sql("""SELECT relname FROM pg_class WHERE relnamespace = 'renclave'::regnamespace
        AND relkind = 'r' AND oid NOT IN (SELECT indrelid FROM pg_index WHERE indisprimary)""", green)


def test_pgbouncer_works_in_session_mode_and_is_otherwise_refused_without_a_trace(payer, server):
    direct = payer.database
    traces = """SELECT name FROM pg_settings WHERE source = 'session' AND name !~ 'application_name|client_encoding'
        UNION SELECT name FROM pg_prepared_statements UNION SELECT mode FROM pg_locks WHERE locktype = 'advisory'"""
    with server.pgbouncer(direct, "transaction", default_pool_size=1) as payer.database:
        assert "set pool_mode = session" in payer.start().ask("first", 1)["error"]["message"]
        assert not server.run("psql", "-qAtX", payer.database, input=traces)
        payer.kill()
    with server.pgbouncer(direct, "session") as payer.database:
        first = payer.start().pay("first", 1)
        standby = payer.another_signer()
        payer.kill()
        payer.signer = standby
        becomes_ready(payer)
        assert payer.pay("first", 1) == first
        payer.pay("second", 2)
    assert payer.paid() == [1, 2]


def test_without_the_write_ahead_log_only_another_server_process_counts_as_a_failover(payer, server):
    server.refuse_wal_functions(payer.database)
    becomes_ready(payer.start())
    payer.pay("first", 1)
    payer.restart()
    becomes_ready(payer)
    payer.pay("second", 2)
    assert not has_failed_over(server, payer.database)
    payer.kill()
    server.crash()
    server.start()
    payer.start().resumes().pay("third", 3)
    assert has_failed_over(server, payer.database) and payer.paid() == [1, 2, 3]


@pytest.mark.both_stores
def test_a_journal_of_version_26_opens_whole(office, folder, stack, postgres, database):
    payer = Payer(office, folder, stack, database)
    if database:
        postgres.sql((FILES / "26/journal.sql").read_text(), database)
    else:
        shutil.copytree(FILES / "26/signer", payer.state)
    assert states(payer.start()) == [("denied", "rejected"), ("row", "waiting")]
    assert payer.metric("journal_usable") == 1


def test_an_older_dump_that_is_loaded_into_a_new_journal_opens_whole(payer, server):
    payer.start().stop()
    server.sql("\\set ON_ERROR_STOP off\n" + (FILES / "26/journal.sql").read_text(), payer.database)
    assert states(payer.start()) == [("denied", "rejected"), ("row", "waiting")]
    assert payer.metric("journal_usable") == 1


@pytest.mark.both_stores
def test_a_journal_of_version_28_opens_whole(office, folder, stack, postgres, database):
    payer = Payer(office, folder, stack, database)
    if database:
        postgres.sql((FILES / "28/journal.sql").read_text(), database)
    else:
        shutil.copytree(FILES / "28/signer", payer.state)
    assert states(payer.start()) == [("no funds", "stuck"), ("paid", "mined")]
    assert payer.metric("journal_usable") == 1


@pytest.mark.both_stores
def test_a_journal_of_version_29_opens_whole(office, folder, stack, postgres, database):
    payer = Payer(office, folder, stack, database)
    if database:
        postgres.sql((FILES / "29/journal.sql").read_text(), database)
    else:
        shutil.copytree(FILES / "29/signer", payer.state)
    assert dict(states(payer.start())) == {"row 101": "rejected", "row 102": "rejected", "later": "waiting",
                                           "held": "waiting", "gone": "cancelled", "leaving": "cancelled"}
    assert payer.payment("held")["require_approvals"] and payer.payment("leaving")["withdrawing"]
    row = {"id": "new", "to": "Ann", "amount": "0.5 ETH", "list": "May"}
    checked, = payer.signer.ask("payments/check", {"payments": [row]})[1]["payments"]
    assert checked["list_rejected_ms"] == payer.payment("later")["list_rejected_ms"]
    assert [each["id"] for each in payer.signer.ask("payments?list=May&state=waiting")[1]["payments"]] == ["later"]


@pytest.mark.both_stores
def test_a_journal_of_version_30_opens_whole(office, folder, stack, postgres, database):
    payer = Payer(office, folder, stack, database)
    if database:
        postgres.sql((FILES / "30/journal.sql").read_text(), database)
    else:
        shutil.copytree(FILES / "30/signer", payer.state)
    payer.start()
    assert [payer.payment(name)["state"] for name in ("INV-0", "INV-1")] == ["outcome_unknown", "mined"]
    assert payer.restorations() >= 1 and payer.metric("journal_usable") == 1


def test_a_journal_of_version_31_opens_whole(office, folder, stack):
    payer = Payer(office, folder, stack)
    shutil.copytree(FILES / "31/signer", payer.state)
    assert dict(states(payer.start())) == {"priced": "sent", "own": "sent"}
