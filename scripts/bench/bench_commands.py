# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Time the other commands and calls that use a node, on a usual input and on ten times that."""

import argparse
import contextlib
import functools
import pathlib
import shutil
from collections.abc import Callable, Iterator

from bench_distance import DISTANT, Case, DistantBusiness, measure_cases
from bench_nodes import new_rows, write_list
from bookkeeping import PAYOUTS
from instances import Failure, wait_until
from ledgers import Ledger
from signer_process import Signer, running_signer


def own_signer(business: DistantBusiness) -> str:
    return f"--wallet hot {business.node} {PAYOUTS}"


def list_command(business: DistantBusiness, rows: int) -> str:
    file = write_list(business.trial, "list", new_rows(business.ledger, "INV", rows))
    return f"renclave send --file {file} {own_signer(business)}"


def pay_nearby(business: DistantBusiness, rows: int) -> None:
    """Give the log and the chain a history, without the delay."""
    business.provider.plan = DISTANT._replace(latency=0)
    with business.ledger.mining():
        business.run(f"{list_command(business, rows)} --yes")
    business.finalize()
    business.provider.plan = DISTANT


@contextlib.contextmanager
def service(business: DistantBusiness, wallets: int = 1) -> Iterator[Signer]:
    more = [word for number in range(1, wallets) for word in ("--type", "deposit", "--data", str(number))]
    with running_signer(business.trial, business.instance.url, "hot", *more, *business.node.split(),
                        *PAYOUTS.split()) as signer:
        wait_until("the signer is ready", lambda: signer.ask("ready")[0] == 200)
        yield signer


def send_one(business: DistantBusiness, _size: int) -> dict:
    return business.timed(f"renclave send 1 {business.ledger.token} --to Ann --id INV-1 --yes {own_signer(business)}")


def send_list(business: DistantBusiness, rows: int) -> dict:
    return business.timed(f"{list_command(business, rows)} --yes")


def send_again(business: DistantBusiness, rows: int) -> dict:
    """A list that is already paid."""
    pay_nearby(business, rows)
    return send_list(business, rows)


def check_list(business: DistantBusiness, rows: int) -> dict:
    return business.timed(f"{list_command(business, rows)} --dry-run")


def balance(business: DistantBusiness, wallets: int) -> dict:
    business.write_deposits(wallets, 1)
    return business.timed(f"renclave balance --deposits deposits.txt {business.node} {PAYOUTS}")


def sweep_few(business: DistantBusiness, wallets: int) -> dict:
    """One wallet in a hundred has a deposit."""
    business.write_deposits(wallets, max(1, wallets // 100))
    return business.timed(business.sweep_command("--file deposits.txt"))


def sweep_job(business: DistantBusiness, wallets: int) -> dict:
    """Through a running signer. Each wallet has a deposit."""
    business.write_deposits(wallets, wallets)
    with service(business) as signer:
        return business.timed(f"renclave sweep {business.ledger.token} --file deposits.txt --to hot --gas-from hot "
                              f"--signer {signer.url}")


def recover(business: DistantBusiness, payments: int) -> dict:
    """After the loss of the journal."""
    pay_nearby(business, payments)
    shutil.rmtree(business.trial.home / "state/renclave/signer")
    return business.timed(f"renclave payments recover {own_signer(business)}")


def confirm(business: DistantBusiness, payments: int) -> dict:
    pay_nearby(business, payments)
    return business.timed(f"renclave payments confirm --yes {own_signer(business)}")


def reconcile(business: DistantBusiness, payments: int) -> dict:
    """Without a start, a result is incomplete, which has the exit code 3."""
    pay_nearby(business, payments)
    return business.timed(f"renclave audit reconcile {business.node} --statement month", (0, 3))


def reconcile_deposits(business: DistantBusiness, wallets: int) -> dict:
    business.write_deposits(wallets, 1)
    return business.timed(f"renclave audit reconcile {business.node} --deposits deposits.txt {PAYOUTS}", (0, 3))


def doctor(business: DistantBusiness, _size: int) -> dict:
    """A mock's short history can fail a check."""
    pay_nearby(business, 1)
    return business.timed(f"renclave doctor {business.node}", (0, 1))


def start_and_balances(business: DistantBusiness, wallets: int) -> dict:
    """From a signer's start until its response to `GET balances`."""
    with business.mining() as watch, service(business, wallets) as signer:
        ready = watch.read()["seconds"]
        if (response := signer.ask("balances"))[0] != 200:
            raise Failure(f"the balances weren't read: {response}")
        return {"ready_seconds": ready} | watch.read()


# The usual input of each, when a pay run has 1,000 rows. Those with 0 have no input that grows.
USUAL = {send_one: 0, send_list: 20, send_again: 20, check_list: 20, balance: 100, sweep_few: 100, sweep_job: 10,
         recover: 20, confirm: 20, reconcile: 20, reconcile_deposits: 100, doctor: 0, start_and_balances: 3}


def measure_one(work: Callable[[DistantBusiness, int], dict], size: int, stack: contextlib.ExitStack,
                folder: pathlib.Path, family: type[Ledger], rows: int) -> dict:
    size = max(1, size * rows // 1000)
    return {"input": size} | work(DistantBusiness(stack, folder, family), size)


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    cases: dict[str, Case] = {}
    for work, usual in USUAL.items():
        cases[work.__name__] = functools.partial(measure_one, work, usual)
        if usual:
            cases[f"tenfold_{work.__name__}"] = functools.partial(measure_one, work, 10 * usual)
    return measure_cases(cases, chosen, folder, "commands")
