# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A journal in PostgreSQL: the standby, a database that fails or goes back in time, and `payments move`."""

import json
import shutil
import signal

import pytest
from geth_node import SEND
from geth_pool import Refusal
from http_double import JSONServer
from instances import ROOT, free_port
from payer import Payer, raising
from postgres import PASSWORD, running_postgres


@pytest.fixture
def server(stack):
    return stack.enter_context(running_postgres())


@pytest.fixture
def payer(office, folder, stack, server):
    return Payer(office, folder, stack, server.new_database())


def is_ready(signer):
    return signer.ask("ready")[0] == 200


def switch(payer, signer):
    """Wait until this signer sends, and let the payer's calls go to it. Return the one before."""
    payer.until("it sends", lambda: is_ready(signer))
    before, payer.signer = payer.signer, signer
    return before


def renclave(payer, arguments, code=0):
    return payer.office.trial.run("", f"renclave payments {arguments}", code)


def recovers(payer, paid):
    """The journal lacks the payment "lost", with the value 2 and this hash."""
    payer.resumes().until("it is ready", lambda: is_ready(payer.signer))
    payer.node.hides_pool = False
    payer.settle()
    payer.reaches("lost", "mined")
    assert payer.pay("lost", 2) == paid
    payer.pay("new", 3)
    assert payer.paid() == [1, 2, 3]


def test_a_standby_answers_repeats_and_continues_open_payments_when_the_sender_dies(office, payer):
    first = payer.start().pay("first", 1)
    request = payer.order("large", "2 ETH")["request"]
    standby = payer.another_signer()
    sender, payer.signer = payer.signer, standby
    assert standby.ask("ready") == (503, {"status": "standby"}) and payer.metric("standby") == 1
    assert payer.pay("first", 1) == first and payer.refusal("second", 2)["reason"] == "address_in_use"
    sender.process.kill()
    office.approve(request)
    payer.is_broadcast("large")
    payer.pay("second", 2)
    assert sorted(payer.paid()) == [1, 2, 2 * 10**18] and payer.metric("standby") == 0


def test_the_webhook_gets_every_event_in_order_across_a_takeover(payer, folder, stack):
    def is_delivered():
        return [*dict.fromkeys(received)] == [each["id"] for each in payer.signer.ask("events")[1]["events"]]

    received, backend = [], stack.enter_context(JSONServer().running())
    backend.answer = lambda _method, _path, headers, _body: (received.append(headers["webhook-id"]), (200, b"{}"))[1]
    (secret := folder / "secret").touch(0o600)
    secret.write_text(f"whsec_{'A' * 44}\n")
    options = "--webhook", backend.url, "--webhook-secret-file", str(secret)
    payer.start(*options).pay("first", 1)
    standby = payer.another_signer(*options)
    payer.until("it is delivered", is_delivered)
    payer.kill()
    switch(payer, standby)
    payer.pay("second", 2)
    payer.settle()
    payer.until("all is delivered", lambda: payer.payment("second")["final"] and is_delivered())
    payer.until("none is left", lambda: payer.metric("undelivered_events") == 0)
    assert len({*received}) >= 4


def test_a_paused_signer_that_wakes_up_with_a_signature_sends_nothing(payer):
    payer.start().pay("first", 1)
    sleeper, standby = payer.signer, payer.another_signer()
    payer.gateway.on_signature = lambda _: sleeper.process.send_signal(signal.SIGSTOP)
    connection = payer.begin(payer.call("second", 2))
    switch(payer, standby)
    payer.gateway.on_signature = None
    assert payer.cancel("second")["cancelling"]  # the audit log has its signature
    payer.pay("third", 3)
    sleeper.process.send_signal(signal.SIGCONT)
    assert json.load(connection.getresponse())["error"]["data"]["reason"] in ("journal_unavailable", "address_in_use")
    connection.close()
    payer.until("it is a standby", lambda: sleeper.ask("ready")[1] == {"status": "standby"})
    assert {each.value for each in payer.node.offered} == {1, 3}
    payer.kill()
    switch(payer, sleeper).process.wait()
    payer.pay("fourth", 4)
    assert payer.paid() == [1, 3, 4] and payer.reaches("second", "cancelled")


def test_a_database_that_is_down_read_only_or_hanging_stops_sending_until_it_is_back(payer, server):
    def is_refused(name, words):
        payer.until("it has noticed", lambda: not is_ready(payer.signer))
        refusal = payer.ask(name, 9)["error"]
        assert refusal["data"]["reason"] == "journal_unavailable" and payer.metric("journal_usable") == 0
        payer.until("the log has the cause", lambda: words in payer.log())

    def continues(name, value):
        switch(payer, payer.signer)
        payer.pay(name, value)

    payer.start().pay("first", 1)
    server.crash()
    is_refused("down", "Connection refused")
    server.start()
    continues("down", 2)
    server.sql("ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()")
    is_refused("read-only", "read-only")
    server.sql("ALTER SYSTEM RESET default_transaction_read_only; SELECT pg_reload_conf()")
    continues("read-only", 3)
    with server.paused():
        is_refused("hanging", "has not responded")
    continues("hanging", 4)
    assert payer.paid() == [1, 2, 3, 4] and PASSWORD not in payer.log()


def test_a_promoted_replica_counts_as_a_restored_backup(payer, server):
    """The node hides its pool and the signer restarts, so only the timeline shows the loss."""
    payer.node.hides_pool = True
    payer.start().pay("first", 1)
    server.copy_disk("-R")
    paid = payer.pay("lost", 2)
    payer.kill()
    server.start_from_copy()
    assert payer.start().refusal("lost", 2)["reason"] == "journal_unavailable"
    server.sql("SELECT pg_promote()")
    recovers(payer, paid)


def test_a_restored_dump_counts_as_a_restored_backup(payer, server):
    payer.node.hides_pool = True
    payer.start().pay("first", 1)
    dump = server.dump(payer.database)
    paid = payer.pay("lost", 2)
    payer.kill()
    server.sql(dump, payer.database)
    recovers(payer.start(), paid)


def test_a_dump_that_is_loaded_into_the_new_journal_of_a_running_signer_counts_as_a_restored_backup(payer, server):
    payer.node.hides_pool = True
    payer.start().pay("first", 1)
    dump = server.run("pg_dump", *server.access, payer.database.rpartition("/")[2])
    paid = payer.pay("lost", 2)
    payer.kill()
    payer.database = server.new_database()
    payer.start()
    server.sql(f"\\set ON_ERROR_STOP off\n{dump}", payer.database)
    recovers(payer, paid)


def test_a_restored_disk_is_noticed_by_a_signer_that_has_outlived_it(payer, server):
    payer.node.hides_pool = True
    payer.start().pay("first", 1)
    server.copy_disk()
    paid = payer.pay("lost", 2)
    server.start_from_copy()
    recovers(payer, paid)


def test_a_moved_journal_keeps_its_payments_and_cursors_and_the_file_signs_nothing(office, payer):
    url, payer.database = payer.database, None
    first = payer.start().pay("first", 1)
    request = payer.order("large", "2 ETH", note="rent")["request"]
    move = f"move --state {payer.state} --to {url}"
    assert "A signer is using the journal" in renclave(payer, move, 1).stderr
    cursor = payer.signer.ask("events?limit=1")[1]["cursor"]
    payer.stop()
    listed = renclave(payer, f"list --json --state {payer.state}").stdout
    assert renclave(payer, move).stdout == "Moved and verified 2 payments.\n"
    assert renclave(payer, f"list --json --state {url}").stdout == listed
    assert "has been moved to PostgreSQL" in renclave(payer, move, 1).stderr
    assert (payer.state / "moved-to-postgresql").read_text() == ""
    assert payer.start().refusal("second", 2)["reason"] == "journal_unavailable"
    payer.stop()
    payer.database = url
    assert payer.start().pay("first", 1) == first
    assert payer.signer.ask(f"events?after={cursor}")[1]["events"][0]["data"]["id"] == "large"
    office.approve(request)
    payer.is_broadcast("large")
    assert payer.order("second", "0.1 ETH")["number"] == 3 and len(payer.paid()) == 3


def test_a_moved_journal_cannot_be_read_or_recovered_so_it_cannot_pay_an_id_again(payer, folder):
    shutil.copytree(ROOT / "Tests/Vectors/files/27/signer", payer.state)
    for command in ("list", "show row", f"backup {folder}/backup"):
        assert "has been moved to PostgreSQL" in renclave(payer, f"{command} --state {payer.state}", 1).stderr
    payer.database = None
    payer.start()
    for command in ("recover", "confirm --yes"):
        assert "has been moved to PostgreSQL" in payer.tool(command, code=1).stderr
    payer.stop()
    payer.journal.unlink()
    assert payer.start().refusal("row")["reason"] == "journal_unavailable"
    assert not payer.journal.exists() and not payer.gateway.signed


def test_an_interrupted_move_asks_to_be_repeated_and_never_overwrites_the_database(payer):
    shutil.copytree(ROOT / "Tests/Vectors/files/27/signer", payer.state)
    moved, moving = payer.state / "moved-to-postgresql", payer.state / "moving-to-postgresql"
    move = f"move --state {payer.state} --to {payer.database}"
    moved.rename(moving)
    assert "renclave payments move again" in renclave(payer, f"list --state {payer.state}", 1).stderr
    assert renclave(payer, move).stdout == "Moved and verified 2 payments.\n"
    moved.rename(moving)
    assert "The earlier move may have finished" in renclave(payer, move, 1).stderr
    moving.unlink()
    assert "Use an empty database" in renclave(payer, move, 1).stderr


def test_a_backup_of_the_database_is_a_file_from_which_a_signer_recovers(payer, folder):
    first = payer.start().pay("first", 1)
    assert "Copied 1 payment " in renclave(payer, f"backup {folder}/backup --state {payer.database}").stdout
    payer.settle()
    payer.kill()
    payer.state.mkdir()
    shutil.copy(folder / "backup", payer.journal)
    payer.database = None
    assert payer.start().resumes().pay("first", 1) == first


def test_a_signer_for_other_wallets_is_no_standby(payer):
    options = payer.start().own_options.replace(payer.wallet["seed_data"], "another wallet")
    said = payer.office.trial.run(payer.gateway.url, f"renclave signer {options} --listen 127.0.0.1:0", 1).stderr
    assert "in use by a signer for other wallets" in said
    payer.pay("invoice")


def test_a_dump_of_version_20_opens_whole(payer, server):
    files = ROOT / "Tests/Vectors/files"
    server.sql((files / "20/journal.sql").read_text(), payer.database)
    found = json.loads(renclave(payer, f"list --json --state {payer.database}").stdout)["payments"]
    for new, old in zip(found, json.loads((files / "19/signer/payments.json").read_text())["payments"], strict=True):
        assert all(new[key] == old[key] for key in ("id", "state", "final", "chain_id", "from"))
    events = json.loads((files / "19/signer/events.json").read_text())
    assert payer.start().resumes().signer.ask("events")[1]["events"][:len(events["events"])] == events["events"]
    assert payer.order("new")["number"] == len(found) + 1


def test_a_null_byte_in_the_message_of_a_node_stops_nothing(payer):
    payer.start().node.faults[SEND] = raising(Refusal("no\0way\1"))
    payer.order("first")
    payer.until("the journal has the message", lambda: "way" in payer.payment("first").get("explanation", ""))
    payer.node.faults.clear()
    payer.until("it is sent again", payer.node.pooled)
    assert payer.payment("fi\0rst")["reason"] == "unknown_payment" and "unusable" not in payer.log()


@pytest.mark.parametrize(("settings", "place", "is_verified"), [
    ("", "db.invalid:{port}/postgres?hostaddr=127.0.0.1", True),
    ("PGHOST=db.invalid", "/postgres?hostaddr=127.0.0.1&port={port}", True),
    ("", "db.invalid:{port}/postgres?hostaddr=127.0.0.1&sslmode=prefer", False),
    ("", "localhost:{port},127.0.0.1:{port}/postgres", False),
])
def test_a_server_on_another_host_is_verified_unless_the_url_names_a_mode(office, postgres, settings, place,
                                                                          is_verified):
    """`hostaddr` keeps the connection on this machine. Only a server that is accepted gets to check the password."""
    url = f"postgresql://signer:wrong@{place.format(port=postgres.port)}"
    said = " ".join(office.trial.run("", f"{settings} renclave payments --state '{url}'", 1).stderr.split())
    assert ("?sslrootcert=FILE" in said, "password authentication failed" in said) == (is_verified, not is_verified)


@pytest.mark.parametrize(("url", "words"), [
    ("postgresql://signer:hunter2@127.0.0.1:{port}/postgres", "password authentication failed"),
    ("postgresql://signer:hunter2@127.0.0.1:{closed}/postgres", "Connection refused"),
    ("postgresql://signer:hunter2%zz@127.0.0.1:{port}/postgres", "its URL is not valid"),
    ("postgresql://127.0.0.1:{port}/postgres?password=a&hunter2", "its URL is not valid"),
    ("postgresql://signer:a@hunter2@127.0.0.1:{port}/postgres", "write @ as %40"),
    ("postgresql://signer:hunter2/a@127.0.0.1:{port}/postgres", "write @ as %40"),
    ("postgresql://signer:hunter2/postgres", "must have the form postgresql://"),
    ("host=127.0.0.1 user=signer password=hunter2", "must be a directory or"),
    ("signer:hunter2@127.0.0.1/postgres", "must be a directory or"),
    ("postgresql//signer@127.0.0.1/postgres", "must be a directory or"),
    ("postgress://signer:hunter2@127.0.0.1:{port}/postgres", "must be a directory or"),
])
def test_no_error_shows_a_password(office, postgres, url, words):
    result = office.trial.run("", f"renclave payments --state '{url.format(port=postgres.port, closed=free_port())}'"
                              " || true")
    assert words in " ".join(result.stderr.split()) and "hunter2" not in result.stderr + result.stdout
