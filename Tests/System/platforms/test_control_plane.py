# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The chart installs, upgrades, rolls back and scales on a real API server with its controllers.

"make test-chart" runs this. No pod runs: the test reports them as ready, as a kubelet would.
"""

import base64
import contextlib
import itertools
import json
import re

import pytest
import yaml
from chart_objects import render
from chart_values import FINGERPRINT, SETS, SIGNER
from control_plane import ControlPlane, Kubelet
from instances import ROOT, wait_until

CHART = "packaging/helm/renclave"
MANUAL = (ROOT / "docs/operating/kubernetes.md").read_text()
PODS = ["renclave-0", "renclave-1", "renclave-2"]
NAMESPACES = (f"vault{number}" for number in itertools.count())


class Fleet:
    """The release `renclave`, in a namespace of its own."""

    def __init__(self, plane, stack):
        self.plane, self.namespace = plane, next(NAMESPACES)
        plane.create_namespace(self.namespace)
        self.kubelet = Kubelet(plane, self.namespace, stack)

    def helm(self, words, check=True):
        return self.plane.run(f"helm --namespace {self.namespace} {words}", check)

    def install(self, options=""):
        self.helm(f"install renclave {CHART} --values fleet.yaml {options}")
        self.settle()

    def upgrade(self, options="", values="--values fleet.yaml"):
        self.helm(f"upgrade renclave {CHART} {values} {options}")
        self.settle()

    def roll_back(self, revision):
        self.helm(f"rollback renclave {revision}")
        self.settle()

    def follow_manual(self, name, variables=""):
        block = re.search(f"<!-- cluster: {name} -->\n```sh\n(.*?)```", MANUAL, re.DOTALL)[1]
        ran = self.plane.run(f"{variables}\n{block}".replace("--namespace vault", f"--namespace {self.namespace}"))
        self.settle()
        return ran.stdout

    def get(self, path, group="api/v1"):
        status, answer = self.plane.call("GET", f"/{group}/namespaces/{self.namespace}/{path}")
        return answer if status == 200 else None

    def pods(self, name="renclave"):
        """By their names."""
        pods = self.get(f"pods?labelSelector=app.kubernetes.io/name={name}")["items"]
        return {pod["metadata"]["name"]: pod for pod in pods}

    def settle(self):
        """Wait until each pod is up to date. The set's own counts can say so too early."""
        def is_settled():
            current, pods = self.get("statefulsets/renclave", "apis/apps/v1"), self.pods()
            revisions = [pod["metadata"]["labels"]["controller-revision-hash"] for pod in pods.values()]
            return (current["status"].get("observedGeneration") == current["metadata"]["generation"]
                    and revisions == [current["status"]["updateRevision"]] * current["spec"]["replicas"]
                    and pods.keys() == {name for name in set(self.kubelet.ready) if "signer" not in name})

        wait_until("all pods are up to date and ready", is_settled)

    def replaced(self):
        """The pods that were deleted since the last call. Each went while the two others were ready."""
        deletions, self.kubelet.deletions = self.kubelet.deletions, []
        assert all(ready >= set(PODS) - {name} for name, ready in deletions), deletions
        # A pod without a node vanishes at once, so a controller with a stale cache can delete its successor too.
        return [name for name, _ in itertools.groupby(name for name, _ in deletions)]

    def pods_with_audit_volume(self):
        return [name for name, pod in self.pods().items()
                if any(volume["name"] == "audit" for volume in pod["spec"]["volumes"])]

    def tokens(self):
        return self.get("secrets/renclave-tokens")["data"]

    def set_client(self, name):
        """Give the secret one client in place of any other, and return its new data."""
        lines = base64.b64decode(self.tokens()["tokens"]).decode().splitlines()[:3] + [f"{name} seed {64 * 'a'}\n"]
        patch = json.dumps({"stringData": {"tokens": "\n".join(lines)}})
        self.plane.run(f"kubectl --namespace {self.namespace} patch secret renclave-tokens --patch '{patch}'")
        return self.tokens()


@pytest.fixture(scope="module")
def plane(shared_folder):
    (shared_folder / "packaging").symlink_to(ROOT / "packaging")
    (shared_folder / "fleet.yaml").write_text("minReadySeconds: 0\n")
    with contextlib.ExitStack() as stack:
        yield ControlPlane(shared_folder, stack)


@pytest.fixture
def fleet(plane, stack):
    return Fleet(plane, stack)


def test_an_installation_starts_all_pods_at_once_with_their_audit_volumes(fleet):
    fleet.kubelet.can_start = lambda pod: False  # as before the ceremony
    fleet.helm(f"install renclave {CHART}")
    wait_until("all pods exist", lambda: fleet.pods_with_audit_volume() == PODS)
    assert [claim["metadata"]["name"] for claim in fleet.get("persistentvolumeclaims")["items"]] == [
        f"audit-{pod}" for pod in PODS]


def test_an_upgrade_and_its_rollback_replace_one_pod_at_a_time_from_the_last(fleet):
    fleet.install()
    fleet.upgrade(f"--set expectedQuorumKey={FINGERPRINT}")
    assert fleet.replaced() == PODS[::-1]
    fleet.roll_back(1)
    assert fleet.replaced() == PODS[::-1] and fleet.pods_with_audit_volume() == PODS
    assert "EXPECTED_QUORUM_KEY" not in fleet.get("configmaps/renclave")["data"]


def test_an_update_stops_at_a_pod_that_gets_no_key(fleet):
    fleet.install()
    fleet.kubelet.can_start = lambda pod: False
    fleet.helm(f"upgrade renclave {CHART} --values fleet.yaml --set logLevel=debug")
    wait_until("the set has replaced a pod", lambda: (
        (status := fleet.get("statefulsets/renclave", "apis/apps/v1")["status"]).get("updatedReplicas"),
        status.get("readyReplicas"), status["replicas"]) == (1, 2, 3))
    assert fleet.replaced() == ["renclave-2"]


def test_scaling_replaces_no_pod_and_keeps_the_volumes(fleet):
    fleet.install()
    fleet.upgrade("--set replicas=7")
    assert len(fleet.pods_with_audit_volume()) == 7 and not fleet.replaced()
    fleet.upgrade()
    assert sorted(set(fleet.replaced())) == [f"renclave-{ordinal}" for ordinal in range(3, 7)]
    assert len(fleet.get("persistentvolumeclaims")["items"]) == 7


def test_a_revoked_token_stays_revoked_after_a_rollback_and_a_new_installation(fleet):
    fleet.install()
    fleet.set_client("leaked")
    fleet.upgrade()
    wanted = fleet.set_client("payouts")
    for revision in 2, 1:
        fleet.roll_back(revision)
        assert fleet.tokens() == wanted
    fleet.helm("uninstall renclave --cascade foreground --wait")
    fleet.install()
    assert fleet.tokens() == wanted


def test_a_lost_secret_does_not_unlock_the_gateways(fleet):
    fleet.install()
    fleet.plane.run(f"kubectl --namespace {fleet.namespace} delete secret renclave-tokens")
    fleet.upgrade()
    assert fleet.tokens() and not fleet.replaced()


def test_the_manuals_way_to_add_audit_volumes_keeps_two_pods_ready(fleet):
    fleet.install("--set audit.enabled=false")
    refused = fleet.helm(f"upgrade renclave {CHART} --set audit.enabled=true", check=False)
    assert "Add the volumes to a release" in refused.stderr
    assert "AUDIT_FILE" not in fleet.get("configmaps/renclave")["data"]

    assert "FIRST TO\nLAST" in fleet.follow_manual("add volumes")
    assert fleet.replaced() == PODS and fleet.pods_with_audit_volume() == PODS
    fleet.upgrade()
    assert not fleet.replaced()


def test_a_set_that_is_recreated_keeps_its_volumes(fleet):
    fleet.install()
    fleet.plane.run(f"kubectl --namespace {fleet.namespace} delete statefulset renclave --cascade=orphan")
    fleet.upgrade()
    assert fleet.pods_with_audit_volume() == PODS and not fleet.replaced()


def test_signers_roll_out_beside_the_instances_and_their_secrets_survive_a_rollback(fleet):
    (fleet.plane.folder / "signers.json").write_text(json.dumps({"signer": SIGNER}))
    kubectl = f"kubectl --namespace {fleet.namespace}"
    fleet.install()
    fleet.plane.run(f"{kubectl} create secret generic payouts --from-literal token=mine")
    generations = []
    for caller in "payouts", "refunds":
        fleet.upgrade(f"--values signers.json --set signer.caller={caller}")
        fleet.plane.run(f"{kubectl} rollout status statefulset/renclave-signer")
        wait_until("the old signers are gone", lambda: len(fleet.pods("renclave-signer")) == 2)
        generations.append({pod["metadata"]["uid"] for pod in fleet.pods("renclave-signer").values()})
    assert generations[0].isdisjoint(generations[1])
    assert all(len(ready - set(PODS)) >= 1 and name not in PODS for name, ready in fleet.kubelet.deletions)
    fleet.roll_back(1)
    assert fleet.get("secrets/payouts") and not fleet.get("statefulsets/renclave-signer", "apis/apps/v1")


def shipped_objects():
    """The name of each source, and its objects: the chart's, the examples, and those in the manual."""
    yield from ((name, render(values)) for name, values in SETS.items())
    for file in (ROOT / "packaging/kubernetes").iterdir():
        yield file.name, list(yaml.safe_load_all(file.read_text()))
    for page in (ROOT / "docs").rglob("*.md"):
        for block in re.findall(r"```ya?ml\n(.*?)```", page.read_text(), re.DOTALL):
            yield from [(page.name, list(yaml.safe_load_all(block)))] if "apiVersion:" in block else []


def pod_of(one):
    """The pod that an object is or makes, if any."""
    specification = one.get("spec", {})
    template = specification.get("jobTemplate", one).get("spec", {}).get("template", one["kind"] == "Pod" and one)
    if not template:
        return None
    claims = [{"name": claim["metadata"]["name"], "persistentVolumeClaim": {"claimName": "claim"}}
              for claim in specification.get("volumeClaimTemplates", [])]
    pod = template["spec"] | {"serviceAccountName": "default", "priorityClassName": ""}
    return {"metadata": {"name": "pod"}, "spec": pod | {"volumes": pod.get("volumes", []) + claims}}


def test_every_object_that_we_ship_is_valid_and_every_pod_is_admitted_as_restricted(fleet, subtests):
    create = f"/api/v1/namespaces/{fleet.namespace}/pods?dryRun=All&fieldValidation=Strict"
    unconfined = {"metadata": {"name": "pod"}, "spec": {"containers": [{"name": "a", "image": "a"}]}}
    assert "violates PodSecurity" in fleet.plane.call("POST", create, unconfined)[1]["message"]
    for name, objects in shipped_objects():
        with subtests.test(name):
            builtin = [one | {"metadata": one["metadata"] | {"namespace": fleet.namespace}}
                       for one in objects if one["kind"] != "PodMonitor"]
            (fleet.plane.folder / "objects.yaml").write_text(yaml.safe_dump_all(builtin))
            fleet.plane.run("kubectl create --dry-run=server --validate=strict --filename objects.yaml")
            for pod in filter(None, map(pod_of, objects)):
                status, answer = fleet.plane.call("POST", create, pod)
                assert status == 201, answer["message"]
