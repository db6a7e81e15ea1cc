# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The chart runs the server level. No cluster runs its pods, so this tests no seccomp profile, limit or image."""

import json
import re
import signal
import subprocess

import pytest
import yaml
from budget_trial import ASSETS, DAILY, PAYOUTS, ether
from instances import MEMBER_ENVIRONMENT, ROOT, find_executables, wait_until
from pods import Cluster, Pod, end

pytestmark = pytest.mark.usefixtures("real_words")

PRIVATE = "/var/lib/renclave-enclave"
SERVER = {"mode": "server", "audit": {"enabled": True}, "drainSeconds": 0, "tls": {"allowPlaintext": True}}
FINDS_SECRETS = ["sh", "-c", "find /run /var -name identity -o -name state | grep ."]


class People:
    """Two members and a caller who reach the first pod's loopback address, as port forwarding does."""

    def __init__(self, cluster, token, authority=None):
        self.launcher, self.token, self.folder = cluster.networks[0].launcher, token, cluster.folder / "people"
        self.url = f"{'https' if authority else 'http'}://localhost:3000"
        self.trust = {"RENCLAVE_CA_FILE": authority, "CURL_CA_BUNDLE": authority} if authority else {}
        self.folder.mkdir()

    def run(self, *arguments, check=True):
        settings = {"HOME": str(self.folder), "RENCLAVE_URL": self.url, "RENCLAVE_TOKEN": self.token,
                    "RENCLAVE_QUORUM": "treasury.quorum", **self.trust}
        ran = subprocess.run([*self.launcher, find_executables() / "renclave", *arguments], text=True,
                             env=MEMBER_ENVIRONMENT | settings, cwd=self.folder, stdin=subprocess.DEVNULL,
                             capture_output=True, check=False)
        assert ran.returncode == 0 or not check, ran.stderr
        return ran

    def each(self, *arguments, check=True):
        return [self.run(*arguments, "--as", name, check=check) for name in ("alice", "bob")]

    def ask(self, path):
        return json.loads(subprocess.run(
            [*self.launcher, "curl", "--silent", "--noproxy", "*", "--oauth2-bearer", self.token,
             self.url + path], env=MEMBER_ENVIRONMENT | self.trust, capture_output=True, check=False).stdout or "{}")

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


def values_in(guide):
    return yaml.safe_load(re.search(r"(?s)```yaml\n(.*?)```", (ROOT / f"docs/operating/{guide}.md").read_text())[1])


def create_certificate_as_in_the_guide(folder):
    """Return its file. The folder then has the secret's keys."""
    command = re.search(r"(?s)\nopenssl req .*?[^\\]\n", (ROOT / "docs/operating/kubernetes.md").read_text())[0]
    subprocess.run(["sh", "-ec", f"{command}cp tls.crt ca.crt"], cwd=folder, check=True, capture_output=True)
    return str(folder / "ca.crt")


def doctor_passes_as_the_signer(pod):
    """With the address and the authority that the chart gives its signers."""
    signers, = [one for one in pod.release.of_signers if one["kind"] == "StatefulSet"]
    settings = [one for one in signers["spec"]["template"]["spec"]["containers"][0]["env"]
                if one["name"] in ("RENCLAVE_URL", "RENCLAVE_CA_FILE")]
    settings.append({"name": "RENCLAVE_TOKEN", "value": pod.cluster.tokens["operator"]})
    return pod.launch(pod.release.gateway | {"name": "doctor", "env": settings},
                      ["renclave", "doctor", "--allow-unverified"]).wait() == 0


def test_the_guides_pods_are_approved_machines_that_keep_key_and_count_in_an_update_and_pass_doctor(cluster):
    values = values_in("kubernetes") | values_in("container-signers") | {"replicas": 2, "drainSeconds": 1}
    people = People(cluster, cluster.tokens["operator"], create_certificate_as_in_the_guide(cluster.folder))
    pods = [Pod(cluster, values, ordinal, "renclave") for ordinal in (0, 1)]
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
        pods[ordinal] = Pod(cluster, values, ordinal, "renclave")
        wait_until("all instances are ready", lambda: all(pod.passes("readinessProbe") for pod in pods), 0.1)
    assert people.pay(5, 4) == ["over_budget", "signed"]

    people.each("drill", "treasury.quorum", check=False)  # it fails until enough members have responded
    report = json.loads(people.run("doctor", "--json", check=False).stdout)
    results = {check["name"]: check["result"] for check in report["checks"]}
    assert "failure" not in results.values() and results["level"] == results["tls"] == "ok", report
    assert doctor_passes_as_the_signer(pods[0]), (pods[0].folder / "doctor.log").read_text()
