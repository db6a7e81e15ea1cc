# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure token payments and sweeps with a rented node. Each case has its own enclave, wallet and chain."""

import argparse
import concurrent.futures
import contextlib
import functools
import json
import pathlib
import re
import subprocess
import time

from approvers import approval_of
from bench_distance import BLOCK_SECONDS, DISTANT, DistantBusiness, Stopwatch, longest_silence, measure_cases, started
from bench_lists import cpu_seconds
from bench_nodes import Account, new_rows, open_office
from bench_payday import approve
from evm import DOLLAR
from instances import Failure, wait_until
from ledgers import Ledger
from provider import in_sequence

BROADCASTS = {"eth_sendRawTransaction", "sendTransaction", "wallet/broadcasthex"}
NEEDS_APPROVAL = 1001  # dollars
ARRIVALS = 0.03, 0.3, 0.6  # the parts of a list that are signed when a single payment arrives
NODE_RATE = 15
PAY_RUN_PATIENCE = 3600  # seconds, as long as `renclave send` waits


def open_account(stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger]) -> Account:
    return Account(stack, open_office(stack, folder), family, "payouts", DISTANT, BLOCK_SECONDS)


def sending(account: Account, rows: list[dict[str, str]],
            options: str = "--yes") -> contextlib.AbstractContextManager[subprocess.Popen]:
    return started(account.office.trial, account.office.instance.url, f"{account.send_command(rows)} {options}")


def signed_ids(account: Account) -> list[str]:
    """In the order of the audit log."""
    lines = pathlib.Path(account.office.instance.settings["AUDIT_FILE"]).read_text().split("\n")[:-1]
    return [json.loads(line)["payment_id"] for line in lines if '"kind":"signature"' in line]


def approve_all(account: Account, count: int, watch: Stopwatch, idle: list[float]) -> None:
    """The watch restarts before the approvals are sent."""
    office = account.office
    wait_until("the rows wait", lambda: len(office.waiting()) == count, 2, PAY_RUN_PATIENCE)
    idle.append(time.monotonic())
    decisions = [{"request": name} | office.dora.sign(approval_of(entry["text"]))
                 for name, entry in office.inbox.all().items() if entry["state"] == "waiting"]
    watch.restart()
    idle.append(watch.began)
    approve(office.inbox, decisions)


def rows_ahead(account: Account, row: dict[str, str], place: float) -> int:
    """Order a payment after this many broadcasts. Return how many others are signed between then and its signature."""
    wait_until("the list is under way", lambda: sum(account.provider.served[each] for each in BROADCASTS) >= place,
               0.05, PAY_RUN_PATIENCE)
    before = len(signed_ids(account))
    account.order(row)
    wait_until("the single payment is signed", lambda: row["id"] in signed_ids(account), 0.5, PAY_RUN_PATIENCE)
    return signed_ids(account).index(row["id"]) - before


def pay_run(stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger], count: int,
            is_approved: bool = False) -> dict:
    """Until `renclave send` exits, when all rows are mined. CPU and `row_calls` count until they are final."""
    account = open_account(stack, folder, family)
    rows = account.rows(count, NEEDS_APPROVAL if is_approved else 1)
    singles = new_rows(account.ledger, "single", len(ARRIVALS))
    cpu = cpu_seconds(account.signer.process.pid)
    with concurrent.futures.ThreadPoolExecutor(1) as pool, sending(account, rows) as process:
        watch, idle = Stopwatch(account.provider), []
        command = pool.submit(lambda: {"silence": longest_silence(process, idle=idle)} | watch.read())
        if is_approved:
            approve_all(account, count, watch, idle)
        ahead = max(rows_ahead(account, row, part * count) for row, part in zip(singles, ARRIVALS))
        figures = command.result() | {"rows_ahead": ahead}
    calls = account.calls_until_final(rows[-1:] + singles)
    cpu = cpu_seconds(account.signer.process.pid) - cpu
    account.check(rows + singles)
    return figures | {"row_trips": figures["trips"] / count, "row_calls": calls.total() / count,
                      "row_cpu_ms": 1000 * cpu / count}


def trips_to_broadcast(account: Account, row: dict[str, str]) -> list[list[str]]:
    """The calls of the trips in sequence, with the broadcast itself."""
    began = time.monotonic()
    account.order(row)
    account.calls_until_final([row])
    trips = [each for each in account.provider.trips if each.began >= began]
    broadcast = next(each for each in trips if BROADCASTS.intersection(each.names))
    earlier = in_sequence([each for each in trips if each.ended <= broadcast.began])
    return [each.names for each in (*earlier, broadcast)]


def payment(stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger], _count: int) -> dict:
    """Each finds the signer idle. The first also checks the node and the token. `trips` is the worst of the others."""
    account = open_account(stack, folder, family)
    watch, series = Stopwatch(account.provider), []
    for row in account.rows(3):
        series.append(trips_to_broadcast(account, row))
        time.sleep(2 * BLOCK_SECONDS)
    return {"first_trips": len(series[0]), "trips": max(map(len, series[1:])), "methods": watch.read()["methods"]}


def dry_run(stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger], count: int) -> dict:
    account = open_account(stack, folder, family)
    with sending(account, account.rows(count // 5), "--dry-run") as process:
        watch = Stopwatch(account.provider)
        return {"silence": longest_silence(process)} | watch.read()


def flushes(stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger], count: int) -> dict:
    """Of the signer's whole process, until the rows are final. Tracing slows it, so no other case does that."""
    account, trace = open_account(stack, folder, family), folder / "flushes.txt"
    rows = account.rows(count // 5)
    with subprocess.Popen(["strace", "-f", "-e", "trace=fsync,fdatasync", "-o", trace, "-p",
                           str(account.signer.process.pid)], stderr=subprocess.PIPE, text=True) as tracer:
        try:
            if "attached" not in (response := tracer.stderr.readline()):
                print(f"\nDisk flushes aren't counted, because that requires root: {response}", end="")
                return {"methods": {}}
            account.send(rows)
            calls = account.calls_until_final(rows)
        finally:
            tracer.terminate()
    return {"row": len(re.findall(r"sync\(", trace.read_text())) / len(rows), "methods": dict(calls.most_common())}


def sweep(stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger], count: int,
          options: str = "") -> dict:
    """With the command's own signer, until it exits."""
    business, deposits = DistantBusiness(stack, folder, family), count // 10
    business.write_deposits(deposits, deposits)
    before = business.ledger.dollars(business.hot)
    figures = business.timed(business.sweep_command(f"--file deposits.txt {options}"))
    if business.ledger.dollars(business.hot) - before != 50 * DOLLAR * deposits:
        raise Failure("not each deposit was swept")
    return figures | {"deposit_calls": figures["calls"] / deposits}


CASES = {"list": pay_run, "approved_list": functools.partial(pay_run, is_approved=True), "payment": payment,
         "dry_run": dry_run, "flushes": flushes, "sweep": sweep,
         "limited_sweep": functools.partial(sweep, options=f"--node-rate {NODE_RATE}")}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    return measure_cases(CASES, chosen, folder, "rented")
