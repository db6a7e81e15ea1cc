# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure signatures as production makes them: the figures with which docs/performance.md begins."""

import argparse
import dataclasses
import functools
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
from statistics import median

import servers
from bench_load import LEAST_CALLS, Load, compare, ratio
from bench_production import ADDRESSES, BATCH, FIELDS, RULES, OnServer, Payouts, production
from bench_ratios import Ratio
from bench_sweeps import Sweeps
from instances import ROOT, Failure, Instance, Server

CACHE = 10_000  # the default of WALLET_CACHE
SETTLED = 10_000  # signatures, after which the budget's memory of operations is full


def curve_us(bin_dir: pathlib.Path) -> dict[str, float]:
    """The microseconds of each curve operation in a loop, at this moment."""
    return json.loads(subprocess.run([bin_dir / "curve-floor"], stdout=subprocess.PIPE, check=True).stdout)


def single_cpu(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The plain request is a random phrase, from an instance for development."""
    operations = "verification", "signature", "k256_signature"
    with production(folder / "ruled") as payouts, Instance("plain", folder, chosen.bin_dir).running() as plain:
        payouts.singles().fill(SETTLED)
        runs = compare({"signature": payouts.singles(),
                        "plain request": Load(plain, "/generate-seed", lambda: '{"strength":256}',
                                              mark='"seed_phrase":"')},
                       chosen.rounds, chosen.seconds, lambda: curve_us(chosen.bin_dir))
    print("curve operations, µs:", ", ".join(
        f"{name} {median(run['floor_us'][name] for run in runs['signature']):.1f}" for name in operations))
    return {"single_runs": runs, "single_cpu_ratio": Ratio(
        run["cpu_us_total"] / (other["cpu_us_total"] + sum(run["floor_us"][name] for name in operations))
        for run, other in zip(*runs.values(), strict=True))}


def node_server(folder: pathlib.Path) -> Server:
    headers = pathlib.Path(shutil.which("node") or "/").resolve().parent.parent / "include/node"
    if not (headers / "node_api.h").exists():
        raise Failure("Node.js or its headers are missing; Debian has the headers in libnode-dev")
    addon, clang = folder / "sign.node", pathlib.Path(shutil.which("swift")).resolve().with_name("clang")
    subprocess.run([clang, "-O2", "-shared", "-fPIC", f"-I{headers}", f"-I{ROOT}/Sources/CPrimitives/include",
                    ROOT / "Benchmarks/node-sign.c", "-lsecp256k1", "-o", addon], check=True)
    return Server("node", folder, {"node": ["node", ROOT / "Benchmarks/node-sign.mjs", addon]}, {})


def batches(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with production(folder / "ruled") as payouts, node_server(folder).running() as node:
        nonces = itertools.count()
        other = Load(node, "/sign", lambda: f"{{{FIELDS % next(nonces)}}}")
        other.fill(SETTLED)  # until Node.js has compiled its code
        runs = compare({f"batches of {BATCH}": payouts.batches(), "Node.js": other},
                       chosen.rounds, chosen.seconds, lambda: curve_us(chosen.bin_dir))
    own, others = runs.values()
    print(f"a signature by libsecp256k1: {median(run['floor_us']['k256_signature'] for run in own):.1f} µs")
    return {"batch_runs": runs, "batch_node_ratio": ratio(own, others),
            "batch_cpu_ratio": Ratio(run["cpu_us_total"] / run["floor_us"]["k256_signature"] for run in own)}


def wallets(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Each wallet has signed once before."""
    with production(folder / "ruled") as payouts:
        many = payouts.in_turn(5000)
        many.fill(5000)
        runs = compare({"5,000 wallets": many, "one wallet": payouts.singles()}, chosen.rounds, chosen.seconds)
    return {"wallets_runs": runs, "wallets_ratio": ratio(*runs.values())}


def server(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The server stores its counts; the trial enclave has the same rules and budget, and stores nothing."""
    if not servers.can_run():
        print("The server level is not measured: only root can start its enclave under a uid of its own.")
        return {}
    with production(folder / "server", level=OnServer) as storing, production(folder / "trial") as trial:
        runs = compare({"server": storing.singles(), "trial": trial.singles()}, chosen.rounds, chosen.seconds)
    return {"server_runs": runs, "server_ratio": ratio(*runs.values())}


def latency(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The turns are twice as long, so that each meets several PSBTs."""
    with production(folder / "ruled") as payouts:
        sweeps = Sweeps(payouts)
        runs = compare({"beside PSBTs": dataclasses.replace(payouts.singles(), beside=sweeps.running),
                        "alone": payouts.singles()}, chosen.rounds, 2 * chosen.seconds)
    print(f"{sweeps.signed} PSBTs were signed; their CPU is in that of the signatures beside them")
    return {"latency_runs": runs, "latency_ratio": ratio(*runs.values(), "p99_us")}


def tenfold(name: str, usual: int, chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Ten times the rules, or the addresses in the list of the rule that matches."""
    with production(folder / "more", **{name: 10 * usual}) as more, production(folder / "usual") as fewer:
        runs = compare({f"{10 * usual} {name}": more.singles(), f"{usual} {name}": fewer.singles()},
                       chosen.rounds, chosen.seconds)
    return {f"tenfold_{name}_runs": runs, f"tenfold_{name}_ratio": ratio(*runs.values(), "cpu_us_total")}


def tenfold_log(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Both logs grow in the rounds. The long one has ten times the entries of the short one even at their end."""
    calls = max(LEAST_CALLS, round(3000 * chosen.seconds))
    with production(folder / "long") as long, production(folder / "short") as short:
        short.batches().fill(SETTLED)
        long.batches().fill(10 * (short.entries() + chosen.rounds * calls))
        runs = compare({f"{each.entries()} entries": each.singles() for each in (long, short)},
                       chosen.rounds, chosen.seconds, calls=calls)
    return {"tenfold_log_runs": runs, "tenfold_log_ratio": ratio(*runs.values(), "cpu_us_total")}


def resident_mb(payouts: Payouts, when: str) -> float:
    """Print and return the resident memory, in MB of 1,000,000 bytes."""
    total = 0
    for name, process in payouts.instance.processes.items():
        status = pathlib.Path(f"/proc/{process.pid}/status").read_text("ascii")
        resident, private = (int(re.search(rf"{kind}:\s+(\d+) kB", status)[1]) * 1024 / 1e6
                             for kind in ("VmRSS", "RssAnon"))
        print(f"memory of the {name} {when}: {resident:.1f} MB, of which {private:.1f} MB are not page cache")
        total += resident
    return total


def drop_from_cache(file: pathlib.Path) -> None:
    """As after a reboot. A file that was just written is cached in large pieces, which count as resident as a whole."""
    with file.open("rb") as opened:
        os.fsync(opened)
        os.posix_fadvise(opened.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def memory(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    for name in "renclave-host", "renclave-enclave-dev":
        drop_from_cache(chosen.bin_dir / name)
    with production(folder / "ruled") as payouts:
        payouts.in_turn(CACHE).fill(CACHE)
        print()
        full = resident_mb(payouts, "with a full cache")
        payouts.batches().fill(SETTLED)
        return {"memory_mb": full, "memory_after_batches_mb": resident_mb(payouts, "after batches")}


FIGURES = {"single": single_cpu, "batch": batches, "wallets": wallets, "server": server, "latency": latency,
           "rules": functools.partial(tenfold, "rules", RULES),
           "addresses": functools.partial(tenfold, "addresses", ADDRESSES), "log": tenfold_log, "memory": memory}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Each figure has fresh instances."""
    figures = {}
    for name in dict.fromkeys(chosen.figure or FIGURES):
        (folder / name).mkdir()
        figures |= FIGURES[name](chosen, folder / name)
    return figures
