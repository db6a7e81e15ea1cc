# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Render the Helm chart with helm, and check the objects of a release.

Each object of the instances must match packaging/helm/kinds.schema.json, and they must fit together. The signers'
objects have tests of their own.
"""

import json
import pathlib
import re
import subprocess
import tempfile

import jsonschema
import yaml
from instances import ROOT
from needs import find_tool, lacks_tool

CHART = ROOT / "packaging/helm/renclave"
KINDS = json.loads((ROOT / "packaging/helm/kinds.schema.json").read_text())
SETTINGS = set(re.findall(r'"([A-Z_]+)"', (ROOT / "Sources/Base/Settings/SettingNames.swift").read_text()))
JOB = re.search(r'up\{job="(.*?)"', (ROOT / "packaging/monitoring/alerts.yml").read_text())[1]
PROBES = {"startupProbe", "livenessProbe", "readinessProbe"}
# The longest time in seconds that either process takes to stop.
STOPPING = 5


class ChartError(Exception):
    """What helm refuses, or YAML that the chart should not have made."""


class Reader(yaml.CSafeLoader):
    """Refuses what YAML versions read differently: repeated keys, and values like on, 0444 and 12:30."""

    def construct_mapping(self, node, deep=False):
        mapping = super().construct_mapping(node, deep)
        if len(mapping) < len(node.value):
            raise ChartError(f"a key occurs twice:{node.start_mark}")
        return mapping

    def construct_scalar(self, node):
        if not node.style and not node.value:
            raise ChartError(f"a value is missing:{node.start_mark}")
        if not node.style and node.tag != self.DEFAULT_SCALAR_TAG:
            try:
                json.loads(node.value)
            except ValueError:
                raise ChartError(f"{node.value} needs quotation marks:{node.start_mark}") from None
        return super().construct_scalar(node)


def helm(*arguments: str | pathlib.Path, values: dict, server: str | None = None) -> str:
    """Run helm with these values. It knows no cluster but the server at this URL, and none of the user's settings."""
    if not (program := find_tool("helm")):
        lacks_tool('helm is missing; install it, or micromamba, and run "make setup"')
    with tempfile.TemporaryDirectory() as home:
        options = ["--kube-apiserver", server] if server else []
        ran = subprocess.run([program, *arguments, *options, "--values", "-"], input=json.dumps(values),
                             env={"HOME": home}, capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        raise ChartError(f"helm refuses: {ran.stdout}{ran.stderr}")
    return ran.stdout


def render(values: dict, name: str = "tee", namespace: str = "vault", chart: pathlib.Path = CHART,
           upgraded_on: str | None = None) -> list[dict]:
    """The objects of a first installation, or of an upgrade on the API server at this URL."""
    upgrade = ["--is-upgrade", "--dry-run=server", "--disable-openapi-validation"] if upgraded_on else []
    text = helm("template", name, chart, "--namespace", namespace, *upgrade, values=values, server=upgraded_on)
    try:
        return [one for one in yaml.load_all(text, Reader) if one]
    except yaml.YAMLError as error:
        raise ChartError(str(error)) from error


def problems(objects, namespace, egress=()):
    """A message for each problem of the objects. `egress` has the rules that their values ask for."""
    found = []
    for one in Release.without_signers(objects):
        schema = jsonschema.Draft7Validator(KINDS | {"$ref": f"#/definitions/{one['kind']}"})
        found += [f"{one['kind']}, {error.json_path}: {error.message}" for error in schema.iter_errors(one)]
    try:
        return found or [f"not true: {rule}" for rule, holds in rules(Release(objects), namespace, egress) if not holds]
    except (KeyError, ValueError) as error:
        return [f"something is missing or too many: {error!r}"]


class Release:
    """The objects of one release, and the parts of its pods."""

    def __init__(self, objects):
        self.objects = self.without_signers(objects)
        self.of_signers = [one for one in objects if one not in self.objects]
        self.set, = self.of("StatefulSet")
        self.pod = self.set["spec"]["template"]["spec"]
        self.enclave, self.gateway = self.pod["containers"]
        self.settings = self.of("ConfigMap")[0]["data"]
        self.claims = [one["metadata"]["name"] for one in self.set["spec"].get("volumeClaimTemplates", [])]

    @staticmethod
    def without_signers(objects):
        return [one for one in objects
                if one["metadata"].get("labels", {}).get("app.kubernetes.io/component") != "signer"]

    def of(self, kind):
        return [one for one in self.objects if one["kind"] == kind]


def rules(release, namespace, egress):
    """Sentences that must be true, and whether they are."""
    yield "all are in one namespace", all(one["metadata"]["namespace"] == namespace for one in release.objects)
    accounts = [one["metadata"]["name"] for one in release.of("ServiceAccount")]
    yield "the service account exists", release.pod["serviceAccountName"] in accounts or not accounts
    yield from rules_of_pods(release)
    yield from rules_of_networks(release, namespace, egress)
    for monitor in release.of("PodMonitor"):
        yield "Prometheus gives the gateways the job that the alerts expect", job(release, monitor["spec"]) == JOB


def job(release: Release, monitor: dict) -> str | None:
    """The job that the Prometheus operator gives the pods; None for its default, which no alert can know."""
    endpoint, = monitor["podMetricsEndpoints"]
    replaced = [rule["replacement"] for rule in endpoint.get("relabelings", []) if rule["targetLabel"] == "job"]
    return replaced[-1] if replaced else release.set["spec"]["template"]["metadata"]["labels"].get(
        monitor.get("jobLabel"))


def rules_of_pods(release):
    enclave, gateway, settings = release.enclave, release.gateway, release.settings
    for container in (enclave, gateway):
        source = {"configMapRef": {"name": release.of("ConfigMap")[0]["metadata"]["name"]}}
        yield f"{container['name']} gets the settings", container["envFrom"] == [source]
    yield "all settings exist", settings.keys() <= SETTINGS
    yield "enclave and gateway have different users", (
        enclave["securityContext"]["runAsUser"] != gateway["securityContext"]["runAsUser"])
    yield "the gateway writes to no volume but its claim", release.claims[:1] == [
        mount["name"] for mount in gateway["volumeMounts"] if not mount.get("readOnly")]
    yield "the gateway does not mount the enclave's claim", all(
        mount["name"] != "enclave" for mount in gateway["volumeMounts"])
    yield "the gateway has all probes", gateway.keys() >= PROBES
    yield "the enclave has no probe, which could end the only one that holds the key", not enclave.keys() & PROBES
    program, seconds = enclave["lifecycle"]["preStop"]["exec"]["command"]
    drain = int(settings["DRAIN_MS"]) / 1000
    yield "the enclave stops after its gateway", (
        program == "/bin/sleep" and int(seconds) >= drain + STOPPING and "lifecycle" not in gateway)
    yield "both have the time to stop", release.pod["terminationGracePeriodSeconds"] > int(seconds) + STOPPING


def rules_of_networks(release, namespace, egress):
    own = release.set["spec"]["selector"]["matchLabels"]
    services = {one["metadata"]["name"]: one["spec"] for one in release.of("Service")}
    policies = [one["spec"] for one in release.of("NetworkPolicy")]
    selected = [one["selector"] for one in services.values()] + [one["podSelector"]["matchLabels"] for one in policies]
    selected += selectors([one for one in release.objects if one["kind"] != "NetworkPolicy"])
    yield "every selector selects the pods of this release, and no others", (
        own.keys() == {"app.kubernetes.io/name", "app.kubernetes.io/instance"}
        and own.items() <= release.set["spec"]["template"]["metadata"]["labels"].items()
        and all(labels == own for labels in selected))

    peers = release.set["spec"]["serviceName"]
    port = release.settings["HOST_PORT"]
    is_single_server = "enclave" in release.claims and release.set["spec"]["replicas"] == 1
    pods = [f"{release.set['metadata']['name']}-{each}.{peers}" for each in range(release.set["spec"]["replicas"])]
    has_tls = any(one["name"] == "TLS_CERT_FILE" for one in release.gateway.get("env", []))
    scheme = "https" if has_tls else "http"
    callers = [release.gateway[probe]["httpGet"] for probe in PROBES & release.gateway.keys()]
    callers += [monitor["spec"]["podMetricsEndpoints"][0] for monitor in release.of("PodMonitor")]
    yield "probes and Prometheus use the gateway's scheme", all(
        one.get("scheme", "http").lower() == scheme for one in callers)
    yield "PEERS is the peers' service and each pod, and a single server has none", release.settings.get("PEERS") == (
        None if is_single_server else ",".join(f"{scheme}://{host}.{namespace}.svc:{port}" for host in [peers, *pods]))
    headless = services.pop(peers)
    yield "the peers' service includes instances without a key, which need it to get one", (
        headless.get("clusterIP") == "None" and headless.get("publishNotReadyAddresses") is True)
    client, = services.values()
    yield "the clients' service has only instances that are ready", not client.get("publishNotReadyAddresses")
    yield "only the gateway has a port, where it listens", "ports" not in release.enclave and [
        str(one["containerPort"]) for one in release.gateway["ports"]] == [port]

    peers, ports = {"podSelector": {"matchLabels": own}}, [{"protocol": "TCP", "port": int(port)}]
    for policy in policies:
        incoming, = policy["ingress"]
        outgoing, *others = policy["egress"]
        yield "only the gateway's port can be reached, also by the peers", (
            peers in incoming["from"] and incoming["ports"] == ports)
        yield "the instances reach only each other, name servers, and what the values name", (
            outgoing == {"to": [peers], "ports": ports} and all(rule in others for rule in egress)
            and all(target["port"] == 53 for rule in others if rule not in egress for target in rule["ports"]))


def selectors(value):
    """All label selectors in a value, at any depth."""
    if isinstance(value, dict):
        yield from [value["matchLabels"]] if "matchLabels" in value else []
        value = list(value.values())
    for member in value if isinstance(value, list) else []:
        yield from selectors(member)
