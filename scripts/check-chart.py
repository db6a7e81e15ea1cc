#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Check the Helm chart in packaging/helm: render it with several sets of values, and check the objects.

  scripts/check-chart.py                run the check; if helm is installed, it must render the same objects
  scripts/check-chart.py --self-check   plant faults into the templates, and fail unless the check finds each of them
"""

import functools
import json
import random
import shutil
import subprocess
import sys
import tempfile

import jsonschema

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder

import chart_objects
import chart_templates
from chart_templates import CHART, ChartError, merged

FINGERPRINT = "d2ece80ec318c99a1d5e6fa01e06239b64e1b121ac6f30eb8f35be2530de738f"
DEFAULTS = chart_templates.read("values.yaml")
VALUES = jsonschema.Draft7Validator(json.loads((CHART / "values.schema.json").read_text()))

SETS = {
    "default": {},
    "no tokens": {"tokens": "none"},
    "tokens of the operator": {"tokens": "existing"},
    "production": {"mode": "production", "expectedQuorumKey": FINGERPRINT, "image": {"digest": "sha256:" + 64 * "a"}},
    "required anti-affinity": {"antiAffinity": "required", "replicas": 5},
    "anywhere": {"antiAffinity": "none", "topologySpread": {"enabled": False}},
    "no network policy": {"networkPolicy": {"enabled": False}, "podDisruptionBudget": {"enabled": False}},
    "clients": {
        "networkPolicy": {
            "clients": [
                {"namespaceSelector": {"matchLabels": {"team": "wallets"}},
                 "podSelector": {"matchLabels": {"app": "signer"}}},
                {"ipBlock": {"cidr": "192.0.2.0/24", "except": ["192.0.2.128/25"]}},
            ],
            "dns": [{"ipBlock": {"cidr": "169.254.20.10/32"}}],
        }
    },
    "private root": {"developmentRoot": {"existingSecret": "trial-root"}, "settings": {"MAX_IN_FLIGHT": "256"}},
    "one instance": {"replicas": 1, "drainSeconds": 0, "gateway": {"port": 8080, "address": "::"}},
    "everything else": {
        "fullnameOverride": "on", "imagePullSecrets": [{"name": "registry"}], "nodeSelector": {"disk": "no"},
        "tolerations": [{"key": "tee", "operator": "Exists", "effect": "NoSchedule"}], "priorityClassName": "high",
        "podLabels": {"tier": "1"}, "podAnnotations": {"note": "it's \"so\": # yes"},
        "serviceAccount": {"create": False, "name": "given"}, "podMonitor": {"enabled": True, "labels": {"a": "b"}},
        "service": {"type": "LoadBalancer", "port": 443, "annotations": {"internal": "true"}},
        "enclave": {"resources": {"requests": {"cpu": 1, "memory": "64Mi"}, "limits": {"cpu": 2, "memory": "1Gi"}}},
        "settings": {"QUEUE_LENGTH": "0", "REQUEST_TIMEOUT_MS": "1000"},
    },
}

# Values that the schema must refuse.
REFUSED = {
    "an unknown value": {"replica": 3},
    "an unknown nested value": {"gateway": {"prot": 3000}},
    "no instances": {"replicas": 0},
    "text instead of a number": {"replicas": "3"},
    "an unknown mode": {"mode": "debug"},
    "half a fingerprint": {"expectedQuorumKey": FINGERPRINT[:32]},
    "a setting that the chart sets itself": {"settings": {"ENCLAVE_UID": "0"}},
    "an unknown setting": {"settings": {"MAX_INFLIGHT": "1"}},
    "a number as a setting, which helm would write as 1e+06": {"settings": {"MAX_BODY_BYTES": 1048576}},
    "a loopback address": {"gateway": {"address": "127.0.0.1"}},
    "a port that needs root": {"gateway": {"port": 80}},
    "a label that selects the pods": {"podLabels": {"app.kubernetes.io/name": "other"}},
    "a budget that allows evicting all instances": {"podDisruptionBudget": {"maxUnavailable": 3}},
    "a repository with a tag": {"image": {"repository": "renclave-v2:latest"}},
    "an invalid digest": {"image": {"digest": "latest"}},
    "an unknown anti-affinity": {"antiAffinity": "hard"},
    "a client that is not a network policy peer": {"networkPolicy": {"clients": [{"cidr": "192.0.2.0/24"}]}},
    "an invalid name": {"fullnameOverride": "Renclave"},
    "an empty section": {"enclave": None},
}

# Single values for every place; those that the schema accepts there must render to correct objects.
CANDIDATES = [
    "", "a", "on", "null", "123", "1e3", "x-1", "a: b", "# a", "\"", "'", "{{ .Values }}", "é", "no", "~", "a b", "0.0",
    "sha256:" + 64 * "0", 64 * "9", 64 * "e", 63 * "a", 0, 1, 2, 5, 1024, 65535, 999999, -1, True, False, None, [],
    ["a"], {"a": "b"}, {"a": "true"}, {"x/y": "on"}, [{"name": "s"}], "required", "none", "production",
    "LoadBalancer", "::", "DoNotSchedule", "trace", "text", "1h", {"MAX_IN_FLIGHT": "1 # 2"}, {"QUEUE_LENGTH": "it's"},
    [{"ipBlock": {"cidr": "10.0.0.0/8"}}], [{"podSelector": {}}],
]
RANDOM_SETS, SEED = 100, 1

# A template, a text in it, the faulty text, and a part of the expected message.
FAULTS = [
    ("service.yaml", "kind: Service", "kind: Service\nkind: Service", "occurs twice"),
    ("service.yaml", ".Values.service.port", ".Values.service.prot", "prot"),
    ("service.yaml", "{{- end }}", "", "an end is missing"),
    ("service.yaml", "targetPort: http", "targetPort: on", "needs quotation marks"),
    ("service.yaml", "targetPort: http", "targetPort: web", "'http' was expected"),
    ("service.yaml", "spec:", "spec:\n  publishNotReadyAddresses: true", "instances that are ready"),
    ("service.yaml", "include \"renclave.fullname\"", "include \"renclave.headless\"", "too many"),
    ("service-headless.yaml", "publishNotReadyAddresses: true", "", "without a key"),
    ("serviceaccount.yaml", "include \"renclave.serviceAccount\" .", "\"other\"", "service account"),
    ("configmap.yaml", "data:", "data: {{ end }}", "an end too many"),
    ("configmap.yaml", ".Release.Namespace", "\"other\"", "one namespace"),
    ("networkpolicy.yaml", "port: {{ .Values.gateway.port }}", "port: 22", "only the gateway's port"),
    ("networkpolicy.yaml", "port: 53", "port: 443", "name servers"),
    ("poddisruptionbudget.yaml", "{{ .Values.podDisruptionBudget.maxUnavailable }}", "2", "not one of"),
    ("podmonitor.yaml", "{{- include \"renclave.selector\" . | nindent 6 }}", "a: b", "every selector"),
    ("_helpers.tpl", "LOG_LEVEL:", "LOG_LEVLE:", "all settings exist"),
    ("_helpers.tpl", ".Values.gateway.address | quote", "lookup \"v1\"", "lookup"),
    ("_helpers.tpl", "renclave.headless\" . }}.{{", "renclave.fullname\" . }}.{{", "PEERS"),
    ("_helpers.tpl", "readOnlyRootFilesystem: true", "readOnlyRootFilesystem: false", "True was expected"),
    ("_helpers.tpl", "allowPrivilegeEscalation: false", "privileged: true", "'privileged' was unexpected"),
    ("statefulset.yaml", "replicas: {{ .Values.replicas }}", "replicas: \"3\"", "not of type 'integer'"),
    ("statefulset.yaml", "defaultMode: 292", "defaultMode: 0444", "needs quotation marks"),
    ("statefulset.yaml", "containerPort: {{ .Values.gateway.port }}", "containerPort: 3001", "where it listens"),
    ("statefulset.yaml", "livenessProbe:", "other:", "'other' was unexpected"),
    ("statefulset.yaml", "path: /readyz", "path: /livez", "readinessProbe"),
    ("statefulset.yaml", "runAsUser: 10002", "runAsUser: 10001", "different users"),
    ("statefulset.yaml", "readOnly: true", "", "writes to no volume"),
    ("statefulset.yaml", "drainSeconds 5", "drainSeconds 4", "stops after its gateway"),
    ("statefulset.yaml", "drainSeconds 11", "drainSeconds 10", "time to stop"),
]


def problems(values, name="tee", namespace="vault", files=None):
    """A message for each problem of a release with these values."""
    found = [f"{error.json_path}: {error.message}" for error in VALUES.iter_errors(merged(DEFAULTS, values))]
    try:
        return found or chart_objects.problems(chart_templates.objects(values, name, namespace, files), namespace)
    except ChartError as error:
        return [str(error)]


def each_place(values, one):
    """Sets of values that give only this one, each in another place."""
    for name, value in values.items():
        if isinstance(value, dict) and value:
            yield from ({name: inner} for inner in each_place(value, one))
        else:
            yield {name: one}


def random_sets():
    generator = random.Random(SEED)
    accepted = [values for one in CANDIDATES for values in each_place(DEFAULTS, one)
                if VALUES.is_valid(merged(DEFAULTS, values))]
    for _ in range(RANDOM_SETS):
        values = functools.reduce(merged, generator.sample(accepted, 30))
        yield values, generator.choice(["a", "on", "renclave", 53 * "r"]), generator.choice(["default", "123", "no"])


def check():
    """All problems with the chart."""
    for name, values in SETS.items():
        yield from (f"{name}: {problem}" for problem in problems(values))
    for name, values in REFUSED.items():
        if VALUES.is_valid(merged(DEFAULTS, values)):
            yield f"values.schema.json accepts {name}"
    for values, name, namespace in random_sets():
        yield from (f"{json.dumps(values)}: {problem}" for problem in problems(values, name, namespace))
    if chart_templates.objects({}, secret={}) != chart_templates.objects({"tokens": "none"}):
        yield "an upgrade adds tokens"
    first, later = (chart_objects.Release(chart_templates.objects({}, secret=each))
                    for each in (None, {"data": {"peer": "YQ=="}}))
    if later.set != first.set or later.of("Secret")[0].get("data") != {"peer": "YQ=="}:
        yield "an upgrade changes the tokens or the pods"
    if helm := shutil.which("helm"):
        yield from check_with(helm)


def check_with(helm):
    """Problems of the chart, or of chart_templates.py, that helm finds."""
    def run(values, *arguments):
        with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
            json.dump(values, file)
            file.flush()
            return subprocess.run([helm, *arguments, CHART, "--namespace", "vault", "--values", file.name],
                                  capture_output=True, text=True, check=False)

    for name, values in SETS.items():
        linted, made = run(values, "lint", "--strict"), run(values, "template", "tee")
        if linted.returncode or made.returncode:
            yield f"helm refuses {name}: {linted.stdout}{made.stderr}"
        elif ordered(chart_templates.documents(made.stdout)) != ordered(chart_templates.objects(values)):
            yield f"helm renders other objects for {name}"
    for name, values in REFUSED.items():
        if run(values, "template", "tee").returncode == 0:
            yield f"helm accepts {name}"


def ordered(objects):
    """Without the random tokens."""
    return sorted(json.dumps(one | {"stringData": None}, sort_keys=True) for one in objects)


def self_check():
    """All planted faults that the check does not find."""
    files = chart_templates.sources()
    values = {"podMonitor": {"enabled": True}, "developmentRoot": {"existingSecret": "trial-root"}}
    for file, text, fault, expected in FAULTS:
        found = problems(values, files=files | {file: files[file].replace(text, fault)})
        if not any(expected in one for one in found):
            yield f"{file} with {fault!r}: expected {expected!r}, found {found}"


def main(arguments):
    if arguments not in ([], ["--self-check"]):
        sys.exit(__doc__)
    if found := list(self_check() if arguments else check()):
        sys.exit("\n  ".join(["check-chart: FAILED", *found[:10]]))
    print(f"check-chart: ok, {len(FAULTS)} planted faults found" if arguments else
          f"check-chart: ok, {len(SETS) + RANDOM_SETS} sets of values, {len(REFUSED)} refused")


if __name__ == "__main__":
    main(sys.argv[1:])
