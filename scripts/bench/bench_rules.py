# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure what callers, rules and the account cost, and what tokens and TLS cost."""

import argparse
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import timeit
from statistics import median

from bench_ceremony import floor_now
from bench_load import Load, compare, print_runs, ratio
from bench_ratios import Ratio
from instances import Instance, Quorum
from rules_trial import SMALL, Members, payment
from signer_process import running_signer
from wallet_trial import Trial

CALLS_A_SECOND = 3000  # more than are answered, so that none is sent twice
SIGNER_CALLS_A_SECOND = 200
SOURCE = {"seed_type": "hot", "seed_data": "1"}
PAYMENT = json.dumps(SOURCE | payment(49))


def under_rules(trial: Trial, instance: Instance) -> Load:
    """Load 50 rules, and return a caller's payments. Only the last rule matches, and the others fail late."""
    members = Members(trial, instance)
    members.load(instance, *(SMALL | {"name": str(limit), "max_value": str(limit)} for limit in range(50)))
    return Load([instance], "/sign", PAYMENT, authorization=lambda: members.header("/sign", PAYMENT))


def with_budget(chosen: argparse.Namespace, trial: Trial) -> dict[str, list[dict]]:
    """Payments under one rule, without and with a budget. Each has a new nonce, so each is counted and remembered."""
    rule = SMALL | {"chain_ids": [1]}
    names = {"assets": [{"symbol": "ETH", "chain": "ethereum", "chain_id": 1}],
             "budgets": [{"name": "daily", "limit": "10 ETH", "window": "24h"}]}
    with trial.unlocked("uncounted", AUDIT_FILE=f"{trial.folder}/uncounted") as uncounted, \
            trial.unlocked("counted", AUDIT_FILE=f"{trial.folder}/counted") as counted:
        members, nonces = Members(trial, uncounted), itertools.count()
        members.load(uncounted, rule, assets=names["assets"])
        members.load(counted, rule | {"budgets": ["daily"]}, **names)
        trial.run(counted.url, "for name in alice bob; do renclave budget grant --as $name --yes; done")

        def calls() -> pathlib.Path:
            file = trial.folder / f"calls{next(nonces)}"
            count = CALLS_A_SECOND * chosen.seconds
            bodies = (json.dumps(SOURCE | payment(49, nonce=next(nonces))) for _ in range(count))
            file.write_text("".join(f"{members.header('/sign', body)}\t{body}\n" for body in bodies))
            return file

        return compare({"no budget": Load([uncounted], "/sign", calls=calls),
                        "budget": Load([counted], "/sign", calls=calls)}, chosen.rounds, chosen.seconds)


def through_signer(chosen: argparse.Namespace, trial: Trial) -> dict:
    """One client in Python with an open connection: it signs its own call, or asks the signer. They take turns."""
    with trial.unlocked("direct", AUDIT_FILE=f"{trial.folder}/log") as instance:
        members = Members(trial, instance)
        members.load(instance, SMALL)
        with running_signer(trial, instance.url, "--type", "hot", "--data", "1", "--caller", "payouts.pem") as signer:
            sender, nonces = signer.result("eth_accounts")[0], itertools.count()
            gateway, beside = (http.client.HTTPConnection("127.0.0.1", port) for port in (instance.port, signer.port))

            def direct() -> str:
                body = json.dumps(SOURCE | payment(nonce=next(nonces)))
                gateway.request("POST", "/sign", body.encode(), {
                    "Content-Type": "application/json", "Authorization": members.header("/sign", body)})
                return json.load(gateway.getresponse())["signed_transaction"]

            def indirect() -> str:
                transaction = payment(nonce=next(nonces))["transaction"] | {"from": sender}
                body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_signTransaction", "params": [transaction]})
                beside.request("POST", signer.path, body.encode(), {"Content-Type": "application/json"})
                return json.load(beside.getresponse())["result"]

            def latencies() -> list[float]:
                times = [[timeit.timeit(call, number=1) for call in (direct, indirect)]
                         for _ in range(SIGNER_CALLS_A_SECOND * chosen.seconds)]
                return [median(each) * 1000 for each in zip(*times)]

            rounds = [latencies() for _ in range(chosen.rounds)]
    print("\nlatency of a signature: {:.2f} ms directly, {:.2f} ms through the signer".format(*map(median,
                                                                                                   zip(*rounds))))
    return {"signer_latencies_ms": rounds, "signer_ratio": Ratio(indirect / direct for direct, indirect in rounds)}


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
    runs |= with_budget(chosen, Trial(folder / "budget", {"LOG_LEVEL": "info"}))
    curve_us = [run["floor_us"]["verification"] + run["floor_us"]["signature"] for run in runs["with rules"]]
    print_runs(runs)
    signer = through_signer(chosen, Trial(folder / "signer", {"LOG_LEVEL": "info"}))
    return {**signer, "rules_runs": runs, "rules_errors": sum(run["errors"] for each in runs.values() for run in each),
            "rules_ratio": ratio(runs["with rules"], runs["signature"], "cpu_us_total"),
            "rules_floor_ratio": Ratio(run["cpu_us_total"] / (other["cpu_us_total"] + curve) for run, other, curve
                                       in zip(runs["with rules"], runs["signature"], curve_us)),
            "budget_ratio": ratio(runs["budget"], runs["no budget"], "cpu_us_total"),
            "tls_ratio": ratio(runs["TLS"], runs["open"]), "token_ratio": ratio(runs["token"], runs["open"])}
