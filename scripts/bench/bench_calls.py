# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure a wallet's first signature and addresses, and what TLS and the signer cost. All run under rules."""

import argparse
import http.client
import itertools
import json
import pathlib
import timeit
from statistics import median

from bench_load import Load, compare, ratio
from bench_production import TRANSACTION, Payouts, production
from bench_ratios import Ratio
from signer_process import running_signer

SIGNER_CALLS_A_SECOND = 400
ADDRESSES = json.dumps({"seed_type": "hot", "seed_data": "0", "chain": "ethereum", "count": 100})


def with_tls(chosen: argparse.Namespace, plain: Payouts, secure: Payouts) -> dict:
    """The turns are four times as long, so that the handshakes count little."""
    instance = secure.instance
    instance.use_tls()
    instance.restart("gateway")
    runs = compare({"with TLS": secure.singles(), "without TLS": plain.singles()}, chosen.rounds,
                   min(4 * chosen.seconds, 10))
    return {"tls_runs": runs, "tls_ratio": ratio(*runs.values())}


def through_signer(chosen: argparse.Namespace, payouts: Payouts) -> dict:
    """One client in Python with an open connection: it signs its own call, or asks the signer. They take turns."""
    instance, load = payouts.instance, payouts.singles()
    with running_signer(payouts.trial, instance.url, "--type", "hot", "--data", "0", "--caller",
                        "payouts.pem") as signer:
        sender = signer.result("eth_accounts")[0]
        gateway, beside = (http.client.HTTPConnection("127.0.0.1", port) for port in (instance.port, signer.port))

        def direct() -> str:
            body = load.body()
            gateway.request("POST", "/sign", body.encode(), {
                "Content-Type": "application/json", "Authorization": load.header("/sign", body)})
            return json.load(gateway.getresponse())["signed_transaction"]

        def indirect() -> str:
            transaction = TRANSACTION | {"from": sender, "nonce": payouts.next_nonce()}
            body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_signTransaction", "params": [transaction]})
            beside.request("POST", signer.path, body.encode(), {"Content-Type": "application/json"})
            return json.load(beside.getresponse())["result"]

        def latencies() -> list[float]:
            times = [[timeit.timeit(call, number=1) for call in (direct, indirect)]
                     for _ in range(1 + round(SIGNER_CALLS_A_SECOND * chosen.seconds))]
            return [median(each) * 1000 for each in zip(*times, strict=True)]

        rounds = [latencies() for _ in range(chosen.rounds)]
    print("\nlatency of a signature: {:.2f} ms directly, {:.2f} ms through the signer".format(
        *map(median, zip(*rounds, strict=True))))
    return {"signer_latencies_ms": rounds, "signer_ratio": Ratio(indirect / direct for direct, indirect in rounds)}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with production(folder / "plain") as payouts, production(folder / "secure") as secure:
        figures = with_tls(chosen, payouts, secure) | through_signer(chosen, payouts)
        return figures | {"wallet_runs": compare({
            "a wallet's first": payouts.singles(itertools.count(1).__next__),
            "100 addresses": Load(payouts.instance, "/derive-address", lambda: ADDRESSES, payouts.members.header,
                                  mark='"addresses":[')}, chosen.rounds, chosen.seconds)}
