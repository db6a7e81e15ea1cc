# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The commands and programs of docs/guides/deposits.md run as printed."""

import contextlib
import datetime
import re
import sqlite3
import sys

import pytest
import renclave_client as client
from client_trial import PACKAGE, marked_code
from evm import DOLLAR
from instances import ROOT
from node_project import installed_client
from sandbox import run_in_sandbox
from signer_process import run_with_client

PAGE = "docs/guides/deposits.md"


def blocks(mark, language):
    return re.findall(rf"(?s)<!-- {mark} -->\n```{language}\n(.*?)```", (ROOT / PAGE).read_text())


def sql(folder, statement, *values):
    with contextlib.closing(sqlite3.connect(folder / "backend.db")) as database, database:
        return database.execute(statement, values).fetchall()


def test_the_first_example_books_its_deposit_once_and_the_sandbox_sweeps_it(folder):
    (folder / "page.py").write_text(marked_code(PAGE))
    pay, show = blocks("run", "sh")
    printed = run_in_sandbox(folder, f"""
        reaches() {{
            until [[ $(curl -s "${{RENCLAVE_SIGNER}}deposits") == *'"state":"'$1'"'* ]]; do sleep 0.1; done
        }}
        {pay}
        reaches received
        for _ in 1 2; do PYTHONPATH='{PACKAGE}/src' '{sys.executable}' -B page.py; done
        reaches swept
        {{ {show} }} >shown""")
    assert printed.count("credited 100 USDC") == 1 and "swept" in (folder / "shown").read_text()
    assert sql(folder, "SELECT customer, amount FROM deposits") == [(42, "100 USDC")]


def test_a_backend_switches_from_its_scanner_without_doubling_or_missing_a_deposit(watch):
    trial, token = watch.business.trial, watch.ledger.token
    scanned, missed = watch.pay(1, 100), watch.pay(2, 30)
    sql(trial.home, "CREATE TABLE scanned (chain, transaction_id, customer, symbol, quantity)")
    sql(trial.home, "INSERT INTO scanned VALUES (?, ?, 1, ?, '100.00')", watch.ledger.name, scanned, token)
    trial.write("loop.py", marked_code(PAGE))
    trial.write("switch.py", blocks("switch", "python")[0])
    for block in watch.node.chain.blocks:
        block.time -= 60
    since = datetime.datetime.fromtimestamp(watch.node.chain.head.time + 1, datetime.UTC)
    watch.start(since=f"{since:%FT%TZ}", sweep_at=20)

    def run(program):
        return run_with_client(trial, watch.signer, program)

    run("loop.py")
    watch.until("both are held", lambda: len(watch.deposits(state="held")) == 2)
    watch.pay(1, 7)
    watch.until("a later one is offered", watch.received)
    name, = (each["id"] for each in watch.deposits(transaction_id=missed))
    assert run("switch.py") == f"{name} has 30 {token} of which the scanner booked 0\n"
    watch.run(f"deposits release {name} --yes")
    run("loop.py")
    watch.until("all is swept", lambda: watch.ledger.dollars(watch.business.hot) == 137 * DOLLAR)
    assert sorted(sql(trial.home, "SELECT customer, amount FROM deposits")) == [
        (1, f"0 {token}"), (1, f"7 {token}"), (2, f"30 {token}")]


def test_both_clients_hold_and_credit_and_get_events_that_name_no_payment(watch, once):
    first, second = (each["id"] for each in (watch.start().receive(1, 100), watch.receive(2, 50)))
    signer = client.Signer(watch.signer.url)
    assert (signer.watched_address(2).address, signer.highest_watched()) == (watch.business.deposit_address(2), 2)
    assert (signer.hold(first).state, signer.credit(first).state, signer.deposit(first).senders) == (
        "held", "credited", [watch.ledger.address_of(watch.ledger.CUSTOMER)])
    for kind, call in ((client.DepositConflict, lambda: signer.hold(first)),
                       (client.UnknownDeposit, lambda: signer.credit(f"dep_{'0' * (len(first) - 4)}")),
                       (client.InvalidRequest, lambda: signer.watched_address(1, chain="tron")),
                       (client.InvalidRequest, lambda: signer.watched_address(250_001)),
                       (client.InvalidRequest, lambda: next(signer.deposits(state="received")))):
        with pytest.raises(kind):
            call()
    events = [(each.type, each.deposit_id, each.data.id) for each in signer.events().events]
    assert events == [("deposit.received", name, None) for name in (first, second)]
    assert installed_client(once).run("""
        const states = [(await signer.hold(given.id)).state, (await signer.credit(given.id)).state];
        return [states, (await failure(() => signer.hold(given.id))).name];
        """, url=watch.signer.url, id=second) == [["held", "credited"], "DepositConflict"]
