# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The chart runs the server level. No cluster runs its pods, so this tests no seccomp profile, limit or image."""

import json
import signal
import subprocess

import pytest
from budget_trial import ASSETS, DAILY, PAYOUTS, ether
from instances import MEMBER_ENVIRONMENT, find_executables, wait_until
from pods import Cluster, Pod, address, end

pytestmark = pytest.mark.usefixtures("real_words")

PRIVATE = "/var/lib/renclave-enclave"
SERVER = {"mode": "server", "audit": {"enabled": True}, "drainSeconds": 0}
FINDS_SECRETS = ["sh", "-c", "find /run /var -name identity -o -name state | grep ."]


class People:
    """Two members and a caller on the node, who use the gateway at the first address."""

    def __init__(self, cluster, token):
        self.cluster, self.token, self.folder = cluster, token, cluster.folder / "people"
        self.folder.mkdir()

    def run(self, *arguments, check=True):
        settings = {"HOME": str(self.folder), "RENCLAVE_URL": f"http://{address(0)}:3000", "RENCLAVE_TOKEN": self.token,
                    "RENCLAVE_QUORUM": "treasury.quorum"}
        ran = subprocess.run([*self.cluster.node.launcher, find_executables() / "renclave", *arguments], text=True,
                             env=MEMBER_ENVIRONMENT | settings, cwd=self.folder, stdin=subprocess.DEVNULL,
                             capture_output=True, check=False)
        assert ran.returncode == 0 or not check, ran.stderr
        return ran

    def each(self, *arguments):
        return [self.run(*arguments, "--as", name) for name in ("alice", "bob")]

    def ask(self, path):
        return json.loads(subprocess.run(
            [*self.cluster.node.launcher, "curl", "--silent", "--noproxy", "*", "--oauth2-bearer", self.token,
             f"http://{address(0)}:3000{path}"], capture_output=True, check=False).stdout or "{}")

    def wait_for(self, state):
        wait_until(f"the state is {state}", lambda: self.ask("/enclave/info").get("state") == state, 0.1)

    def approve(self, machine, *proposal):
        """The folder of a machine has the words that the members see."""
        words = json.loads(self.run("ceremony", *proposal, machine / "certificate", "--json").stdout)["words"]
        first, _ = self.each("approve", "treasury.quorum", "--words", words)
        assert (machine / "words").read_text().split(maxsplit=1)[1].strip() in first.stdout

    def spend_6_of_10(self, machine):
        self.wait_for("WaitingForBootInstruction")
        for name in "alice", "bob":
            self.run("join", "treasury", "--name", name, "--no-passphrase")
        self.approve(machine, "start", "treasury", "alice.pub", "bob.pub", "--need", "2", "--machine")
        self.each("unlock", "treasury.quorum")
        (self.folder / "rules.json").write_text(json.dumps({
            "format": "renclave/rules/v1", "quorum_key": self.ask("/enclave/info")["quorum_key_fingerprint"],
            "namespace": "treasury", "version": 1, "valid_until": "2100-01-01T00:00:00Z", "assets": ASSETS,
            "callers": [json.loads(self.run("caller", "create", "payouts").stdout)], "budgets": [DAILY],
            "rules": [PAYOUTS]}))
        self.each("rules", "approve", "rules.json", "--yes")
        self.run("rules", "load", "rules.json")
        assert self.pay(6) == ["signed"]

    def pay(self, *amounts):
        wait_until("the instance is ready", lambda: self.ask("/readyz").get("ready"), 0.1)
        (self.folder / "batch").write_text(json.dumps([ether(amount, nonce=amount) for amount in amounts]))
        ran = self.run("wallet", "sign-batch", "--requests", "batch", "--type", "hot", "--data", "1", "--caller",
                       "payouts.pem", "--yes", "--json", check=False)
        assert ran.stdout, ran.stderr
        return [result.get("reason", "signed") for result in json.loads(ran.stdout)["results"]]


@pytest.fixture
def cluster(folder, stack):
    return Cluster.if_possible(folder, stack)


def machine_of(pod):
    return pod.folder / "enclave/private/machine"


def test_a_killed_pod_unlocks_itself_and_the_budget_keeps_its_count(cluster):
    values = SERVER | {"replicas": 1, "server": {"autoUnlock": True, "insecureTest": True}}
    pod, people = Pod(cluster, values, 0), People(cluster, cluster.tokens["operator"])
    people.spend_6_of_10(machine_of(pod))
    assert [pod.launch(each, FINDS_SECRETS).wait() for each in (pod.release.enclave, pod.release.gateway)] == [0, 1]

    for container in pod.enclave, pod.gateway:
        end(container, signal.SIGKILL)
    Pod(cluster, values, 0)
    assert people.pay(5, 3) == ["over_budget", "signed"]


def test_each_pod_is_a_machine_that_members_approve_and_an_update_keeps_key_and_count(cluster):
    values = SERVER | {"replicas": 2, "drainSeconds": 1}
    pods, people = [Pod(cluster, values, ordinal) for ordinal in (0, 1)], People(cluster, cluster.tokens["operator"])
    people.spend_6_of_10(machine_of(pods[0]))
    wait_until("the second enclave answers", pods[1].information, 0.1)
    assert "key_check" not in pods[1].information()
    assert pods[0].information()["attestation_root"] != pods[1].information()["attestation_root"]
    for pod in pods:
        seen = f'test "$(grep -rls renclave-identity /run /var)" = {PRIVATE}/machine/identity'
        assert pod.launch(pod.release.enclave, ["sh", "-c", seen]).wait() == 0

    people.approve(machine_of(pods[1]), "machines", "treasury.quorum", "--add")
    values["expectedQuorumKey"] = pods[0].information()["quorum_key_fingerprint"]
    for ordinal in 1, 0:
        assert pods[ordinal].stop() == [0, 0]
        pods[ordinal] = Pod(cluster, values, ordinal)
        wait_until("all instances are ready", lambda: all(pod.passes("readinessProbe") for pod in pods), 0.1)
    assert people.pay(5, 4) == ["over_budget", "signed"]
