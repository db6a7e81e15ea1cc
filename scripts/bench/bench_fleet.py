# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure derived seeds of one instance directly and of one, two and three behind HAProxy, and a rolling restart under
load. All three instances always run, so the runs differ only in the number of instances that HAProxy uses."""

import contextlib
import functools
import pathlib
import threading
import time
from statistics import median

from bench_load import DERIVED_SEED, Load, compare, print_runs, ratio
from bench_ratios import Ratio
from bench_seeds import CONSTANT, other_server
from fleet import Balancer, Fleet, load
from instances import Server


def use(balancer: Balancer, servers: list[Server], count: int) -> None:
    """Let HAProxy send requests to this number of its servers."""
    for number, server in enumerate(servers):
        balancer.command(f"set server fleet/{server.name} weight {int(number < count)}")


def through(balancer: Balancer, servers: list[Server], count: int) -> Load:
    return Load([balancer, *servers], body=DERIVED_SEED, before_turn=functools.partial(use, balancer, servers, count))


def constant_loads(folder: pathlib.Path, stack: contextlib.ExitStack) -> dict[str, Load]:
    """The same with servers that do nothing, to show what it costs that more processes share the cores."""
    folder.mkdir()
    servers = [stack.enter_context(other_server(f"tee{number}", folder, CONSTANT).running()) for number in (1, 2, 3)]
    balancer = stack.enter_context(Balancer(folder, servers).running())
    return {f"constant {count}": through(balancer, servers, count) for count in (1, 3)}


def restart_all(fleet):
    """Restart one instance after the other, and check all the time whether one is ready."""
    away, looks, end = [], [], threading.Event()

    def look():
        while not end.wait(0.005):
            looks.append((time.monotonic(), any(instance.is_ready() for instance in fleet.instances)))

    watcher = threading.Thread(target=look)
    retries = int(fleet.balancer.statistics()["wredis"])
    with load(fleet.balancer, pause=0.02) as answers:
        watcher.start()
        for instance in fleet.instances:
            began = time.monotonic()
            instance.stop()
            instance.start()
            instance.wait()
            away.append((time.monotonic() - began) * 1000)
            fleet.wait_for(instance)
        end.set()
        watcher.join()
    last_ready, without_ready = looks[0][0], 0
    for at, is_ready in looks:
        last_ready = at if is_ready else last_ready
        without_ready = max(without_ready, (at - last_ready) * 1000)
    return {"away_ms": away, "looks": len(looks), "without_ready_ms": without_ready, "answered": answers.count(None),
            "failed": len(answers) - answers.count(None),
            "sent_again": int(fleet.balancer.statistics()["wredis"]) - retries}


def measure(chosen, folder):
    with Fleet(folder, chosen.bin_dir).running() as fleet:
        loads = {"direct": Load(fleet.instances[:1], body=DERIVED_SEED)}
        loads |= {str(count): through(fleet.balancer, fleet.instances, count) for count in (1, 2, 3)}
        with contextlib.ExitStack() as stack:
            runs = compare(loads | constant_loads(folder / "constant", stack), chosen.rounds, chosen.seconds)
        use(fleet.balancer, fleet.instances, 3)
        restarts = [restart_all(fleet) for _ in range(min(chosen.rounds, 3))]
    print_runs({f"fleet, {name}": each for name, each in runs.items()})
    for restart in restarts:
        away = restart["away_ms"]
        print(f"rolling restart: each instance is away for {min(away):.0f} to {max(away):.0f} ms;"
              f" {restart['without_ready_ms']:.0f} ms without a ready instance in {restart['looks']} checks;"
              f" {restart['answered']} requests answered, {restart['sent_again']} of them after a retry,"
              f" {restart['failed']} failed")
    cpu = [[run["cpu_us_total"] for run in runs[name]] for name in ("3", "1", "constant 3", "constant 1")]
    figures = {"fleet_runs": runs, "fleet_restarts": restarts,
               "fleet_ratio_2": ratio(runs["2"], runs["1"]), "fleet_ratio_3": ratio(runs["3"], runs["1"]),
               "fleet_cpu_ratio_3": ratio(runs["3"], runs["1"], "cpu_us_total"),
               "fleet_constant_ratio_3": ratio(runs["constant 3"], runs["constant 1"], "cpu_us_total"),
               "fleet_over_constant": Ratio(three / one / (other_three / other_one)
                                            for three, one, other_three, other_one in zip(*cpu)),
               "fleet_errors": sum(run["errors"] for each in runs.values() for run in each),
               "fleet_restart_failed": sum(restart["failed"] for restart in restarts),
               "fleet_without_ready_ms": max(restart["without_ready_ms"] for restart in restarts)}
    for name, each in runs.items():
        figures[f"fleet_per_second_{name}"] = median(run["per_second"] for run in each)
        figures[f"fleet_cpu_us_{name}"] = median(run["cpu_us_total"] for run in each)
    return figures
