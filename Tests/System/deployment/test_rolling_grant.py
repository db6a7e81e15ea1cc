# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The chart's pods and the compose file's instances keep the grant when each is replaced, and fail no payment."""

import concurrent.futures
import itertools
import json
import os
import shlex
import shutil
import threading

import yaml
from company import Company
from instances import ROOT, Server, ask, find_executables, wait_until
from needs import needs_root
from pods import Cluster, Pod, address

START = """
    {root}/scripts/trial-key.sh "$(command -v renclave)" . >/dev/null
    renclave rules new d.json
    jq '.budgets = [{{name: "daily", limit: "1 ETH", window: "24h"}}] | .rules[0].budgets = ["daily"]' d.json >r.json
    for name in alice bob; do renclave rules approve r.json --as $name --yes; done
    renclave rules load r.json"""
PROGRAMS = "renclave-host", "renclave-enclave-dev"
PAYMENT = {"chainId": 11155111, "to": "0x" + "11" * 20, "value": str(10**15), "gas": 21000, "gasPrice": 0}


def replace_each(run, is_ready, replace):
    """run(place, command) runs a command of the tool against an instance. Payments go to one that stays."""
    nonces = itertools.count()

    def pay(place):
        run(place, "renclave wallet sign --caller payouts.pem --type hot --data 1 --chain ethereum --yes "
                   f"--transaction - <<<'{json.dumps(PAYMENT | {'nonce': next(nonces)})}'")

    def keep_paying(place, done):
        while not done.is_set():
            pay(place)

    run(0, START.format(root=ROOT))
    wait_until("all have the rules", lambda: all(
        "daily" in run(place, "renclave rules show || true") for place in range(3)), 0.1)
    for place in range(3):
        wait_until("all are ready", lambda: all(map(is_ready, range(3))), 0.1)
        done = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            paying = pool.submit(keep_paying, (place + 1) % 3, done)
            try:
                replace(place)
            finally:
                done.set()
        paying.result()
        wait_until("it is ready again", lambda place=place: is_ready(place), 0.1)
        pay(place)
    budget, = json.loads(run(0, "renclave budget show --json"))["budgets"]
    assert budget["left"] == f"{(1000 - next(nonces)) / 1000:g} ETH"


@needs_root("only root can run the pods")
def test_the_pods_of_the_chart(folder, stack):
    cluster, trial = Cluster.if_possible(folder, stack), Company(folder / "t")
    values = {"replicas": 3, "drainSeconds": 1}
    pods = [Pod(cluster, values, place) for place in range(3)]
    wait_until("the first one answers", pods[0].information, 0.1)

    def run(place, command):
        words = [*cluster.node.launcher, "env", f"RENCLAVE_TOKEN={cluster.tokens['operator']}", "RENCLAVE_ALLOW_HTTP=1",
                 "bash", "-ec", command]
        return trial.run(f"http://{address(place)}:3000", shlex.join(words)).stdout

    def replace(place):
        assert pods[place].stop() == [0, 0]
        pods[place] = Pod(cluster, values, place)

    replace_each(run, lambda place: pods[place].passes("readinessProbe"), replace)


def test_the_instances_of_the_compose_file(folder, stack):
    """Each runs the image's command, as a user who cannot create a TAP device."""
    service = yaml.safe_load((ROOT / "docker/docker-compose.yml").read_text())["services"]["renclave-v2-tee1"]
    programs, trial = folder / "bin", Company(folder / "t")
    programs.mkdir()
    folder.chmod(0o755)
    for file in ROOT / "docker/scripts/start-services.sh", *map(find_executables().joinpath, PROGRAMS):
        shutil.copy(file, programs)
    user = ["setpriv", "--reuid=10001", "--regid=10000", "--clear-groups"] if os.geteuid() == 0 else []
    fleet = [Server(f"tee{place}", folder, {"container": [*user, programs / "start-services.sh"]}, {})
             for place in range(3)]
    for each in fleet:
        each.settings |= {"READY_STATE": service["environment"]["READY_STATE"],
                          "PEERS": ",".join(peer.url for peer in fleet)}
        stack.enter_context(each.running())
    wait_until("the first one has its enclave", lambda: ask(fleet[0].port, "GET", "/health")[0] == 200, 0.1)
    replace_each(lambda place, command: trial.run(fleet[place].url, command).stdout,
                 lambda place: ask(fleet[place].port, "GET", "/readyz")[0] == 200,
                 lambda place: fleet[place].restart("container"))
