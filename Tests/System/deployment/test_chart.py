# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The Helm chart in packaging/helm renders to correct objects, and these tests find faults that are planted in it."""

import contextlib
import functools
import http.server
import json
import random
import shutil
import threading

import chart_objects
import jsonschema
import pytest
import yaml
from chart_objects import CHART, SETTINGS, ChartError, Release, helm, render
from chart_values import EGRESS, FINGERPRINT, SERVER, SETS
from run_length import run_length

DEFAULTS = yaml.load((CHART / "values.yaml").read_text(), chart_objects.Reader)
VALUES = jsonschema.Draft7Validator(json.loads((CHART / "values.schema.json").read_text()))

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
    "egress to anywhere by an empty list": {"networkPolicy": {"egress": [EGRESS[0] | {"to": []}]}},
    "an invalid name": {"fullnameOverride": "Renclave"},
    "an empty section": {"enclave": None},
}

# Single values for every place; those that the schema accepts there must render to correct objects.
CANDIDATES = [
    "", "a", "on", "null", "123", "1e3", "x-1", "a: b", "# a", "\"", "'", "{{ .Values }}", "é", "no", "~", "a b", "0.0",
    "sha256:" + 64 * "0", 64 * "9", 64 * "e", 63 * "a", 0, 1, 2, 5, 1024, 65535, 999999, -1, True, False, None, [],
    ["a"], {"a": "b"}, {"a": "true"}, {"x/y": "on"}, [{"name": "s"}], "required", "none", "production",
    "LoadBalancer", "::", "DoNotSchedule", "trace", "text", "1h", {"MAX_IN_FLIGHT": "1 # 2"}, {"QUEUE_LENGTH": "it's"},
    [{"ipBlock": {"cidr": "10.0.0.0/8"}}], [{"podSelector": {}}], EGRESS, "5Gi",
]
RANDOM_SETS, SEED = run_length(short=10, long=100), 1

# A template, a text in it, the faulty text, and a part of the expected message.
FAULTS = [
    ("service.yaml", "kind: Service", "kind: Service\nkind: Service", "occurs twice"),
    ("service.yaml", ".Values.service.port", ".Values.service.prot", "a value is missing"),
    ("service.yaml", "{{- end }}", "", "unexpected EOF"),
    ("service.yaml", "targetPort: http", "targetPort: on", "needs quotation marks"),
    ("service.yaml", "targetPort: http", "targetPort: web", "'http' was expected"),
    ("service.yaml", "spec:", "spec:\n  publishNotReadyAddresses: true", "instances that are ready"),
    ("service.yaml", "include \"renclave.fullname\"", "include \"renclave.headless\"", "too many"),
    ("service-headless.yaml", "publishNotReadyAddresses: true", "", "without a key"),
    ("serviceaccount.yaml", "include \"renclave.serviceAccount\" .", "\"other\"", "service account"),
    ("configmap.yaml", "data:", "data: {{ end }}", "unexpected {{end}}"),
    ("configmap.yaml", ".Release.Namespace", "\"other\"", "one namespace"),
    ("networkpolicy.yaml", "port: {{ .Values.gateway.port }}", "port: 22", "only the gateway's port"),
    ("networkpolicy.yaml", "port: 53", "port: 443", "name servers"),
    ("poddisruptionbudget.yaml", "{{ .Values.podDisruptionBudget.maxUnavailable }}", "2", "not one of"),
    ("podmonitor.yaml", "{{- include \"renclave.selector\" . | nindent 6 }}", "a: b", "every selector"),
    ("podmonitor.yaml", "jobLabel: app.kubernetes.io/name", "", "the job that the alerts expect"),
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


def merged(base, over):
    """Merge values as helm does: mappings by member, everything else as a whole."""
    if not isinstance(base, dict) or not isinstance(over, dict):
        return over
    return base | {name: merged(base.get(name), value) for name, value in over.items()}


def problems(values, name="tee", namespace="vault", chart=CHART):
    """A message for each problem of a release with these values."""
    try:
        return chart_objects.problems(render(values, name, namespace, chart), namespace,
                                      values.get("networkPolicy", {}).get("egress", []))
    except ChartError as error:
        return [str(error)]


def each_place(values, one):
    """Sets of values that give only this one, each in another place."""
    for name, value in values.items():
        if isinstance(value, dict) and value:
            yield from ({name: inner} for inner in each_place(value, one))
        else:
            yield {name: one}


@pytest.fixture(scope="module")
def random_sets():
    """Values, the name of a release, and its namespace."""
    generator = random.Random(SEED)
    accepted = [values for one in CANDIDATES for values in each_place(DEFAULTS, one)
                if VALUES.is_valid(merged(DEFAULTS, values))]
    return [(functools.reduce(merged, generator.sample(accepted, 30)),
             generator.choice(["a", "on", "renclave", 53 * "r"]), generator.choice(["default", "123", "no"]))
            for _ in range(RANDOM_SETS)]


@pytest.mark.parametrize("name", SETS)
def test_usual_values_give_correct_objects(name):
    assert not problems(SETS[name])


@pytest.mark.parametrize("number", range(RANDOM_SETS))
@pytest.mark.random
def test_random_values_that_the_schema_accepts_give_correct_objects(random_sets, number):
    assert not problems(*random_sets[number]), json.dumps(random_sets[number])


@pytest.mark.parametrize("name", REFUSED)
def test_the_schema_refuses(name):
    assert any("specifications of the schema" in problem for problem in problems(REFUSED[name]))


@pytest.mark.parametrize(("values", "cure"), [
    ({"audit": {"enabled": False}}, "set audit.enabled=true"), ({"tokens": "none"}, "set tokens=create"),
    (SETS["private root"], "remove developmentRoot"), ({"server": None}, "not --reuse-values"),
    ({"server": {"autoUnlock": True}}, "server.insecureTest=true"), ({"tls": {}}, "set tls.existingSecret")])
def test_the_server_level_is_refused_with_values_that_do_not_fit_it(values, cure):
    with pytest.raises(ChartError, match=cure):
        render(SERVER | values)


def test_values_give_every_setting_that_a_pod_can_use():
    release = Release(render(SETS["audit log and webhook"] | SETS["private root"] | SETS["production"]
                             | {"tls": SERVER["tls"]}))
    given = {*release.settings, *Release(render(SERVER)).settings, *(one["name"] for one in release.gateway["env"]),
             *VALUES.schema["properties"]["settings"]["propertyNames"]["enum"]}
    of_tls = {"TLS_CLIENT_CA_FILE", "PEER_CERT_FILE", "PEER_KEY_FILE", "BROWSER_PORT", "BROWSER_TLS_FILE"}
    of_start_script = {"MACHINE_IDENTITY_FILE", "STATE_DIRECTORY"}
    assert SETTINGS - given == of_tls | of_start_script | {"ENCLAVE_USER", "RUST_LOG"}


def test_helm_lint_finds_nothing():
    helm("lint", "--strict", CHART, values=SETS["everything else"])


@contextlib.contextmanager
def api_server(secret, pods=None):
    """Yield the URL of a server that knows just enough of Kubernetes for helm to look for the tokens and the pods."""
    kinds = {"v1": ["Secret", "ConfigMap", "Service", "ServiceAccount"], "apps/v1": ["StatefulSet"],
             "policy/v1": ["PodDisruptionBudget"], "networking.k8s.io/v1": ["NetworkPolicy"]}
    groups = [{"name": version.split("/")[0], "versions": [{"groupVersion": version, "version": "v1"}]}
              for version in kinds if version != "v1"]
    answers = {"/version": {"major": "1", "minor": "33", "gitVersion": "v1.33.0"},
               "/api": {"kind": "APIVersions", "versions": ["v1"]}, "/apis": {"kind": "APIGroupList", "groups": groups},
               "/api/v1/namespaces/vault/secrets/tee-renclave-tokens": secret,
               "/apis/apps/v1/namespaces/vault/statefulsets/tee-renclave": pods}
    for version, names in kinds.items():
        answers["/api/v1" if version == "v1" else f"/apis/{version}"] = {
            "kind": "APIResourceList", "groupVersion": version, "resources": [
                {"name": f"{name.lower()}s", "kind": name, "namespaced": True, "verbs": ["get"]} for name in names]}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            answer = answers.get(self.path.partition("?")[0])
            self.send_response(200 if answer else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(answer or {"kind": "Status", "reason": "NotFound", "code": 404}).encode())

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_an_upgrade_adds_no_tokens():
    with api_server(None) as url:
        assert render({}, upgraded_on=url) == render({"tokens": "none"})


def test_an_upgrade_changes_neither_the_tokens_nor_the_pods():
    with api_server({"apiVersion": "v1", "kind": "Secret", "data": {"peer": "YQ=="}}) as url:
        first, later = Release(render({})), Release(render({}, upgraded_on=url))
    assert later.set == first.set and not later.of("Secret")


def test_servers_that_run_without_tls_can_be_upgraded_but_an_upgrade_never_drops_tls():
    plain = Release(render(SERVER | {"tls": {"allowPlaintext": True}})).set
    with api_server(None, plain) as url:
        assert Release(render({"mode": "server"}, upgraded_on=url)).set == plain
    with api_server(None, Release(render(SERVER)).set) as url, pytest.raises(ChartError, match="requires TLS"):
        render({"mode": "server"}, upgraded_on=url)


def test_the_tokens_are_no_part_of_the_release_which_a_rollback_would_restore():
    secret, = Release(render({})).of("Secret")
    assert secret["metadata"]["annotations"]["helm.sh/hook"] == "pre-install,pre-upgrade"


def test_without_a_cluster_only_the_server_level_gets_audit_volumes_by_default():
    assert [Release(render({"mode": mode, "tls": SERVER["tls"]})).claims for mode in ("dev", "server")] == [
        [], ["audit", "enclave"]]


@pytest.mark.parametrize(("values", "size", "quota"), [
    ({}, "10Gi", None), ({}, "1Gi", "250"), ({"replicas": 11}, "10Gi", "500"), ({"replicas": 1}, "100Mi", None),
    ({"settings": {"AUDIT_COPY_QUOTA_MB": "0"}}, "500M", "0")])
def test_copies_of_the_peers_logs_get_at_most_half_of_a_volume(values, size, quota):
    release = Release(render(values | {"audit": {"enabled": True, "size": size}}))
    assert release.settings.get("AUDIT_COPY_QUOTA_MB") == quota


@pytest.mark.parametrize(("file", "text", "fault", "expected"), FAULTS, ids=[f"{row[0]}: {row[3]}" for row in FAULTS])
def test_a_planted_fault_is_found(tmp_path, file, text, fault, expected):
    chart = shutil.copytree(CHART, tmp_path / CHART.name)
    template = chart / "templates" / file
    template.write_text(template.read_text().replace(text, fault))
    found = problems({"podMonitor": {"enabled": True}, "developmentRoot": {"existingSecret": "trial-root"}},
                     chart=chart)
    assert any(expected in one for one in found), found


def test_another_number_of_replicas_replaces_no_pod():
    small = {"audit": {"enabled": True, "size": "1Gi"}}
    three, five = (Release(render(small | {"replicas": count})).set["spec"]["template"] for count in (3, 5))
    assert three == five
