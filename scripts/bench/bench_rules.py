# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure what callers, rules and the account cost, and what tokens and TLS cost."""

import argparse
import contextlib
import json
import os
import pathlib

from bench_ceremony import floor_now
from bench_load import Load, compare, print_runs, ratio
from bench_ratios import Ratio
from instances import Instance, Quorum
from rules_trial import SMALL, Members, payment
from wallet_trial import Trial

PAYMENT = json.dumps({"seed_type": "hot", "seed_data": "1"} | payment(49))


def under_rules(trial: Trial, instance: Instance) -> Load:
    """Load 50 rules, and return a caller's payments. Only the last rule matches, and the others fail late."""
    members = Members(trial, instance)
    members.load(instance, *(SMALL | {"name": str(limit), "max_value": str(limit)} for limit in range(50)))
    return Load([instance], "/sign", PAYMENT, authorization=lambda: members.header("/sign", PAYMENT))


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    os.environ["RENCLAVE_BIN_DIR"] = str(chosen.bin_dir)
    trial = Trial(folder / "rules", {"LOG_LEVEL": "info"})
    files = trial.folder
    quorum = Quorum("floor", folder, chosen.bin_dir)
    token = trial.run("", "renclave token create bench --role seed --file tokens").stdout.strip()
    secure = trial.instance("tls")
    secure.use_tls()
    with contextlib.ExitStack() as stack:
        plain, ruled, locked, _ = map(stack.enter_context, (
            trial.unlocked("plain"), trial.unlocked("ruled", AUDIT_FILE=f"{files}/account"),
            trial.instance("locked", API_TOKENS_FILE=f"{files}/tokens").running(), secure.running()))
        runs = compare({
            "TLS": Load([secure]), "open": Load([plain]),
            "token": Load([locked], authorization=lambda: f"Bearer {token}"),
        }, chosen.rounds, 4 * chosen.seconds)  # longer, so that the handshakes count little
        runs |= compare({
            "signature": Load([plain], "/sign", PAYMENT),
            "with rules": under_rules(trial, ruled),
        }, chosen.rounds, chosen.seconds, lambda: floor_now(quorum))
    curve_us = [run["floor_us"]["verification"] + run["floor_us"]["signature"] for run in runs["with rules"]]
    print_runs(runs)
    return {"rules_runs": runs, "rules_errors": sum(run["errors"] for each in runs.values() for run in each),
            "rules_ratio": ratio(runs["with rules"], runs["signature"], "cpu_us_total"),
            "rules_floor_ratio": Ratio(run["cpu_us_total"] / (other["cpu_us_total"] + curve) for run, other, curve
                                       in zip(runs["with rules"], runs["signature"], curve_us)),
            "tls_ratio": ratio(runs["TLS"], runs["open"]), "token_ratio": ratio(runs["token"], runs["open"])}
