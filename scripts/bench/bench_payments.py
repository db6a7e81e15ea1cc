# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure the payments of one address through the signer, behind a node that hides its pool."""

import argparse
import contextlib
import os
import pathlib
import random
import sqlite3
import tempfile
import time
import unittest.mock
import uuid
from collections.abc import Iterator
from statistics import median

from bench_load import ratio
from bench_production import TRANSACTION, Payouts, production
from evm_chain import CHAIN_ID, GWEI, unhex
from geth_node import GethNode
from instances import ROOT, Failure, wait_until
from signer_process import Signer, running_signer

BLOCK_SECONDS = 1
DEPTH = 12  # the blocks until a payment is final: by the node's word, and by a count in earlier releases
JOURNAL = 10_000  # payments in the smaller journal


class NodePayouts(Payouts):
    """The same rules, for the chain of the node."""

    coin = Payouts.coin | {"chain_id": CHAIN_ID}
    network = Payouts.network | {"chain_ids": [CHAIN_ID]}


class Sender:
    """One client, which leaves nonce, gas and prices to the signer, and pays again as soon as it has a hash."""

    signer: Signer

    def __init__(self, payouts: Payouts, node: GethNode, state: pathlib.Path | str) -> None:
        self.payouts, self.node, self.state, self.hashes = payouts, node, state, []
        node.hides_pool, node.chain.finality = True, DEPTH
        # The signer then chooses the prices of TRANSACTION, so that the budget can be checked.
        node.chain.base_fee = node.chain.head.base_fee = 29 * GWEI // 2
        self.address = payouts.members.caller(payouts.instance, seed_type="hot", seed_data="0").call(
            "/derive-address", chain="ethereum")["address"]
        node.set_balance(self.address, 10**24)

    @contextlib.contextmanager
    def running(self, *options: str) -> Iterator[None]:
        # All payments are equal. Earlier releases allow that without an option.
        if (allowing := "--allow-equal-transfers") in self.payouts.trial.run("", "renclave signer --help").stdout:
            options += (allowing,)
        with running_signer(self.payouts.trial, self.payouts.instance.url, "--type", "hot", "--data", "0", "--caller",
                            "payouts.pem", "--node", self.node.url, *options,
                            RENCLAVE_SIGNER_STATE=str(self.state)) as self.signer, self.node.mining(BLOCK_SECONDS):
            yield
        self.node.mine()
        if [each.hash for each in self.node.mined() if each.sender == self.address.lower()] != self.hashes:
            raise Failure(f"not each of the {len(self.hashes)} payments was mined once")

    def pay(self, has_id: bool) -> None:
        named = {"payment_id": str(uuid.uuid4())} if has_id else {}
        self.hashes.append(self.signer.result("eth_sendTransaction", named | {
            "from": self.address, "to": TRANSACTION["to"], "value": hex(int(TRANSACTION["value"]))}))
        self.payouts.transfers += 1

    def is_final(self, name: str) -> bool:
        """Earlier releases have no field for that."""
        payment = self.signer.ask(f"payments/{name}")[1]
        return payment.get("final", payment["confirmations"] >= DEPTH)

    def turn(self, seconds: float, with_ids: bool) -> dict:
        """The first payment is not timed, because no other is ahead of it. With ids, every second one has one."""
        self.pay(False)
        count, began = 0, time.perf_counter()
        while (elapsed := time.perf_counter() - began) < seconds:
            count += 1
            self.pay(with_ids and count % 2 == 1)
        return {"per_second": count / elapsed, "ms": 1000 * elapsed / count}

    def fill_journal(self, size: int) -> None:
        """Make two payments, one of them with an id. When they are final, copy their rows under later nonces."""
        with self.running():
            for has_id in False, True:
                self.pay(has_id)
            self.node.mine()
            self.node.pass_blocks(DEPTH)
            wait_until("both payments are final", lambda: self.is_final(self.hashes[-1]), 0.05)
        with contextlib.closing(sqlite3.connect(self.state / "payments.sqlite")) as journal, journal:
            copy_payments(journal, size)
        with self.node.chain.edited() as state:
            state.set_nonce(unhex(self.address), size)


def copy_payments(journal: sqlite3.Connection, size: int) -> None:
    """The journal has the nonces 0 and 1. Each copy has its own nonce, hash and id, and all else is equal."""
    own = {"number": "copy + 1", "key": "copy + 1", "payment": "copy + 1", "slot": "copy", "hash": "own_hash",
           "mined_hash": "own_hash", "id": "CASE WHEN id IS NOT NULL THEN hex(randomblob(18)) END"}
    journal.execute("CREATE TEMP TABLE copies (copy INTEGER PRIMARY KEY, own_hash BLOB)")
    journal.executemany("INSERT INTO copies VALUES (?, randomblob(32))", zip(range(2, size)))
    for table, number in ("payments", "number"), ("attempts", "payment"):
        columns = [own.get(name, f"{table}.{name}") for _, name, *_ in journal.execute(f"PRAGMA table_info({table})")]
        added = journal.execute(f"INSERT INTO {table} SELECT {', '.join(columns)} FROM copies "
                                f"JOIN {table} ON {number} = copy % 2 + 1 ORDER BY copy").rowcount
        if added != size - 2:
            raise Failure(f"the journal's table {table} does not have one row for each payment")
    journal.execute("UPDATE accounts SET family = json_set(family, '$.explained_count', ?1, '$.mined_count', ?1, "
                    "'$.final_count', ?1)", [size])


@contextlib.contextmanager
def sender(folder: pathlib.Path, journal: int = 0, database: str = "",
           chain: type[Payouts] = NodePayouts, options: tuple[str, ...] = ()) -> Iterator[Sender]:
    """Its journal is on the disk or in this database, and begins with this many payments."""
    with production(folder, chain=chain) as payouts, GethNode().running() as node, \
            tempfile.TemporaryDirectory(dir=ROOT / ".build", prefix="bench-") as disk:
        own = Sender(payouts, node, database or pathlib.Path(disk))
        if journal:
            own.fill_journal(journal)
        with own.running(*options):
            yield own


def in_turns(senders: dict[str, Sender], chosen: argparse.Namespace, with_ids: bool) -> dict[str, list[dict]]:
    """The turns are four times as long, so that each meets blocks, and the signer's work on them."""
    runs = {name: [] for name in senders}
    for _ in range(chosen.rounds):
        for name in random.sample([*senders], len(senders)):
            runs[name].append(senders[name].turn(4 * chosen.seconds, with_ids))
    print(f"\n{'payments':24} {'a second':>9} {'ms each':>8}")
    for name, each in runs.items():
        print(f"{name:24} {median(run['per_second'] for run in each):9.2f} {median(run['ms'] for run in each):8.2f}")
    return runs


def beside_baseline(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Without ids, which the baseline may not know."""
    if not chosen.baseline:
        print("The payments of no other build are measured: name the folder of its executables with --baseline.")
        return {}
    with sender(folder / "own") as own, contextlib.ExitStack() as stack:
        with unittest.mock.patch.dict(os.environ, RENCLAVE_BIN_DIR=str(chosen.baseline)):
            other = stack.enter_context(sender(folder / "baseline"))
        runs = in_turns({"this build": own, "baseline": other}, chosen, with_ids=False)
    return {"baseline_payments_runs": runs, "baseline_payments_ratio": ratio(*runs.values())}


def tenfold_journal(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with sender(folder / "long", 10 * JOURNAL) as long, sender(folder / "short", JOURNAL) as short:
        runs = in_turns({f"{10 * JOURNAL} in the journal": long, f"{JOURNAL} in the journal": short}, chosen,
                        with_ids=True)
    return {"tenfold_journal_runs": runs, "tenfold_journal_ratio": ratio(*runs.values(), "ms")}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    return beside_baseline(chosen, folder) | tenfold_journal(chosen, folder)
