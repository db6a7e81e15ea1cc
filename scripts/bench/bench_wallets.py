# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure signatures and addresses, and compare them with their cryptography alone and with a Node server."""

import argparse
import contextlib
import json
import pathlib
import shutil
import subprocess

from bench_ceremony import floor_now
from bench_load import Load, compare, print_runs, ratio
from bench_ratios import Ratio
from instances import ROOT, Instance, Quorum, Server

WALLET = {"seed_type": "bench", "seed_data": "warm", "chain": "ethereum"}
TRANSFER = WALLET | {"transaction": {
    "chainId": 1, "nonce": 7, "to": "0x9858EfFD232B4033E47d90003D41EC34EcaEda94", "value": "10000000000000000",
    "gas": 21000, "maxFeePerGas": "30000000000", "maxPriorityFeePerGas": "1000000000"}}


def node_server(folder: pathlib.Path) -> Server | None:
    headers = pathlib.Path(shutil.which("node") or "/").resolve().parent.parent / "include/node"
    if not (headers / "node_api.h").exists():
        print("skip the comparison of signatures with Node: it or its headers are missing")
        return None
    addon, clang = folder / "sign.node", pathlib.Path(shutil.which("swift")).resolve().with_name("clang")
    subprocess.run([clang, "-O2", "-shared", "-fPIC", f"-I{headers}", f"-I{ROOT}/Sources/CPrimitives/include",
                    ROOT / "Benchmarks/node-sign.c", "-lsecp256k1", "-o", addon], check=True)
    return Server("node", folder, {"node": ["node", ROOT / "Benchmarks/node-sign.mjs", addon]}, {})


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    quorum = Quorum("wallets", folder, chosen.bin_dir)
    with contextlib.ExitStack() as stack:
        instance = stack.enter_context(Instance("wallets", folder, chosen.bin_dir).running())
        quorum.create_key(instance.url)
        # On the same instance, cold wallets would push the warm one out of the cache.
        other = stack.enter_context(Instance("cold", folder, chosen.bin_dir).running())
        quorum.restore_key(other.url)
        ways = {"seed": (instance, "/generate-seed", {}), "warm": (instance, "/sign", TRANSFER),
                "cold": (other, "/sign", TRANSFER | {"seed_data": "COUNT"}),
                "100 addresses": (instance, "/derive-address", WALLET | {"count": 100})}
        if node := node_server(folder):
            ways["node"] = stack.enter_context(node.running()), "/sign", TRANSFER
        loads = {name: Load([server], route, json.dumps(body)) for name, (server, route, body) in ways.items()}
        runs = compare(loads, chosen.rounds, chosen.seconds, lambda: floor_now(quorum))
    print_runs(runs)
    figures = {"sign_warm_ratio": Ratio(run["cpu_us_total"] / (seed["cpu_us_total"] + run["floor_us"]["k256_signature"])
                                        for run, seed in zip(runs["warm"], runs["seed"]))}
    for own in ("", "own_"):
        figures[f"sign_cold_{own}ratio"] = Ratio(run["cpu_us_total"] / run["floor_us"][f"{own}pbkdf2"]
                                                 for run in runs["cold"])
    return figures | {
        "wallet_runs": runs, "wallet_errors": sum(run["errors"] for each in runs.values() for run in each),
        "addresses_ratio": Ratio(run["cpu_us_total"] / run["floor_us"]["derivation"] / 100
                                 for run in runs["100 addresses"]),
    } | ({"sign_ratio_node": ratio(runs["warm"], runs["node"])} if node else {})
