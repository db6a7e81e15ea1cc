# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Count a signer's round trips to PostgreSQL, at a relay, and time a list with a distant database."""

import argparse
import contextlib
import pathlib
import time
import uuid
from collections.abc import Iterator
from statistics import median

from bench_lists import ROWS, pay_list
from bench_payments import Sender, sender
from bench_production import TRANSACTION
from database_relay import DatabaseRelay, relayed
from instances import wait_until
from postgres import running_postgres

DISTANCE = 0.02  # seconds that are added to a round trip
IDLE_SECONDS = 30


@contextlib.contextmanager
def distant(folder: pathlib.Path, delay: float, *options: str) -> Iterator[tuple[Sender, DatabaseRelay]]:
    with running_postgres("/var/tmp") as server, relayed(server.new_database(), delay) as relay, \
            sender(folder, database=relay.url, options=options) as own:
        wait_until("the signer is ready", lambda: own.signer.ask("ready")[0] == 200)
        yield own, relay


def single_payment(own: Sender, relay: DatabaseRelay) -> int:
    before = relay.trips
    payment = own.signer.ask("payments", {"id": str(uuid.uuid4()), "to": TRANSACTION["to"], "amount": "0.01 ETH"})[1]
    trips = relay.trips - before
    own.hashes.append(payment["transaction_id"])
    own.payouts.transfers += 1
    wait_until("it is final", lambda: own.is_final(payment["id"]), 1)
    return trips


def pay_run(folder: pathlib.Path, delay: float) -> tuple[float, float]:
    """The round trips for each row until it is final, and the time of `renclave send`."""
    with distant(folder, delay) as (own, relay):
        before = relay.trips
        seconds = pay_list(own, ROWS)["seconds"]
        return (relay.trips - before) / ROWS, seconds


def measure(_chosen: argparse.Namespace, folder: pathlib.Path) -> dict[str, float]:
    figures = {}
    for name, delay in ("local", 0), ("distant", DISTANCE):
        figures[f"{name}_row_trips"], figures[f"{name}_list_seconds"] = pay_run(folder / name, delay)
    with distant(folder / "single", DISTANCE) as (own, relay):
        figures["payment_trips"] = median(single_payment(own, relay) for _ in range(3))
    # Without events, nothing is posted.
    webhook = "--webhook", "http://127.0.0.1:1", "--webhook-secret-file", str(folder / "secret")
    with distant(folder / "idle", 0, *webhook) as (_, relay):
        before = relay.trips
        time.sleep(IDLE_SECONDS)
        return figures | {"idle_trips": (relay.trips - before) / IDLE_SECONDS}
