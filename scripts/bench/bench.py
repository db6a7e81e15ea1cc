#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure the speed of renclave on this machine. docs/operating/performance.md has the method and the figures.

Figures are medians over the rounds. The exit code is 1 if renclave had an error, or if a ratio is more than 10 % worse
than the one in Benchmarks/recorded.json twice in a row. The figures are then those of the second time.
"""

import argparse
import json
import operator
import os
import pathlib
import platform
import re
import signal
import sys
import tempfile
import time

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
sys.path += [str(pathlib.Path(__file__).resolve().parents[2] / name)
             for name in ("Tests/System/kit", "scripts/machine")]
import bench_calls
import bench_ceremony
import bench_commands
import bench_database
import bench_deposits
import bench_failover
import bench_fleet
import bench_forwarding
import bench_journal
import bench_machine
import bench_network
import bench_nodes
import bench_payday
import bench_ratios
import bench_reconcile
import bench_rented
import bench_sandbox
import bench_scrape
import bench_signing
from bench_load import watch_host
from instances import ROOT, Failure

REPORT = ROOT / ".build/bench/latest.json"


def measure_network(chosen, _folder):
    figures = bench_network.measure(chosen.bin_dir)
    bench_network.print_table(figures)
    return figures


# The parts of the benchmark: what they measure, and the function that does.
PARTS = {
    "signing": ("signatures under rules", bench_signing.measure),
    "calls": ("other calls, TLS and the signer", bench_calls.measure),
    "nodes": ("the calls that payments cost a node", bench_nodes.measure),
    "rented": ("payments and sweeps with a node that is 100 ms away", bench_rented.measure),
    "commands": ("the other commands and calls with that node", bench_commands.measure),
    "reconcile": ("reconciling many idle wallets", bench_reconcile.measure),
    "deposits": ("a signer that watches deposit addresses", bench_deposits.measure),
    "payday": ("a list that waits for approvals", bench_payday.measure),
    "sandbox": ("a first payment in the sandbox", bench_sandbox.measure),
    "failover": ("catching up after a database failover", bench_failover.measure),
    "journal": ("a signer's reading of the audit log", bench_journal.measure),
    "database": ("the round trips of payments to PostgreSQL", bench_database.measure),
    "scrape": ("the database round trips of a signer's scrape", bench_scrape.measure),
    "ceremony": ("ceremonies", bench_ceremony.measure),
    "forwarding": ("the start, and key forwarding", bench_forwarding.measure),
    "fleet": ("a rolling restart behind HAProxy", bench_fleet.measure),
    "network": ("the latency over the TAP interface", measure_network),
    "machine": ("the start of an enclave in a virtual machine", bench_machine.measure),
}

# What is wanted of which figure.
GOALS = (
    ("CPU of a signature under rules, over Vault's", "≤ 0.5", "vault_single_ratio"),
    ("the same in batches of 100", "≤ 1", "vault_batch_ratio"),
    ("Ethereum signatures a second, over the baseline's", "≥ 0.95", "baseline_single_ratio"),
    ("the same in batches of 100", "≥ 0.95", "baseline_batch_ratio"),
    ("signatures a second in batches of 100, over Node.js", "≥ 1.5", "batch_node_ratio"),
    ("signatures a second over 5,000 wallets, over one wallet", "≥ 0.9", "wallets_ratio"),
    ("signatures a second on a server, over the trial enclave", "≥ 0.9", "server_ratio"),
    ("p99 while 1000-input PSBTs are signed, over p99 alone", "≤ 3", "latency_ratio"),
    ("CPU of a signature with ten times the addresses in a list", "≤ 1.2", "tenfold_addresses_ratio"),
    ("CPU of a signature with ten times the entries in the log", "≤ 1.2", "tenfold_log_ratio"),
    ("CPU of a signature with the index of rules, over the plain loop", "≤ 0.9", "index_ratio"),
    ("audit verify, over its signature checks on one core", "≤ 1", "audit_verify_ratio"),
    ("audit show --period-only of the last hundredth, over the whole", "≤ 0.1", "audit_period_ratio"),
    ("CPU of audit show --payments --csv over audit verify, batches", "≤ 2.5", "audit_payments_batches_ratio"),
    ("the same for single calls", "≤ 2.5", "audit_payments_singles_ratio"),
    ("audit reconcile with ten times the entries", "≤ 12", "tenfold_reconcile_ratio"),
    ("its memory for 100,000 entries, MB", "< 200", "reconcile_memory_mb"),
    ("its node calls for a month on Base with 1,000 idle addresses", "≤ 7000", "reconcile_month_calls"),
    ("the same if each has signed before", "reported", "reconcile_used_month_calls"),
    ("its node calls for an hourly run with those addresses", "≤ 3200", "reconcile_hour_calls"),
    ("its time with ten times the wallets", "≤ 12", "reconcile_wallets_ratio"),
    ("its memory for 10,000 wallets, MB", "< 300", "reconcile_wallets_memory_mb"),
    ("resident memory of both processes with one wallet, MB", "< 50", "one_wallet_memory_mb"),
    ("the same with 10,000 wallets, MB", "reported", "memory_mb"),
    ("the same after batches on all connections, MB", "reported", "memory_after_batches_mb"),
    ("memory with 10,000 wallets, over the baseline's", "≤ 1.05", "baseline_memory_ratio"),
    ("payments a second behind a hidden pool, over the baseline's", "≥ 20", "baseline_payments_ratio"),
    ("time of a payment with ten times the journal", "≤ 1.2", "tenfold_journal_ratio"),
    ("calls to the node for each payment in a list of 1,000", "≤ 3", "list_node_calls"),
    ("the signer's CPU for each of them, over the baseline's", "≤ 0.5", "baseline_list_cpu_ratio"),
    ("the time of that list, over the baseline's", "≤ 1.1", "baseline_list_time_ratio"),
    ("the signer's memory while it pays 10,000 rows, MB", "< 100", "list_memory_mb"),
    ("node calls for each row of 1,000 token payments, EVM", "≤ 3", "node_long_list_ethereum"),
    ("the same on Solana", "≤ 4", "node_long_list_solana"),
    ("the same on Tron", "≤ 5", "node_long_list_tron"),
    ("node calls for one token payment until it is final, EVM", "reported", "node_one_payment_ethereum"),
    ("the same on Solana", "≤ 20", "node_one_payment_solana"),
    ("the same on Tron", "≤ 25", "node_one_payment_tron"),
    ("time of 200 rows at 15 calls a second, over their calls ÷ 15, EVM", "≤ 1.5", "node_limited_list_ethereum"),
    ("the same on Solana", "≤ 1.5", "node_limited_list_solana"),
    ("the same on Tron", "≤ 1.5", "node_limited_list_tron"),
    ("node calls a minute while payments wait through a freeze, EVM", "≤ 1", "node_frozen_payments_ethereum"),
    ("the same on Solana", "≤ 1", "node_frozen_payments_solana"),
    ("the same on Tron", "≤ 1", "node_frozen_payments_tron"),
    ("1,000 rows with a node 100 ms away, EVM, s", "≤ 50", "list_ethereum_seconds"),
    ("the same from their last approval, s", "≤ 50", "approved_list_ethereum_seconds"),
    ("node trips in sequence for each of those rows", "≤ 0.4", "list_ethereum_row_trips"),
    ("the same for approved rows", "≤ 0.4", "approved_list_ethereum_row_trips"),
    ("the signer's CPU for each row, ms", "reported", "list_ethereum_row_cpu_ms"),
    # These four goals are half of the time that a list takes if its calls don't overlap.
    ("1,000 rows with a node 100 ms away, Solana, s", "≤ 190", "list_solana_seconds"),
    ("the same from their last approval, s", "≤ 184", "approved_list_solana_seconds"),
    ("1,000 rows with a node 100 ms away, Tron, s", "≤ 245", "list_tron_seconds"),
    ("the same from their last approval, s", "≤ 245", "approved_list_tron_seconds"),
    ("node trips in sequence from POST payments to its broadcast, EVM", "≤ 4", "payment_ethereum_trips"),
    ("the same on Solana", "reported", "payment_solana_trips"),
    ("the same on Tron", "reported", "payment_tron_trips"),
    ("rows signed before a payment that arrives behind 1,000, EVM", "≤ 10", "approved_list_ethereum_rows_ahead"),
    ("the same on Solana", "≤ 10", "approved_list_solana_rows_ahead"),
    ("the same on Tron", "≤ 10", "approved_list_tron_rows_ahead"),
    ("send --dry-run of 200 rows with a node 100 ms away, EVM, s", "≤ 5", "dry_run_ethereum_seconds"),
    ("the same on Solana", "≤ 5", "dry_run_solana_seconds"),
    ("the same on Tron", "≤ 5", "dry_run_tron_seconds"),
    ("node calls to sweep a deposit that needs gas, EVM", "≤ 15", "sweep_ethereum_deposit_calls"),
    ("the same on Solana", "reported", "sweep_solana_deposit_calls"),
    ("the same on Tron", "reported", "sweep_tron_deposit_calls"),
    # The goals for these calls are 1.2 times what the reads need without any overhead.
    ("node calls a day to watch 1,000 deposit addresses, Ethereum", "≤ 3480", "deposits_few_ethereum_calls"),
    ("the same on an EVM chain with fast finality", "≤ 6360", "deposits_few_rollup_calls"),
    ("the same on Tron", "≤ 6360", "deposits_few_tron_calls"),
    ("the same if a batch counts as one call", "reported", "deposits_few_tron_requests"),
    ("the same on Solana, with 1,000 recent addresses", "≤ 17280", "deposits_few_solana_calls"),
    ("node calls a day to watch 100,000 deposit addresses, Ethereum", "≤ 148800", "deposits_many_ethereum_calls"),
    ("the same on an EVM chain with fast finality", "≤ 296400", "deposits_many_rollup_calls"),
    ("the same on Tron", "≤ 296400", "deposits_many_tron_calls"),
    ("the same if a batch counts as one call", "reported", "deposits_many_tron_requests"),
    ("the same on Solana, with 1,000 recent addresses", "≤ 46080", "deposits_many_solana_calls"),
    ("rounds from a deposit's final block until it is offered, EVM", "= 1", "deposits_ethereum_offer_rounds"),
    ("the same on Tron", "= 1", "deposits_tron_offer_rounds"),
    ("the signer's memory with 100,000 addresses, EVM, MB", "< 200", "deposits_many_ethereum_memory_mb"),
    ("the same on Solana", "< 200", "deposits_many_solana_memory_mb"),
    ("the same on Tron", "< 200", "deposits_many_tron_memory_mb"),
    ("a round's CPU with 100,000 addresses, over 10,000", "≤ 11", "deposits_cpu_ratio"),
    ("a payment's time while they're first derived and read, over usual", "≤ 1.5", "deposits_payment_ratio"),
    ("disk flushes for a row with SQLite", "≤ 3", "flushes_ethereum_row"),
    ("the longest silence of those commands, s", "≤ 10", "rented_silence_seconds"),
    ("the same for the other commands that use a node, s", "≤ 10", "commands_silence_seconds"),
    ("1,000 rows from their last approval until sent, over no approvals", "≤ 1.5", "payday_sent_ratio"),
    ("CPU for 1,000 waiting rows, over 100", "≤ 12", "payday_cpu_ratio"),
    ("bytes written for them, over 100", "≤ 12", "payday_bytes_ratio"),
    ("the gateway's extra memory for them, MB", "< 20", "payday_memory_mb"),
    ("signatures a second with two peers copying, over none", "≥ 0.85", "copying_ratio"),
    ("payments a second on PostgreSQL, over SQLite", "≥ 0.7", "postgres_ratio"),
    ("bytes written for 120 waiting requests, over the baseline's", "≤ 0.05", "baseline_inbox_ratio"),
    ("catching up after a failover, with 100 earlier payments, s", "reported", "catch_up_seconds"),
    ("the same with ten times the history, over that", "≤ 1.5", "tenfold_catch_up_ratio"),
    ("a signer's start with ten times the log", "≤ 1.5", "tenfold_signer_start_ratio"),
    ("a gateway's start with ten times the log", "≤ 1.5", "tenfold_gateway_start_ratio"),
    ("a sweep of a new deposit with ten times the log", "≤ 1.5", "tenfold_sweep_ratio"),
    ("a new journal's reading of 100,000 entries, over audit verify", "≤ 3", "new_journal_ratio"),
    ("its memory, MB", "< 200", "new_journal_memory_mb"),
    ("database round trips for each row of 1,000, until it is final", "≤ 3", "local_row_trips"),
    ("the same with 20 ms added to each", "≤ 3", "distant_row_trips"),
    ("the time of that list with a local database, s", "reported", "local_list_seconds"),
    ("the same with 20 ms added, s", "reported", "distant_list_seconds"),
    ("database round trips for one POST payments", "≤ 10", "payment_trips"),
    ("database round trips of an idle signer with a webhook, in a second", "≤ 2", "idle_trips"),
    ("database round trips for a scrape of 100 wallets", "reported", "scrape_round_trips"),
    ("the same with ten times the wallets, over that", "≤ 1", "tenfold_scrape_ratio"),
    ("signatures a second with TLS, over without", "≥ 0.75", "tls_ratio"),
    ("latency of a signature through the signer, over a direct call", "≤ 1.5", "signer_ratio"),
    ("a first payment in the sandbox, s", "reported", "sandbox_seconds"),
    ("the same, over the baseline's whole demo", "≤ 1", "baseline_sandbox_ratio"),
    ("peak memory of all its processes, MB", "< 200", "sandbox_memory_mb"),
    ("the same with shared pages counted for each process, MB", "reported", "sandbox_rss_mb"),
    ("genesis 7 of 7, ms", "< 10", "genesis_7of7_ms"),
    ("ready after start, ms", "≤ 60", "startup_ms"),
    ("from an empty start to ready with the key, ms", "< 1000", "join_ms"),
    ("without a ready instance in a rolling restart, ms", "= 0", "fleet_without_ready_ms"),
    ("requests that failed in a rolling restart", "= 0", "fleet_restart_failed"),
    ("round trip over the TAP interface, p50, µs", "< 1000", "network_tap_p50_us"),
    ("round trip over the TAP interface, p99, µs", "< 1000", "network_tap_p99_us"),
    ("round trip over loopback, p50, µs", "reported", "network_loopback_p50_us"),
    ("first answer of a virtual machine with our kernel, s", "≤ 4", "machine_first_answer_s_own"),
    ("first answer of a virtual machine with Debian's kernel, s", "reported", "machine_first_answer_s_debian"),
    ("from a listening enclave to the gateway's first answer, ms", "≤ 1000", "machine_found_ms"),
)
# A busy host can double p99 in one load and spare the other. The baseline can be another one in each run.
NOT_RECORDED = {"latency_ratio", "baseline_single_ratio", "baseline_batch_ratio", "baseline_payments_ratio",
                "baseline_list_cpu_ratio", "baseline_list_time_ratio", "baseline_memory_ratio",
                "baseline_sandbox_ratio"}
RELATIONS = {"<": operator.lt, "≤": operator.le, "=": operator.eq, "≥": operator.ge, ">": operator.gt}


def options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    alone = parser.add_mutually_exclusive_group()
    for part, (words, _) in PARTS.items():
        alone.add_argument(f"--{part}-only", dest="only", action="store_const", const=part,
                           help=f"measure only {words}, and write no report file")
    alone.add_argument("--figure", action="append", choices=bench_signing.FIGURES,
                       help="measure only this figure of signatures; can be repeated")
    parser.add_argument("--case", type=re.compile, default="", metavar="PATTERN",
                        help="with a distant node, measure only the matching cases, such as list_solana or ethereum")
    parser.add_argument("--rows", type=int, default=1000,
                        help="with a distant node, the rows of a pay run, at least 100; other inputs scale with it")
    parser.add_argument("--addresses", type=int, default=bench_deposits.MANY,
                        help="the deposit addresses to watch; with another number, their goals aren't judged")
    parser.add_argument("--seconds", type=float, default=0.5, help="seconds of each load in a round, at most 10")
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--record", action="store_true", help="record the ratios, for later runs to compare with")
    parser.add_argument("--bin-dir", type=pathlib.Path, default=ROOT / ".build/release",
                        help="the folder of the executables")
    parser.add_argument("--baseline", type=lambda name: pathlib.Path(name).resolve(), metavar="FOLDER",
                        help="the executables of another release build, to compare signatures and payments with")
    chosen = parser.parse_args()
    # Calls are signed before their turn, and a caller's signature is valid for a minute.
    if not 0 < chosen.seconds <= 10 or chosen.rounds < 1:
        parser.error("--seconds must be above 0 and at most 10, and --rounds at least 1")
    if chosen.rows < 100:
        parser.error("--rows must be at least 100")
    if not 1000 <= chosen.addresses <= 250_000:
        parser.error("--addresses must be from 1000 to 250000")
    chosen.only = "signing" if chosen.figure else chosen.only
    chosen.bin_dir = chosen.bin_dir.resolve()
    return chosen


def is_met(wanted: str, value: float) -> bool:
    """Whether a figure meets its goal.

    >>> [is_met("≤ 1.25", 1.25), is_met("≤ 1.25", 1.26), is_met("≥ 1.5", 1.49), is_met("< 50", 50)]
    [True, False, False, False]
    """
    relation, _, limit = wanted.partition(" ")
    return RELATIONS[relation](value, float(limit))


def goals_for(figures: dict) -> list[tuple[str, str, str]]:
    return [goal for goal in GOALS if goal[2] in figures]


def fallen(figures: dict) -> set[str]:
    """The ratios of paired runs that are worse than the recorded ones."""
    recorded = bench_ratios.recorded()
    return {field for _, wanted, field in goals_for(figures) if wanted != "reported" and field in recorded
            and bench_ratios.has_fallen(figures[field], recorded[field], wanted[0] in "≥>")}


def has_errors(figures: dict) -> bool:
    """In all other parts, a request that fails ends the benchmark."""
    return bool(figures.get("fleet_restart_failed"))


def measure_part(part: str, chosen: argparse.Namespace) -> tuple[dict, set[str]]:
    """Return the figures, and the ratios that fell twice. Slower code shows each time, a busy neighbour seldom."""
    def once() -> dict:
        with tempfile.TemporaryDirectory(prefix="renclave-bench-") as folder:
            return PARTS[part][1](chosen, pathlib.Path(folder))

    first = once()
    worse = set() if chosen.record else fallen(first)
    if not worse or has_errors(first):
        return first, worse
    print("\nWorse than recorded, so once more:", ", ".join(f"{field} {first[field]:.2f}" for field in sorted(worse)))
    second = once()
    return second, worse & fallen(second)


def print_goals(figures: dict, worse: set[str]) -> None:
    recorded = bench_ratios.recorded()
    print(f"\n{'goal':68} {'wanted':>8} {'measured':>9} {'middle half':>12} {'recorded':>8}")
    for name, wanted, field in goals_for(figures):
        value, limit = figures[field], wanted.partition(" ")[2]
        verdict = "" if not limit else "met" if is_met(wanted, value) else "NOT MET"
        spread = "{:.2f} to {:.2f}".format(*value.spread) if isinstance(value, bench_ratios.Ratio) else ""
        if verdict == "NOT MET" and spread and value.spread[0] <= float(limit) <= value.spread[1]:
            verdict = "missed within the noise"
        if field in worse:
            verdict += ", WORSE THAN RECORDED"
        print(f"{name:68} {wanted:>8} {round(value, 2):9} {spread:>12} {recorded.get(field, ''):8}  {verdict}".rstrip())
    if not recorded:
        print(f"Nothing is recorded for {bench_ratios.machine()}. To record: make bench ARGS=--record")


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped
    chosen = options()
    os.environ["RENCLAVE_BIN_DIR"] = str(chosen.bin_dir)
    figures = {"seconds": chosen.seconds, "rounds": chosen.rounds, "machine": {
        "cores": os.cpu_count(), "kernel": platform.release(), "architecture": platform.machine()}}
    worse, stolen_share = set(), watch_host()
    for part in PARTS:
        if chosen.only in (part, None):
            more, more_worse = measure_part(part, chosen)
            figures |= more
            worse |= more_worse
    if chosen.record:
        bench_ratios.record({field: figures[field] for _, wanted, field in goals_for(figures) if wanted != "reported"
                             and field not in NOT_RECORDED and isinstance(figures[field], bench_ratios.Ratio)})
    print_goals(figures, worse)
    figures["stolen_share"] = stolen_share()
    if figures["stolen_share"] > 0.01:
        print(f"The host took {figures['stolen_share']:.1%} of this machine's time. That slows p99 and ceremonies most;"
              " measure again later.")
    if not chosen.only:
        figures["finished_at"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        REPORT.parent.mkdir(parents=True, exist_ok=True)
        REPORT.write_text(json.dumps(figures, indent=2) + "\n", encoding="utf-8")
        print(f"\nwritten: {REPORT.relative_to(ROOT)}")
    return 1 if worse or has_errors(figures) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except FileNotFoundError as missing:
        sys.exit(f"bench: {missing.filename} is missing; run `make bench`")
    except Failure as failure:
        sys.exit(f"bench: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
