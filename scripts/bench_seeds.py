# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure `POST /generate-seed` with wrk, and compare renclave with Hummingbird, HAProxy and Node."""

import collections
import contextlib
import functools
import json
import pathlib
import re
import shutil
import subprocess
import time
from statistics import median

from bench_ratios import Ratio
from instances import ENVIRONMENT, ROOT, Failure, Instance, Server

CONNECTIONS = (1, 32, 256)
STARTS = 15
RANDOM_SEED = '{"strength":256}'
DERIVED_SEED = '{"strength":256,"seed_type":"bench","seed_data":"wallet-1"}'


def cpu_seconds(servers):
    """User and system time of these servers so far, by the name of the process."""
    total = collections.Counter()
    for server in servers:
        for name, process in server.processes.items():
            total[name] += time.clock_gettime(~process.pid << 3 | 2)  # as clock_getcpuclockid(3) names the clock
    return total


def resident_mb(process, kind="VmRSS"):
    """Resident memory in MB of 1,000,000 bytes."""
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text("ascii")
    return int(re.search(rf"{kind}:\s+(\d+) kB", status)[1]) * 1024 / 1e6


def start_ms(server):
    """Milliseconds from the start of the server's processes until it is ready."""
    began = time.perf_counter()
    with server.running():
        return (time.perf_counter() - began) * 1000


def run_wrk(servers, connections, seconds, body=RANDOM_SEED, route="/generate-seed", authorization=None):
    """Load the first of these servers. Return the figures, with the CPU time of all servers for each request."""
    command = ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--latency", "-s",
               ROOT / "Benchmarks/post.lua", servers[0].url + route]
    before = cpu_seconds(servers)
    given = {"BENCH_BODY": body} | ({"BENCH_AUTHORIZATION": authorization} if authorization else {})
    ran = subprocess.run(command, capture_output=True, text=True, check=False, env=ENVIRONMENT | given)
    after = cpu_seconds(servers)
    figures = re.search(r"^figures (.+)", ran.stdout, re.MULTILINE)
    run = json.loads(figures[1]) if figures else {}
    if not run.get("requests"):
        raise Failure(f"wrk got no answer of {servers[0].name}: {ran.stdout}{ran.stderr}")
    run["errors"] = sum(run.pop(kind) for kind in ("connect", "read", "write", "timeout", "status"))
    run["per_second"] = run["requests"] / run["duration_us"] * 1e6
    run["cpu_us"] = {name: (after[name] - before[name]) * 1e6 / run["requests"] for name in after}
    run["cpu_us_total"] = sum(run["cpu_us"].values())
    return run


def compare(ways, rounds):
    """Call each way once in each round, so that a ratio compares runs under the same conditions. Each round begins with
    another one. Return the runs by name."""
    runs = {name: [] for name in ways}
    print(f"{rounds} rounds of: {'; '.join(ways)}", flush=True)
    for number in range(rounds):
        first = number % len(ways)
        for name in [*ways][first:] + [*ways][:first]:
            runs[name].append(ways[name]())
    return runs


def ratio(runs, others, key="per_second"):
    """The median of the ratios of each round."""
    return Ratio(run[key] / other[key] for run, other in zip(runs, others))


def print_runs(runs):
    print(f"\n{'server':20} {'requests/s':>10} {'p50 ms':>8} {'p99 ms':>8} {'max ms':>8} {'errors':>6}  CPU µs/request")
    for name, each in runs.items():
        p50, p99, longest = (median(run[key] for run in each) / 1000 for key in ("p50_us", "p99_us", "max_us"))
        cpu = ", ".join(f"{part} {median(run['cpu_us'][part] for run in each):.1f}" for part in each[0]["cpu_us"])
        print(f"{name:20} {median(run['per_second'] for run in each):10.0f} {p50:8.2f} {p99:8.2f} {longest:8.2f}"
              f" {sum(run['errors'] for run in each):6}  {median(run['cpu_us_total'] for run in each):.1f} ({cpu})")


def servers_to_compare(chosen, folder):
    """renclave first, then the other servers that are installed."""
    yield Instance("pair", folder, chosen.bin_dir)
    commands = {"bare": [chosen.bin_dir / "bare-hummingbird"], "node": ["node", ROOT / "Benchmarks/node-seed.mjs"],
                "haproxy": ["haproxy", "-db", "-f", ROOT / "Benchmarks/constant.cfg"]}
    for name, command in commands.items() if chosen.only != "pair" else ():
        if shutil.which(command[0], path=ENVIRONMENT["PATH"]):
            yield Server(name, folder, {name: command}, {"LOG_LEVEL": "error", "ANSWER": "1" * 300})
        else:
            print(f"skip the comparison with {name}: {command[0]} is missing")


def measure(chosen, folder):
    """Measure all servers, which run at the same time, and renclave's start."""
    starts = [start_ms(Instance("pair", folder, chosen.bin_dir)) for _ in range(STARTS)]
    runs = collections.defaultdict(dict)
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(server.running()) for server in servers_to_compare(chosen, folder)]
        for server in servers:
            run_wrk([server], 32, 1)  # to warm up
        for count in CONNECTIONS:
            ways = {f"{server.name}, {count}": functools.partial(run_wrk, [server], count, chosen.seconds)
                    for server in servers}
            for server, each in zip(servers, compare(ways, chosen.rounds).values()):
                runs[server.name][count] = each
        memory = {server.name: {name: {"rss_mb": resident_mb(process), "private_mb": resident_mb(process, "RssAnon")}
                                for name, process in server.processes.items()} for server in servers}
    print_runs({f"{name}, {count}": each for name, counts in runs.items() for count, each in counts.items()})
    for server, processes in memory.items():
        for name, each in processes.items():
            print(f"memory after the runs: {each['rss_mb']:.1f} MB for the {name} of {server}")
    pair = runs.pop("pair")
    figures = {
        "runs": {"pair": pair, **runs},
        "errors": sum(run["errors"] for each in pair.values() for run in each),
        "p99_over_p50_c32": Ratio(run["p99_us"] / run["p50_us"] for run in pair[32]),
        "memory": memory,
        "rss_mb_total": sum(process["rss_mb"] for process in memory["pair"].values()),
        "private_mb_total": sum(process["private_mb"] for process in memory["pair"].values()),
        "startup_ms": median(starts),
        "startup_ms_each": starts,
    }
    for name, others in runs.items():
        for count in CONNECTIONS:
            figures[f"ratio_{name}_c{count}"] = ratio(pair[count], others[count])
            figures[f"cpu_ratio_{name}_c{count}"] = ratio(pair[count], others[count], "cpu_us_total")
    return figures
