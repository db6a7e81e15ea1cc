# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure how the signer's reading of the audit log grows with that log."""

import argparse
import contextlib
import json
import pathlib
import tempfile
import time
from collections.abc import Callable, Iterator
from statistics import median

from bench_audit import wall_seconds
from bench_lists import peak_megabytes
from bench_payments import NodePayouts, Sender
from bench_production import TRANSACTION, production
from bench_ratios import Ratio
from evm_chain import CHAIN_ID, unhex
from geth_node import GethNode
from instances import ROOT, wait_until

ENTRIES = 100_000


class Invoices(NodePayouts):
    """Each transfer has an ID, so a new journal imports all of them. Deposits can be swept."""

    wallets = ({"name": "hot", "seed_type": "hot", "seed_data": "0"},)

    def rules(self, **options: int) -> list[dict]:
        sweeps = {"name": "sweeps", "callers": ["payouts"], "seed_types": ["deposit"], **self.network,
                  "to_wallets": ["hot"], "max_value": "1 ETH", "max_fee": "0.01 ETH"}
        return [*super().rules(**options), sweeps]

    def fields(self) -> str:
        nonce = self.next_nonce() - 1
        return json.dumps({"chain": "ethereum", "payment_id": f"INV-{nonce}",
                           "transaction": TRANSACTION | {"chainId": CHAIN_ID, "nonce": nonce}})[1:-1]


class History:
    """An address whose earlier payments are only in the audit log."""

    def __init__(self, sender: Sender) -> None:
        self.sender, self.payouts, self.deposits, self.megabytes = sender, sender.payouts, 0, 0.0

    def start_signer(self) -> float:
        """Until a first payment is sent."""
        began = time.perf_counter()
        with self.sender.running():
            wait_until("it has read the log", lambda: self.sender.signer.ask("ready")[0] == 200, patience=600)
            self.sender.pay(True)
            seconds = time.perf_counter() - began
            self.megabytes = max(self.megabytes, peak_megabytes(self.sender.signer.process.pid))
        return seconds

    def start_gateway(self) -> float:
        instance = self.payouts.instance
        instance.stop("gateway")
        began = time.perf_counter()
        instance.start("gateway")
        instance.wait(interval=0.002)
        return time.perf_counter() - began

    def sweep(self) -> float:
        self.deposits += 1
        node, instance = self.sender.node, self.payouts.instance
        wallet = self.payouts.members.caller(instance, seed_type="deposit", seed_data=str(self.deposits))
        node.set_balance(wallet.call("/derive-address", chain="ethereum")["address"], 10**18)
        with node.mining(0.02):
            began = time.perf_counter()
            self.payouts.trial.run(instance.url, f"renclave sweep ETH --to hot --data {self.deposits} "
                                                 f"--node {node.url} --caller payouts.pem --state {self.sender.state}")
            return time.perf_counter() - began

    def verify(self) -> float:
        return wall_seconds(self.payouts.trial, f"verify {self.payouts.instance.settings['AUDIT_FILE']}")


@contextlib.contextmanager
def history(folder: pathlib.Path, entries: int) -> Iterator[History]:
    with production(folder, chain=Invoices) as payouts, GethNode().running() as node, \
            tempfile.TemporaryDirectory(dir=ROOT / ".build", prefix="bench-") as disk:
        sender = Sender(payouts, node, pathlib.Path(disk))
        payouts.singles().fill(entries)
        with node.chain.edited() as state:
            state.set_nonce(unhex(sender.address), payouts.transfers)
        yield History(sender)


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """A journal is new only once, so that figure is from one round."""
    with history(folder / "short", ENTRIES // 10) as short, history(folder / "long", ENTRIES) as long:
        def tenfold(work: Callable[[History], float]) -> Ratio:
            runs = [(work(short), work(long)) for _ in range(chosen.rounds)]
            print(f"{work.__name__:14} {median(few for few, _ in runs):7.3f} {median(many for _, many in runs):7.3f}")
            return Ratio(many / few for few, many in runs)

        verify, _, reading = long.verify(), short.start_signer(), long.start_signer()
        print(f"\nseconds for {long.payouts.transfers} entries: audit verify {verify:.1f}, a new journal {reading:.1f}")
        return {"new_journal_ratio": reading / verify, "new_journal_memory_mb": long.megabytes,
                "tenfold_signer_start_ratio": tenfold(History.start_signer),
                "tenfold_gateway_start_ratio": tenfold(History.start_gateway),
                "tenfold_sweep_ratio": tenfold(History.sweep)}
