# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure the calls that token payments cost a node, on the three families side by side.

Each measurement has its own signer, wallet and chain. The signer has its default settings.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import hashlib
import pathlib
import time
from collections.abc import Callable

from chain_payer import ChainOffice
from company import PRODUCTION, Company
from evm import DOLLAR
from instances import LONG_PATIENCE, Failure, wait_until
from ledgers import EVM, Ledger, Solana, Tron
from members import Members
from provider import Plan, Provider
from signer_process import running_signer

ROWS, LIMITED_ROWS, FROZEN_PAYMENTS = 1000, 200, 3
UNLIMITED, LIMITED = Plan(), Plan(calls=15, latency=0.1)
BACKOFF_SECONDS, FREEZE_SECONDS = 60, 180
BLOCK_SECONDS = {EVM: 2, Solana: 0.2, Tron: 3}  # The first is Base's.
EVM_FINALITY = 12  # blocks. Base's own finality would take a quarter of an hour.


def new_rows(ledger: Ledger, name: str, count: int, dollars: int = 1) -> list[dict[str, str]]:
    """Each has a new recipient."""
    return [{"id": each, "to": ledger.address_of(hashlib.sha256(each.encode()).digest()),
             "amount": f"{dollars} {ledger.token}"} for each in (f"{name}-{number}" for number in range(count))]


def write_list(trial: Company, name: str, rows: list[dict[str, str]]) -> str:
    """Return the name of the file."""
    trial.write(f"{name}.csv", "id,to,amount\n" + "".join(f"{','.join(row.values())}\n" for row in rows))
    return f"{name}.csv"


class Account:
    """A funded wallet with its signer, whose node is behind a provider."""

    def __init__(self, stack: contextlib.ExitStack, office: ChainOffice, family: type[Ledger], purpose: str,
                 plan: Plan = UNLIMITED, block_seconds: float | None = None) -> None:
        self.office, self.ledger, self.name = office, family(stack), f"{purpose}_{family.network}"
        ledger, wallet = self.ledger, office.members.caller(office.instance, seed_type="hot", seed_data=self.name)
        if family is EVM:
            ledger.node.chain.finality = EVM_FINALITY
        ledger.deposit(wallet.call("/derive-address", chain=ledger.network)["address"], 10**8, 100 * ledger.float)
        stack.enter_context(ledger.node.mining(block_seconds or BLOCK_SECONDS[family]))
        self.provider = stack.enter_context(Provider(ledger.node, plan).running())
        self.signer = stack.enter_context(running_signer(
            office.trial, office.instance.url, "--type", "hot", "--data", self.name, "--caller", "payouts.pem",
            "--node", f"{ledger.name}={self.provider.url}", "--state", self.name))
        self.take_calls()

    def take_calls(self) -> collections.Counter[str]:
        """Those that the node has served since the last time."""
        with self.provider.lock:
            calls, self.provider.served = self.provider.served, collections.Counter()
        return calls

    def rows(self, count: int, dollars: int = 1) -> list[dict[str, str]]:
        return new_rows(self.ledger, self.name, count, dollars)

    def order(self, row: dict[str, str]) -> None:
        if "state" not in (response := self.signer.ask("payments", row)[1]):
            raise Failure(f"{row['id']} was refused: {response}")

    def payment(self, row: dict[str, str]) -> dict:
        return self.signer.ask(f"payments/{row['id']}")[1]

    def send_command(self, rows: list[dict[str, str]]) -> str:
        return f"renclave send --file {write_list(self.office.trial, self.name, rows)} --signer {self.signer.url}"

    def send(self, rows: list[dict[str, str]]) -> None:
        self.office.trial.run(self.office.instance.url, f"{self.send_command(rows)} --yes --timeout {LONG_PATIENCE}")

    def calls_until_final(self, rows: list[dict[str, str]]) -> collections.Counter[str]:
        for row in rows:
            wait_until(f"{row['id']} is final", lambda row=row: self.payment(row)["final"], 0.2, LONG_PATIENCE)
        calls = self.take_calls()
        self.check(rows)
        return calls

    def check(self, rows: list[dict[str, str]]) -> None:
        if any(self.ledger.dollars(row["to"]) != int(row["amount"].split()[0]) * DOLLAR for row in rows):
            raise Failure(f"not each recipient of {self.name} was paid once")

    def figure(self, value: float, calls: collections.Counter[str], remark: str = "") -> dict:
        methods = "".join(f"{count:9} {method}\n" for method, count in calls.most_common())
        print(f"\n{self.name}: {calls.total()} calls{remark}\n{methods}", end="", flush=True)
        return {f"node_{self.name}": value, f"node_{self.name}_calls": dict(calls)}


def one_payment(account: Account) -> dict:
    """It is the signer's first, so it includes the checks of the node at first use."""
    rows = account.rows(1)
    account.order(rows[0])
    calls = account.calls_until_final(rows)
    return account.figure(calls.total(), calls)


def long_list(account: Account) -> dict:
    rows = account.rows(ROWS)
    account.send(rows)
    calls = account.calls_until_final(rows)
    return account.figure(calls.total() / ROWS, calls, f" for {ROWS} rows")


def limited_list(account: Account) -> dict:
    """Until `renclave send` exits. Refused calls aren't counted, because they would improve the figure."""
    rows, began = account.rows(LIMITED_ROWS), time.monotonic()
    account.send(rows)
    seconds, calls = time.monotonic() - began, account.take_calls()
    account.check(rows)
    return account.figure(seconds / (calls.total() / LIMITED.calls), calls,
                          f" for {LIMITED_ROWS} rows in {seconds:.0f} s; {account.provider.refused.total()} refused")


def frozen_payments(account: Account) -> dict:
    """The calls in a minute, once the signer has had time to back off."""
    rows = account.rows(FROZEN_PAYMENTS)
    for row in rows:
        account.order(row)
    account.take_calls()
    time.sleep(BACKOFF_SECONDS)
    early = account.take_calls().total()
    time.sleep(FREEZE_SECONDS)
    calls = account.take_calls()
    if any((each["state"], each.get("reason")) != ("waiting", "frozen") for each in map(account.payment, rows)):
        raise Failure(f"not each payment of {account.name} waits for the freeze to end")
    return account.figure(calls.total() * 60 / FREEZE_SECONDS, calls,
                          f" in {FREEZE_SECONDS} s, after {early} in the first {BACKOFF_SECONDS} s")


def open_office(stack: contextlib.ExitStack, folder: pathlib.Path) -> ChainOffice:
    trial = Company(folder, PRODUCTION | {"LOG_LEVEL": "info"})
    instance = stack.enter_context(trial.unlocked("first", AUDIT_FILE=str(folder / "audit.jsonl")))
    return ChainOffice(Members(trial, instance), instance)


def measure(_chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with concurrent.futures.ThreadPoolExecutor(4 * len(BLOCK_SECONDS)) as pool, contextlib.ExitStack() as stack:
        def start(work: Callable[[Account], dict], plan: Plan = UNLIMITED) -> list[concurrent.futures.Future]:
            accounts = [Account(stack, office, family, work.__name__, plan) for family in BLOCK_SECONDS]
            return [pool.submit(work, each) for each in accounts]

        office, frozen = open_office(stack, folder / "open"), open_office(stack, folder / "frozen")
        waiting = [Account(stack, frozen, family, frozen_payments.__name__) for family in BLOCK_SECONDS]
        frozen.trial.run(frozen.instance.url, "renclave freeze --as carol --yes")
        freezes = [pool.submit(frozen_payments, each) for each in waiting]
        # The long lists take all the CPU, so they start after the figures that depend on time.
        figures = [each.result() for each in start(one_payment) + start(limited_list, LIMITED)]
        figures += [each.result() for each in start(long_list) + freezes]
    return {name: value for each in figures for name, value in each.items()}
