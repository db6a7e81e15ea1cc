# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure signatures as production makes them: the section on signatures in docs/operating/performance.md."""

import argparse
import contextlib
import dataclasses
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import unittest.mock

import bench_audit
import bench_books
import bench_copies
import bench_lists
import bench_payments
import servers
from bench_load import LEAST_CALLS, Load, compare, ratio
from bench_production import ADDRESSES, BATCH, FIELDS, OnServer, Payouts, SolanaPayouts, production
from bench_sweeps import Sweeps
from bench_vault import find_vault, transit
from instances import ROOT, Failure, Server

CACHE = 10_000  # the default of WALLET_CACHE
SETTLED = 10_000  # signatures, after which the budget's memory of operations is full


def beside_vault(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Both sign the same Solana transfers."""
    if not find_vault():
        print("Vault is not measured: install it, or install micromamba and run scripts/setup.sh --bench.")
        return {}
    with production(folder / "ruled", chain=SolanaPayouts) as payouts, transit(folder, payouts.message) as vault:
        for each in payouts, vault:
            each.batches().fill(SETTLED)
        singles = compare({"Solana, alone": payouts.singles(), "Vault, alone": vault.singles()},
                          chosen.rounds, chosen.seconds)
        batched = compare({"Solana, in batches": payouts.batches(), "Vault, in batches": vault.batches()},
                          chosen.rounds, chosen.seconds)
    return {"vault_runs": singles | batched, "vault_single_ratio": ratio(*singles.values(), "cpu_us_total"),
            "vault_batch_ratio": ratio(*batched.values(), "cpu_us_total")}


def beside_baseline(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The other executables have a ceremony of their own, by their own tool."""
    if not chosen.baseline:
        print("No other build is measured: name the folder of its executables with --baseline.")
        return {}
    with production(folder / "own") as own, contextlib.ExitStack() as stack:
        with unittest.mock.patch.dict(os.environ, RENCLAVE_BIN_DIR=str(chosen.baseline)):
            other = stack.enter_context(production(folder / "baseline"))
        for each in own, other:
            each.batches().fill(SETTLED)
        singles = compare({"alone": own.singles(), "baseline, alone": other.singles()}, chosen.rounds, chosen.seconds)
        batched = compare({"in batches": own.batches(), "baseline, in batches": other.batches()},
                          chosen.rounds, chosen.seconds)
    return {"baseline_runs": singles | batched, "baseline_single_ratio": ratio(*singles.values()),
            "baseline_batch_ratio": ratio(*batched.values())}


def node_server(folder: pathlib.Path) -> Server:
    headers = pathlib.Path(shutil.which("node") or "/").resolve().parent.parent / "include/node"
    if not (headers / "node_api.h").exists():
        raise Failure("Node.js or its headers are missing; Debian has the headers in libnode-dev")
    addon, clang = folder / "sign.node", pathlib.Path(shutil.which("swift")).resolve().with_name("clang")
    subprocess.run([clang, "-O2", "-shared", "-fPIC", f"-I{headers}", f"-I{ROOT}/Sources/Keys/CPrimitives/include",
                    ROOT / "Benchmarks/node-sign.c", "-lsecp256k1", "-o", addon], check=True)
    return Server("node", folder, {"node": ["node", ROOT / "Benchmarks/node-sign.mjs", addon]}, {})


def batches(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with production(folder / "ruled") as payouts, node_server(folder).running() as node:
        nonces = itertools.count()
        other = Load(node, "/sign", lambda: f"{{{FIELDS % next(nonces)}}}")
        other.fill(SETTLED)  # until Node.js has compiled its code
        runs = compare({f"batches of {BATCH}": payouts.batches(), "Node.js": other}, chosen.rounds, chosen.seconds)
    return {"batch_runs": runs, "batch_node_ratio": ratio(*runs.values())}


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


def rule_index(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """The index knows no fees, so rules that fail at the fee are judged one after the other."""
    with production(folder / "indexed") as indexed, production(folder / "plain") as plain:
        *others, last = plain.rules()
        plain.load_rules([*(rule | {"max_value": last["max_value"], "max_fee": rule["max_value"]} for rule in others),
                          last])
        runs = compare({"left out by the index": indexed.singles(), "judged in turn": plain.singles()},
                       chosen.rounds, chosen.seconds)
    return {"index_runs": runs, "index_ratio": ratio(*runs.values(), "cpu_us_total")}


def tenfold_addresses(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Ten times the addresses in the list of the rule that matches."""
    with production(folder / "more", 10 * ADDRESSES) as more, production(folder / "usual") as fewer:
        runs = compare({f"{10 * ADDRESSES} addresses": more.singles(), f"{ADDRESSES} addresses": fewer.singles()},
                       chosen.rounds, chosen.seconds)
    return {"tenfold_addresses_runs": runs, "tenfold_addresses_ratio": ratio(*runs.values(), "cpu_us_total")}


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


def memory_of(executables: pathlib.Path, folder: pathlib.Path) -> dict:
    for name in "renclave-host", "renclave-enclave-dev":
        drop_from_cache(executables / name)
    with unittest.mock.patch.dict(os.environ, RENCLAVE_BIN_DIR=str(executables)), production(folder) as payouts:
        print(f"\n{executables}")
        payouts.singles().fill(SETTLED)
        single = resident_mb(payouts, "with one wallet")
        payouts.in_turn(CACHE).fill(CACHE)
        full = resident_mb(payouts, "with a full cache")
        payouts.batches().fill(SETTLED)
        return {"one_wallet_memory_mb": single, "memory_mb": full,
                "memory_after_batches_mb": resident_mb(payouts, "after batches")}


def memory(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    figures = memory_of(chosen.bin_dir, folder / "own")
    if chosen.baseline:
        baseline = memory_of(chosen.baseline, folder / "baseline")
        figures["baseline_memory_ratio"] = figures["memory_mb"] / baseline["memory_mb"]
    return figures


FIGURES = {"vault": beside_vault, "baseline": beside_baseline, "batch": batches, "wallets": wallets, "server": server,
           "latency": latency, "addresses": tenfold_addresses, "log": tenfold_log, "audit": bench_audit.reading,
           "report": bench_audit.payments,
           "index": rule_index, "memory": memory, "payments": bench_payments.measure, "lists": bench_lists.measure,
           "copying": bench_copies.copying, "postgres": bench_copies.postgres, "inbox": bench_copies.inbox,
           "books": bench_books.measure}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Each figure has fresh instances."""
    figures = {}
    for name in dict.fromkeys(chosen.figure or FIGURES):
        (folder / name).mkdir()
        figures |= FIGURES[name](chosen, folder / name)
    return figures
