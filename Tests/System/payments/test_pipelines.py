# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A commit to PostgreSQL is one message with many statements, and a row of a checked list isn't looked up before it."""

import itertools
import struct

import pytest
from database_relay import relayed
from payer import Payer
from postgres import running_postgres

ROWS = [{"id": f"row {number}", "to": "Ann", "amount": f"0.00{number} ETH", "list": "May"} for number in range(1, 10)]


@pytest.fixture
def server(stack):
    return stack.enter_context(running_postgres())


@pytest.fixture
def relay(stack, server):
    return stack.enter_context(relayed(server.new_database()))


@pytest.fixture
def payer(office, folder, stack, relay):
    payer = Payer(office, folder, stack, f"{relay.url}?sslmode=disable").start()
    assert payer.signer.ask("payments/check", {"payments": ROWS})[0] == 200
    return payer


def ends_of_statements(data):
    """The offsets after each Execute message of the wire protocol."""
    ends, offset = [], 0
    while data[:1] in b"PB" and offset + 5 <= len(data):
        kind, length = struct.unpack_from(">cI", data, offset)
        offset += 1 + length
        ends += [offset] if kind == b"E" else []
    return ends


def test_a_connection_that_ends_between_the_statements_of_a_commit_pays_each_row_once(payer, relay):
    """The cut moves through the commits of attempts and of signatures. The last statement is the COMMIT."""
    cuts = []

    def cut_once(is_meant, place):
        def cut(data):
            if not is_meant(data) or not (ends := ends_of_statements(data)):
                return None
            relay.cut = lambda _: None
            cuts.append(place)
            return data[:ends[place]]
        relay.cut = cut

    kinds = (lambda data: b"waiting" in data and b"May" in data), (lambda data: b"sending" in data)
    for row, (is_meant, place) in zip(ROWS, itertools.product(kinds, (2, -2, -1)), strict=False):
        cut_once(is_meant, place)
        assert payer.signer.ask("payments", row)[1]["reason"] == "journal_unavailable"
        payer.until("it is paid", lambda row=row: "transaction_id" in payer.signer.ask("payments", row)[1])
    payer.until("the last is broadcast", lambda: len(payer.paid()) >= 6)
    assert len(cuts) == 6 and payer.paid() == [number * 10**15 for number in range(1, 7)]
    events = [each["data"]["id"] for each in payer.signer.ask("events")[1]["events"] if each["type"] == "payment.sent"]
    assert events == [row["id"] for row in ROWS[:6]]


def test_a_list_that_is_longer_than_one_write_is_checked_and_one_round_trip_records_each_step(payer, relay):
    rows = [ROWS[0] | {"id": f"long {number}"} for number in range(600)]
    payer.signer.ask("payments", rows[599])
    checked = payer.signer.ask("payments/check", {"payments": rows})[1]["payments"]
    assert ["payment" in each for each in checked] == [False] * 599 + [True]
    writes = []
    relay.cut = lambda data: writes.append(data) if b"long 0" in data else None
    assert payer.signer.ask("payments", rows[0])[1]["state"] == "sent"
    assert b"waiting" in writes[0] and b"sending" in writes[1]


def test_an_id_that_was_used_after_its_list_was_checked_is_not_signed(payer, relay, server):
    server.sql("INSERT INTO renclave.signed_ids VALUES ('row 1', '')", relay.url)
    assert [payer.signer.ask("payments", ROWS[0])[1]["reason"] for _ in range(2)] == ["busy", "id_conflict"]
    assert not payer.gateway.signed
    assert payer.signer.ask("payments", ROWS[1])[1] == payer.payment("row 2")
