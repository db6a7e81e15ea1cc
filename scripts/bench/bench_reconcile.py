# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure what idle wallets cost `renclave audit reconcile` on a chain like Base."""

import argparse
import datetime
import json
import pathlib
import time

from bench_books import CONSTANTS, WITH_MEMORY
from bench_production import Payouts, production
from bench_ratios import Ratio
from http_double import JSONServer
from instances import Failure

WALLETS, PAGE, MOST_ADDRESSES = 1000, 10_000, 1000
HEAD, BLOCK_SECONDS, HOUR = 40_000_000, 2, 1800
MONTH = 30 * 24 * HOUR
RULE = {"name": "deposits", "callers": ["payouts"], "seed_types": ["deposit"], "chain": "ethereum",
        "chain_ids": [8453], "max_value": "1", "max_fee": "1"}


class IdleChain(JSONServer):
    """A node on which nothing moves. It counts the calls, including those that it refuses."""

    def __init__(self, nonce: int = 0) -> None:
        super().__init__()
        self.methods: list[str] = []
        self.nonce, self.finalized, self.now = nonce, HEAD - HOUR, int(time.time())

    def time_of(self, block: int) -> int:
        return self.now - BLOCK_SECONDS * (HEAD - block)

    def outcome(self, method: str, parameters: list) -> dict:
        if method == "eth_getBlockByNumber":
            block = self.finalized if parameters[0] == "finalized" else int(parameters[0], 16)
            return {"result": {"number": hex(block), "timestamp": hex(self.time_of(block)), "transactions": []}}
        if method == "eth_getLogs":
            blocks = int(parameters[0]["toBlock"], 16) - int(parameters[0]["fromBlock"], 16) + 1
            if blocks > PAGE or len(parameters[0]["topics"][-1]) > MOST_ADDRESSES:
                return {"error": {"code": -32602, "message": "exceed maximum block range"}}
        own = {"eth_chainId": hex(8453), "eth_getTransactionCount": hex(self.nonce), "eth_getBalance": "0x1"}
        return {"result": (CONSTANTS | own)[method]}

    def answer(self, _method: str, _path: str, _headers: object, body: bytes) -> tuple[int, bytes]:
        call = json.loads(body)
        self.methods.append(call["method"])
        outcome = self.outcome(call["method"], call["params"])
        return 200, json.dumps({"jsonrpc": "2.0", "id": call["id"]} | outcome).encode()


def reconcile(payouts: Payouts, node: IdleChain, wallets: int, options: str) -> tuple[int, float, float]:
    """Calls, seconds and megabytes."""
    since = datetime.datetime.fromtimestamp(node.time_of(node.finalized - MONTH), datetime.UTC)
    options += f" --since {since:%Y-%m-%dT%H:%M:%SZ}"
    node.methods.clear()
    began = time.perf_counter()
    ran = payouts.trial.run(payouts.instance.url, f"{WITH_MEMORY} renclave audit reconcile --node base={node.url} "
                            f"--deposits 0-{wallets - 1} --caller payouts.pem {options}")
    if node.methods.count("eth_call") < wallets:
        raise Failure("the reconciliation has left out wallets")
    return len(node.methods), time.perf_counter() - began, int(ran.stderr.split()[-1]) * 1024 / 1e6


def count_calls(payouts: Payouts, nonce: int) -> tuple[int, int]:
    """For a month, and for the hour after it."""
    with IdleChain(nonce).running() as node:
        month = reconcile(payouts, node, WALLETS, f"--state {nonce}.json")[0]
        node.finalized += HOUR
        return month, reconcile(payouts, node, WALLETS, f"--state {nonce}.json")[0]


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """A wallet that has signed before costs more calls, because it can have an earlier nonce, and code."""
    with production(folder / "books", has_rules=False) as payouts, IdleChain().running() as node:
        payouts.members.load(payouts.instance, RULE)
        unused, used = count_calls(payouts, 0), count_calls(payouts, 1)
        runs = [[reconcile(payouts, node, count, "--statement month") for count in (WALLETS, 10 * WALLETS)]
                for _ in range(min(chosen.rounds, 3))]
    return {"reconcile_month_calls": unused[0], "reconcile_used_month_calls": used[0],
            "reconcile_hour_calls": max(unused[1], used[1]),
            "reconcile_wallets_ratio": Ratio(many[1] / few[1] for few, many in runs),
            "reconcile_wallets_memory_mb": max(many[2] for _, many in runs)}
