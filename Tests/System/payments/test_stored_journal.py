# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Journals with a past: that of an earlier release, and a long one."""

import contextlib
import json
import pathlib
import re
import shutil
import sqlite3

from instances import ROOT
from payer import ANN, BEN, reworded

SAMPLE = ROOT / "Tests/Vectors/files/12/signer"
SENDER = "0x0768113A760B13dB519651348595Db2dDe95c471"
FIELDS = "number", "id", "state", "to", "name", "amount", "note", "nonce", "confirmations", "reason", "goes_on"
PAYMENTS = [
    (8, "invoice-8", "stuck", ANN, None, None, None, 4, 0, None, None),
    (7, None, "sent", ANN, None, None, None, 3, 0, None, None),
    (6, None, "rejected", ANN, None, None, None, None, 0, "not_permitted", None),
    (5, "invoice-5", "cancelled", ANN, "Ann", "3 ETH", None, None, 0, None, None),
    (4, "invoice-4", "waiting", BEN, "Ben", "2 ETH", None, None, 0, "approval_required", True),
    (3, "invoice-3", "cancelled", ANN, None, None, None, 2, 13, None, None),
    (2, None, "mined", ANN, None, None, None, 1, 13, None, None),
    (1, "invoice-1", "mined", ANN, "Ann", "25 USD", "March", 0, 13, None, None)]
HASHES = {8: "0x36591c603c88952a04b80c7966059dda437af22e06066a88697d9a9f0d755bb6",
          7: "0x817d76e7d4637437a84602dd5e76f4c0dd32e58d468b80317353e52b1dcde0bf",
          3: "0x66eba4a1764030253950499ab67b367431d229fb1e41b73874c8e5f26c337006",
          2: "0xc01a3e046b75ed3fb3545877ee44e47fa42bdc93b62632cf978188d0db58c71d",
          1: "0x4db8a1eb563aec73e7eeeecddbec060f40ba8f82e43dc25768258ee0690a34ba"}


def test_a_signers_folder_of_version_12_opens_whole(office, payer):
    """Its record of the rules is renamed for the quorum of this test, whose rules have version 1."""
    shutil.copytree(SAMPLE, payer.state)
    record, = payer.state.glob("rules-*")
    record.rename(payer.state / f"rules-{office.members.quorum_key}")
    found = json.loads(office.trial.run("", f"renclave payments --state {payer.state} --json").stdout)["payments"]
    assert [tuple(map(each.get, FIELDS)) for each in found] == PAYMENTS
    assert {each["number"]: each["transaction_id"] for each in found if "transaction_id" in each} == HASHES
    assert {(each["chain_id"], each["from"]) for each in found} == {("1337", SENDER)}
    assert found[0]["explanation"] == 'The node refused the call. It says "txpool is full".'
    assert (found[4]["request"], found[4]["created"]) == ("d17109818e5cf75d858800305b04aa75",
                                                          "2026-12-29T05:33:51.153Z")

    assert payer.start().signer.ask("payments")[1]["payments"] == found
    assert payer.payment(HASHES[2]) == found[6] and payer.refusal("invoice-1")["reason"] == "id_conflict"
    assert payer.order("by name")["reason"] == "older_rules"
    shutil.rmtree(payer.state / f"rules-{office.members.quorum_key}")
    payer.pay("invoice-9", 9)
    assert payer.payment("invoice-9")["number"] == 9 and payer.paid() == [9]


def test_a_journal_of_version_13_opens_whole(payer):
    shutil.copytree(ROOT / "Tests/Vectors/files/13/signer", payer.state)
    newest, *found = payer.start().signer.ask("payments")[1]["payments"]
    assert newest["id"] == "invoice-9" and [tuple(map(each.get, FIELDS)) for each in found] == PAYMENTS
    with contextlib.closing(sqlite3.connect(payer.journal)) as journal:
        callers = journal.execute("SELECT number, caller FROM payments WHERE caller NOT NULL").fetchall()
    assert callers == [(9, "payouts")]


def test_a_journal_of_version_18_opens_whole(payer):
    source = ROOT / "Tests/Vectors/files/18/signer"
    payer.state.mkdir()
    shutil.copy(source / "payments.sqlite", payer.journal)
    found = payer.start().signer.ask("payments")[1]["payments"]
    for new, old in zip(found, json.loads((source / "payments.json").read_text())["payments"], strict=True):
        assert reworded(old).items() <= new.items() and new.keys() - reworded(old).keys() <= {"chain", "reason"}
    assert payer.refusal("mined")["reason"] == "id_conflict"
    payer.pay("new", 9)
    assert payer.paid() == [9]


def add_ended_payments(file, count):
    """Copies of the first payment and of its attempt, with other effects, hashes and far nonces."""
    changes = {"number": "i", "key": "i", "effect": "randomblob(32)", "repeat_mark": "NULL", "is_open": "0",
               "payment": "i", "slot": "i", "hash": "randomblob(32)"}
    with contextlib.closing(sqlite3.connect(file)) as journal, journal:
        for table, key in ("payments", "number"), ("attempts", "payment"):
            names = [name for _, name, *_ in journal.execute(f"PRAGMA table_info({table})")]
            columns = ", ".join(changes.get(name, name) for name in names)
            journal.execute("WITH RECURSIVE copies(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM copies LIMIT ?) "
                            f"INSERT INTO {table} SELECT {columns} FROM copies, {table} WHERE {key} = 1", [count])


def bytes_read(payer):
    return int(re.search(r"rchar: (\d+)", pathlib.Path(f"/proc/{payer.signer.process.pid}/io").read_text())[1])


def test_a_payment_reads_little_of_a_long_journal(payer):
    """Each of the two tables is larger than SQLite's cache of 2 MB, so a query that reads it reads the file."""
    first = payer.start().pay()
    payer.settle()
    payer.until("it is final", lambda: payer.payment(first)["final"])
    payer.stop()
    add_ended_payments(payer.journal, 50_000)
    before = bytes_read(payer.start())
    second = payer.pay(value=2)
    payer.node.mine()
    payer.reaches(second, "mined")
    assert bytes_read(payer) - before < 2_000_000
