# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure how `renclave audit reconcile` grows with the log."""

import argparse
import json
import pathlib
import time
from statistics import median

from bench_production import TRANSACTION, Payouts, production
from bench_ratios import Ratio
from http_double import JSONServer
from instances import Failure

ENTRIES, PER_BLOCK, GAS_PRICE, OPENING = 100_000, 10, 10**9, 10**30
NONCE_START = 2 * (len("ethereum") + 3 + 20)  # in a replacement key, after the chain and the address
CONSTANTS = {"eth_chainId": "0x1", "eth_getCode": "0x", "eth_getLogs": [], "eth_call": "0x" + "00" * 32}
# A child of this process would inherit its peak of memory.
WITH_MEMORY = ("python -c 'import resource as r, subprocess as s, sys; s.run(sys.argv[1:], check=True); "
               "print(r.getrusage(r.RUSAGE_CHILDREN).ru_maxrss, file=sys.stderr)'")


class MinedLog(JSONServer):
    """A node that has mined each transfer of a log. It runs no EVM, which would take all the time."""

    def __init__(self, log: pathlib.Path) -> None:
        super().__init__()
        with log.open() as lines:
            entries = map(json.loads, lines)
            self.start = next(entries)["time_ms"] // 1000
            self.transfers = {entry["transaction_id"]: int(entry["replacement_key"][NONCE_START:], 16)
                              for entry in entries if entry["kind"] == "signature"}

    def result(self, method: str, parameters: list) -> object:
        """The nonces start at 1."""
        if method == "eth_getTransactionReceipt":
            block = (self.transfers[parameters[0]] - 1) // PER_BLOCK + 1
            return {"blockNumber": hex(block), "status": "0x1", "gasUsed": hex(TRANSACTION["gas"]),
                    "effectiveGasPrice": hex(GAS_PRICE), "logs": []}
        if method == "eth_getBlockByNumber":
            block = len(self.transfers) // PER_BLOCK + 1 if parameters[0] == "finalized" else int(parameters[0], 16)
            return {"number": hex(block), "timestamp": hex(self.start - (block == 0)), "transactions": []}
        if method in CONSTANTS:
            return CONSTANTS[method]
        mined = min(len(self.transfers), PER_BLOCK * int(parameters[1], 16))
        cost = int(TRANSACTION["value"]) + TRANSACTION["gas"] * GAS_PRICE
        return {"eth_getTransactionCount": hex(mined + 1), "eth_getBalance": hex(OPENING - mined * cost)}[method]

    def answer(self, _method: str, _path: str, _headers: object, body: bytes) -> tuple[int, bytes]:
        call = json.loads(body)
        result = self.result(call["method"], call["params"])
        return 200, json.dumps({"jsonrpc": "2.0", "id": call["id"], "result": result}).encode()


def reconcile(payouts: Payouts) -> tuple[float, float]:
    """Seconds and megabytes, with the log from the gateway and with both statements."""
    with MinedLog(pathlib.Path(payouts.instance.settings["AUDIT_FILE"])).running() as node:
        began = time.perf_counter()
        command = f"renclave audit reconcile --node 1={node.url} --from-block 1=1 --statement month"
        ran = payouts.trial.run(payouts.instance.url, f"{WITH_MEMORY} {command}")
        seconds = time.perf_counter() - began
    if (payouts.trial.home / "month.csv").read_text().count(",paid,") != payouts.transfers:
        raise Failure("the statement lacks payments")
    return seconds, int(ran.stderr.split()[-1]) * 1024 / 1e6


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The logs are of single calls. A round takes a minute, so there are at most three."""
    with production(folder / "short") as short, production(folder / "long") as long:
        short.singles().fill(ENTRIES // 10)
        long.singles().fill(ENTRIES)
        runs = [(reconcile(short), reconcile(long)) for _ in range(min(chosen.rounds, 3))]
    print(f"\nseconds to reconcile {long.transfers} entries: {median(many[0] for _, many in runs):.1f}")
    return {"tenfold_reconcile_ratio": Ratio(many[0] / few[0] for few, many in runs),
            "reconcile_memory_mb": max(many[1] for _, many in runs)}
