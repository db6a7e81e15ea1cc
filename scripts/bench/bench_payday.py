# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure a list of payments that waits for two approvers, through the signer."""

import argparse
import contextlib
import os
import pathlib
import random
import re
import threading
import time
from collections.abc import Callable, Iterator
from statistics import median

from approvers import Inbox, KeyHolder, approval_of
from bench_lists import MOST_ROUNDS, ROWS, cpu_seconds, peak_megabytes
from bench_load import ratio
from bench_payments import NodePayouts, Sender, sender
from bench_production import TRANSACTION
from instances import Failure, wait_until

PEOPLE = KeyHolder("dora"), KeyHolder("erik")
DECISIONS = 100  # in one call


class ApprovedPayouts(NodePayouts):
    """The same rules, but the one that matches requires two approvals."""

    approvers = tuple(each.entry for each in PEOPLE)

    def load_rules(self, rules: list[dict]) -> None:
        super().load_rules([*rules[:-1], rules[-1] | {"approvals": 2, "approvers": [each.name for each in PEOPLE]}])


def proc_number(pid: int, file: str, name: str) -> int:
    return int(re.findall(rf"(?m)^{name}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/{file}").read_text())[0])


def spent(own: Sender) -> dict[str, float]:
    """So far, by the gateway alone, and together with the enclave and the signer."""
    processes = own.payouts.instance.processes
    pids = processes["gateway"].pid, processes["enclave"].pid, own.signer.process.pid
    cpu, written = [*map(cpu_seconds, pids)], [proc_number(each, "io", "write_bytes") for each in pids]
    return {"cpu": sum(cpu), "bytes": sum(written), "gateway_cpu": cpu[0], "gateway_bytes": written[0]}


def wait_for_rows(what: str, count: Callable[[], int], rows: int) -> None:
    """It gives up only if the count stops growing."""
    while (reached := count()) < rows:
        wait_until(what, lambda: count() > reached, 0.05)


@contextlib.contextmanager
def paying(own: Sender, rows: int) -> Iterator[None]:
    """Runs `renclave send` in the background. Afterwards, each row must have been mined once."""
    trial = own.payouts.trial
    (trial.home / "list.csv").write_text("id,to,amount\n" + "".join(
        f"INV-{number},{TRANSACTION['to']},0.01 ETH\n" for number in range(rows)))
    send = threading.Thread(daemon=True, target=trial.run, args=(
        own.payouts.instance.url, f"renclave send --signer {own.signer.url} --file list.csv --yes"))
    send.start()
    yield
    send.join()
    wait_for_rows("the rows are mined", lambda: len(own.node.mined()), rows)
    own.hashes += [each.hash for each in own.node.mined()[:rows]]
    own.payouts.transfers += rows


def seconds_until_sent(own: Sender, rows: int, began: float) -> float:
    wait_for_rows("the rows are sent", lambda: own.node.calls.count("eth_sendRawTransaction"), rows)
    return time.perf_counter() - began


def approve(inbox: Inbox, decisions: list[dict]) -> None:
    for start in range(0, len(decisions), DECISIONS):
        status, answer = inbox.call("/inbox/decisions", {"decisions": decisions[start:start + DECISIONS]})
        if status != 200 or not all("state" in each for each in answer["results"]):
            raise Failure(f"an approval was refused: {answer}")


def without_approvals(folder: pathlib.Path, rows: int) -> dict:
    with sender(folder) as own, paying(own, rows):
        return {"seconds": seconds_until_sent(own, rows, time.perf_counter())}


def with_approvals(folder: pathlib.Path, rows: int) -> dict:
    """The costs count until all rows wait and the inbox was read. The time includes sending the last approvals."""
    with sender(folder, chain=ApprovedPayouts) as own:
        instance = own.payouts.instance
        inbox, gateway = Inbox(instance), instance.processes["gateway"].pid
        before, resident = spent(own), proc_number(gateway, "status", "VmRSS") * 1024 / 1e6
        with paying(own, rows):
            # Polling the gateway would add to its costs.
            file = pathlib.Path(f"{instance.settings['AUDIT_FILE']}.inbox")
            wait_for_rows("the rows wait", lambda: len({*re.findall(rb'\n{"request":"\w+', file.read_bytes())}), rows)
            entries = inbox.all()
            figures = {name: value - before[name] for name, value in spent(own).items()}
            figures["memory_mb"] = peak_megabytes(gateway) - resident
            first, last = ([{"request": name} | person.sign(approval_of(entry["text"]))
                            for name, entry in entries.items()] for person in PEOPLE)
            approve(inbox, first)
            began = time.perf_counter()
            approve(inbox, last)
            return figures | {"seconds": seconds_until_sent(own, rows, began)}


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    if os.geteuid() != 0:
        print("Waiting lists are measured only by root, who can read how many bytes a process has written.")
        return {}
    loads = {"long": (with_approvals, ROWS), "short": (with_approvals, ROWS // 10), "direct": (without_approvals, ROWS)}
    runs: dict[str, list[dict]] = {name: [] for name in loads}
    for number in range(min(chosen.rounds, MOST_ROUNDS)):
        for name, (load, rows) in random.sample([*loads.items()], len(loads)):
            runs[name].append(load(folder / f"{name}-{number}", rows))
    print(f"\n{'waiting rows':14}" + "".join(f"{field:>16}" for field in runs["long"][0]))
    for name in "short", "long":
        print(f"{loads[name][1]:<14}" + "".join(
            f"{median(run[field] for run in runs[name]):16,.2f}" for field in runs[name][0]))
    return {"payday_runs": runs, "payday_sent_ratio": ratio(runs["long"], runs["direct"], "seconds"),
            "payday_cpu_ratio": ratio(runs["long"], runs["short"], "cpu"),
            "payday_bytes_ratio": ratio(runs["long"], runs["short"], "bytes"),
            "payday_memory_mb": median(run["memory_mb"] for run in runs["long"])}
