# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure a rolling restart of three instances behind HAProxy, under load."""

import argparse
import pathlib
import threading
import time

from fleet import Fleet, load
from instances import SHORTEST_PAUSE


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
            instance.wait(interval=SHORTEST_PAUSE)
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


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    with Fleet(folder, chosen.bin_dir).running() as fleet:
        restarts = [restart_all(fleet) for _ in range(min(chosen.rounds, 3))]
    for restart in restarts:
        away = restart["away_ms"]
        print(f"rolling restart: each instance is away for {min(away):.0f} to {max(away):.0f} ms;"
              f" {restart['without_ready_ms']:.0f} ms without a ready instance in {restart['looks']} checks;"
              f" {restart['answered']} requests answered, {restart['sent_again']} of them after a retry,"
              f" {restart['failed']} failed")
    return {"fleet_restarts": restarts, "fleet_restart_failed": sum(restart["failed"] for restart in restarts),
            "fleet_without_ready_ms": max(restart["without_ready_ms"] for restart in restarts)}
