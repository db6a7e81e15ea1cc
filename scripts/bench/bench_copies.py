# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure what second copies cost: of the audit log, of the inbox, and a journal in PostgreSQL."""

import argparse
import contextlib
import os
import pathlib
import re
import signal
import unittest.mock
from collections.abc import Iterator

import bench_payments
from approvers import Inbox, Office
from bench_load import compare, ratio
from bench_production import Payouts, production
from fleet_faults import wait_for_copies
from instances import Failure, Instance
from postgres import running_postgres

WAITING, GATEWAYS = 120, 5


@contextlib.contextmanager
def peers_of(payouts: Payouts, count: int) -> Iterator[list[Instance]]:
    """Further instances, which have joined. Their files are beside those of the first."""
    first = payouts.instance
    disk = pathlib.Path(first.settings["AUDIT_FILE"]).parent
    peers = [payouts.trial.new_instance(f"peer{place}", AUDIT_FILE=f"{disk}/peer{place}.jsonl")
             for place in range(count)]
    settings = {"PEERS": ",".join(each.url for each in (first, *peers)), "READY_STATE": "ReadyToSign",
                "EXPECTED_QUORUM_KEY": payouts.members.quorum_key}
    first.restart("gateway", **settings)
    with contextlib.ExitStack() as stack:
        for each in peers:
            each.settings |= settings
            stack.enter_context(each.running())
        yield peers
        first.kill("gateway")  # or it would hand its grant to a peer
        first.start("gateway")
        first.wait()


def copying(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The peers run only during their own turns, so what one turn leaves to copy counts in the next."""
    def send(number: int) -> None:
        for each in peers:
            each.processes["gateway"].send_signal(number)

    @contextlib.contextmanager
    def peers_running() -> Iterator[None]:
        send(signal.SIGCONT)
        yield
        send(signal.SIGSTOP)

    with production(folder / "alone") as alone, production(folder / "copied") as copied, peers_of(copied, 2) as peers:
        loads = {"two peers copy": copied.singles(), "no peers": alone.singles()}
        loads["two peers copy"].beside = peers_running
        try:
            runs = compare(loads, chosen.rounds, min(8 * chosen.seconds, 10))
        finally:
            send(signal.SIGCONT)
        wait_for_copies(copied.instance, *peers)
    return {"copying_runs": runs, "copying_ratio": ratio(*runs.values())}


def postgres(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with running_postgres("/var/tmp") as server, \
            bench_payments.sender(folder / "postgres", database=server.new_database()) as remote, \
            bench_payments.sender(folder / "sqlite") as local:
        runs = bench_payments.in_turns({"PostgreSQL": remote, "SQLite": local}, chosen, with_ids=True)
    return {"postgres_runs": runs, "postgres_ratio": ratio(*runs.values())}


def bytes_for_waiting_batch(folder: pathlib.Path) -> int:
    """What all gateways send to their disks."""
    def written() -> int:
        texts = [pathlib.Path(f"/proc/{each.processes['gateway'].pid}/io").read_text() for each in instances]
        return sum(int(re.search(r"(?m)^write_bytes: (\d+)", text)[1]) for text in texts)

    with production(folder, has_rules=False) as payouts:
        office = Office(payouts.members, payouts.instance)
        office.load()
        with peers_of(payouts, GATEWAYS - 1) as peers:
            instances = [payouts.instance, *peers]
            before = written()
            office.wallet.call("/sign/batch", requests=[office.payment() for _ in range(WAITING)])
            count = written() - before
            if {len(Inbox(each, **{"Renclave-Passed": "1"}).all()) for each in instances} != {WAITING}:
                raise Failure(f"not each gateway has the {WAITING} requests")
    return count


def inbox(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    if os.geteuid() != 0:
        print("The bytes written for the inbox are measured only by root.")
        return {}
    own = bytes_for_waiting_batch(folder / "own")
    print(f"\nBytes written for {WAITING} waiting requests: {own:,}")
    if not chosen.baseline:
        return {"inbox_bytes": own}
    with unittest.mock.patch.dict(os.environ, RENCLAVE_BIN_DIR=str(chosen.baseline)):
        other = bytes_for_waiting_batch(folder / "baseline")
    print(f"By the baseline: {other:,}")
    return {"inbox_bytes": own, "baseline_inbox_ratio": own / other}
