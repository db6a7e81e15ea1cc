# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""How long a signer takes to catch up after a failover that loses 20 payments, with a short and a long history."""

import argparse
import contextlib
import pathlib
import statistics
import time

from bench_nodes import open_office
from instances import wait_until
from payer import Payer
from postgres import running_postgres

HISTORY, LOST, FAILOVERS = 100, 20, 3


def pay(payer: Payer, count: int) -> None:
    for number in range(count):
        payer.pay(name := f"invoice {len(payer.gateway.signed)}")
        if number % 50 == 49:
            payer.node.mine()
    payer.settle()
    payer.until("they are final", lambda: payer.payment(name)["final"])


def time_to_resume(payer: Payer) -> float:
    """From the start of a signer on the promoted replica."""
    def resumptions() -> int:
        return payer.log().count("has been recovered from the audit log")

    before, start = resumptions(), time.monotonic()
    payer.start()
    wait_until("it has caught up", lambda: resumptions() > before, 0.005)
    return time.monotonic() - start


def seconds(folder: pathlib.Path, history: int) -> float:
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(running_postgres())
        payer = Payer(open_office(stack, folder / f"office-{history}"), folder, stack, server.new_database()).start()
        pay(payer, history)
        times = []
        for _ in range(FAILOVERS):
            payer.passes_log(server)
            server.copy_disk("-R")
            pay(payer, LOST)
            payer.kill()
            server.start_from_copy()
            server.sql("SELECT pg_promote()")
            times.append(time_to_resume(payer))
        return statistics.median(times)


def measure(_chosen: argparse.Namespace, folder: pathlib.Path) -> dict[str, float]:
    short, long = (seconds(folder, history) for history in (HISTORY, 10 * HISTORY))
    return {"catch_up_seconds": short, "tenfold_catch_up_ratio": long / short}
