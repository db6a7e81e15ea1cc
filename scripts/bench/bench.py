#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure the speed of renclave on this machine. docs/performance.md describes how, and what the figures mean.

Figures are medians over the rounds. The exit code is 1 if renclave had an error, or if a ratio is more than 10 % worse
than the one in Benchmarks/recorded.json twice in a row. The figures are then those of the second time.
"""

import argparse
import json
import operator
import os
import pathlib
import platform
import signal
import sys
import tempfile
import time

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
sys.path += [str(pathlib.Path(__file__).resolve().parents[1] / name) for name in ("lib", "machine")]
import bench_ceremony
import bench_fleet
import bench_forwarding
import bench_machine
import bench_network
import bench_ratios
import bench_rules
import bench_seeds
import bench_wallets
from bench_load import watch_host
from instances import ROOT, Failure

REPORT = ROOT / ".build/bench/latest.json"


def measure_network(chosen, _folder):
    figures = bench_network.measure(chosen.bin_dir)
    bench_network.print_table(figures)
    return figures


# The parts of the benchmark: what they measure, and the function that does.
PARTS = {
    "requests": ("seeds of renclave and the other servers", bench_seeds.measure),
    "pair": ("seeds of renclave alone", bench_seeds.measure),
    "wallets": ("signatures and addresses", bench_wallets.measure),
    "rules": ("rules, the audit log, tokens and TLS", bench_rules.measure),
    "ceremony": ("ceremonies and derived seeds", bench_ceremony.measure),
    "forwarding": ("key forwarding", bench_forwarding.measure),
    "fleet": ("instances behind HAProxy", bench_fleet.measure),
    "network": ("the latency over the TAP interface", measure_network),
    "machine": ("the start of an enclave in a virtual machine", bench_machine.measure),
}

# What is wanted of which figure.
GOALS = (
    ("throughput over bare Hummingbird, 1 connection", "≥ 1", "ratio_bare_c1"),
    ("throughput over bare Hummingbird, 32 connections", "≥ 1.2", "ratio_bare_c32"),
    ("throughput over bare Hummingbird, 256 connections", "≥ 1.3", "ratio_bare_c256"),
    ("CPU per request over bare Hummingbird, 32 connections", "≤ 0.85", "cpu_ratio_bare_c32"),
    ("CPU per request over HAProxy, 32 connections", "≤ 2.5", "cpu_ratio_haproxy_c32"),
    ("throughput over node, 1 connection", "≥ 0.9", "ratio_node_c1"),
    ("the same for the enclave behind a gateway that does no work", "reported", "empty_over_node_c1"),
    ("throughput over that empty gateway, 1 connection", "≥ 0.8", "ratio_empty_c1"),
    ("throughput over node, 32 connections", "> 1", "ratio_node_c32"),
    ("throughput over node, 256 connections", "> 1", "ratio_node_c256"),
    ("p99 over p50, 32 connections", "≤ 2", "p99_over_p50_c32"),
    ("resident memory of both processes after the runs, MB", "< 50", "rss_mb_total"),
    ("of that, not shared with the page cache, MB", "≤ 12", "private_mb_total"),
    ("ready after start, ms", "≤ 60", "startup_ms"),
    ("errors of renclave: sockets, time-outs, no 2xx", "= 0", "errors"),
    ("CPU of a signature over a random seed and libsecp256k1's signature", "≤ 1.3", "sign_warm_ratio"),
    ("CPU of a signature with a cold wallet over libcrypto's PBKDF2", "≤ 1.2", "sign_cold_ratio"),
    ("the same, over the enclave's faster PBKDF2", "reported", "sign_cold_own_ratio"),
    ("signatures a second over node with libsecp256k1", "> 1.5", "sign_ratio_node"),
    ("CPU of 100 addresses over 100 derivations", "≤ 1.5", "addresses_ratio"),
    ("errors of signatures and addresses", "= 0", "wallet_errors"),
    # The caller's and the entry's signature alone cost more than a whole call without them.
    ("CPU of a signature with caller, 50 rules and account, over without", "reported", "rules_ratio"),
    ("the same, over without plus its two operations on P-256", "≤ 1.6", "rules_floor_ratio"),
    ("CPU of a signature with a budget, over the same rule without", "≤ 1.05", "budget_ratio"),
    ("latency of a signature through the signer, over a direct call", "≤ 1.5", "signer_ratio"),
    # The libraries for TLS have a fixed cost on both sides, so this ratio falls when the gateway gets faster.
    ("throughput with TLS over without", "≥ 0.75", "tls_ratio"),
    ("throughput with a token over without", "≥ 0.95", "token_ratio"),
    ("errors with rules, tokens and TLS", "= 0", "rules_errors"),
    ("genesis 2 of 3 over its curve operations", "≤ 2", "genesis_2of3_ratio"),
    # Shares need so few operations that the call over two sockets takes longer. What is left to gain is the rest.
    ("sealed shares 2 of 3 over their curve operations", "reported", "inject_sealed_2of3_ratio"),
    ("sealed shares 2 of 3 without their curve operations, ms", "≤ 2", "inject_sealed_2of3_rest_ms"),
    ("plain shares 2 of 3 over their curve operations", "reported", "inject_2of3_ratio"),
    ("plain shares 2 of 3 without their curve operations, ms", "≤ 1.5", "inject_2of3_rest_ms"),
    ("genesis 7 of 7, p50, ms", "< 10", "genesis_7of7_ms"),
    # Each derived seed has a line in the log, and two more fields each way.
    ("derived over random seeds, 32 connections", "≥ 0.8", "derived_over_random_c32"),
    ("errors of derived and random seeds", "= 0", "derived_errors"),
    ("export and injection over their curve operations", "≤ 1.5", "forwarding_both_ratio"),
    ("a document verified, over its six verifications", "≤ 1.12", "document_ratio"),
    ("export, p50, ms", "reported", "forwarding_export_p50_ms"),
    ("injection, p50, ms", "reported", "forwarding_injection_p50_ms"),
    ("attestation documents verified per second, one thread", "reported", "documents_per_second"),
    ("from an empty start to ready with the key, ms", "< 1000", "join_ms"),
    ("derived seeds through HAProxy, 1 instance, requests/s", "reported", "fleet_per_second_1"),
    ("throughput of 2 instances over 1, on this machine's cores", "reported", "fleet_ratio_2"),
    ("throughput of 3 instances over 1, on this machine's cores", "reported", "fleet_ratio_3"),
    ("CPU per request of 3 instances over 1, with HAProxy", "≤ 1.1", "fleet_cpu_ratio_3"),
    ("the same for servers with a constant answer", "reported", "fleet_constant_ratio_3"),
    ("the first of these over the second", "≤ 1.1", "fleet_over_constant"),
    ("without a ready instance in a rolling restart, ms", "= 0", "fleet_without_ready_ms"),
    ("requests that failed in a rolling restart", "= 0", "fleet_restart_failed"),
    ("errors through HAProxy", "= 0", "fleet_errors"),
    ("round trip over the TAP interface, p50, µs", "< 1000", "network_tap_p50_us"),
    ("round trip over the TAP interface, p99, µs", "< 1000", "network_tap_p99_us"),
    ("round trip over loopback, p50, µs", "reported", "network_loopback_p50_us"),
    ("first answer of a virtual machine with our kernel, s", "≤ 4", "machine_first_answer_s_own"),
    ("first answer of a virtual machine with Debian's kernel, s", "reported", "machine_first_answer_s_debian"),
    ("from a listening enclave to the gateway's first answer, ms", "≤ 1000", "machine_found_ms"),
)
# Some machines miss these goals even with servers that do no work. For each: the figure of those servers, and the goal
# that then applies instead.
SUBSTITUTES = {"ratio_node_c1": ("empty_over_node_c1", "ratio_empty_c1"),
               "fleet_cpu_ratio_3": ("fleet_constant_ratio_3", "fleet_over_constant")}
# A busy host doubles p99, and no second server cancels that.
NOT_RECORDED = {"p99_over_p50_c32"}
RELATIONS = {"<": operator.lt, "≤": operator.le, "=": operator.eq, "≥": operator.ge, ">": operator.gt}


def options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    alone = parser.add_mutually_exclusive_group()
    for part, (words, _) in PARTS.items():
        alone.add_argument(f"--{part}-only", dest="only", action="store_const", const=part,
                           help=f"measure only {words}, and write no report file")
    parser.add_argument("--seconds", type=int, default=2, help="seconds of each load in a round")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--record", action="store_true", help="record the ratios, for later runs to compare with")
    parser.add_argument("--bin-dir", type=pathlib.Path, default=ROOT / ".build/release")
    return parser.parse_args()


def is_met(wanted: str, value: float) -> bool:
    relation, _, limit = wanted.partition(" ")
    return RELATIONS[relation](value, float(limit))


def goals_for(figures: dict) -> list[tuple[str, str, str]]:
    """The goals of these figures. Of a goal and its substitute, one is only reported.

    >>> fleet = {"fleet_cpu_ratio_3": 1.3, "fleet_over_constant": 1}
    >>> [[wanted for _, wanted, _ in goals_for(fleet | {"fleet_constant_ratio_3": idle})] for idle in (1.1, 1.2)]
    [['≤ 1.1', 'reported', 'reported'], ['reported', 'reported', '≤ 1.1']]
    """
    unused = set()
    for _, wanted, field in GOALS:
        if field in SUBSTITUTES:
            idle, substitute = SUBSTITUTES[field]
            unused.add(field if idle in figures and not is_met(wanted, figures[idle]) else substitute)
    return [(name, "reported" if field in unused else wanted, field) for name, wanted, field in GOALS
            if field in figures]


def fallen(figures: dict) -> set[str]:
    """The ratios of paired runs that are worse than the recorded ones."""
    recorded = bench_ratios.recorded()
    return {field for _, wanted, field in goals_for(figures) if wanted != "reported" and field in recorded
            and bench_ratios.has_fallen(figures[field], recorded[field], wanted[0] in "≥>")}


def has_errors(figures: dict) -> bool:
    errors = ("errors", "wallet_errors", "rules_errors", "derived_errors", "fleet_errors", "fleet_restart_failed")
    return any(figures.get(name) for name in errors)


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
    print(f"\n{'goal':66} {'wanted':>8} {'measured':>9} {'middle half':>12} {'recorded':>8}")
    for name, wanted, field in goals_for(figures):
        value, limit = figures[field], wanted.partition(" ")[2]
        verdict = "" if not limit else "met" if is_met(wanted, value) else "NOT MET"
        spread = "{:.2f} to {:.2f}".format(*value.spread) if isinstance(value, bench_ratios.Ratio) else ""
        if verdict == "NOT MET" and spread and value.spread[0] <= float(limit) <= value.spread[1]:
            verdict = "missed within the noise"
        if field in worse:
            verdict += ", WORSE THAN RECORDED"
        print(f"{name:66} {wanted:>8} {round(value, 2):9} {spread:>12} {recorded.get(field, ''):8}  {verdict}".rstrip())
    if not recorded:
        print(f"Nothing is recorded for {bench_ratios.machine()}. To record: make bench ARGS=--record")


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped
    chosen = options()
    figures = {"seconds": chosen.seconds, "rounds": chosen.rounds, "machine": {
        "cores": os.cpu_count(), "kernel": platform.release(), "architecture": platform.machine()}}
    worse, stolen_share = set(), watch_host()
    for part in PARTS:
        if chosen.only == part or (chosen.only is None and part != "pair"):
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
