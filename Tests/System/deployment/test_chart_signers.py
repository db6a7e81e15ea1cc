# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The chart's signers fit beside its instances. signer/test_standby_deployment.py runs their commands."""

import pytest
from chart_objects import ChartError, Release, render, selectors
from chart_values import EGRESS, MONITORS, SETS, SIGNER


@pytest.fixture(scope="module")
def release():
    return Release(render(SETS["signers"]))


def of(release, kind):
    return [one["spec"] for one in release.of_signers if one["kind"] == kind]


def test_there_are_no_signers_by_default():
    assert not Release(render({})).of_signers


def test_a_standby_is_ready_so_that_it_stalls_no_rollout_or_drain(release):
    signers, = of(release, "StatefulSet")
    probes = [container[name] for container in signers["template"]["spec"]["containers"]
              for name in ("readinessProbe", "livenessProbe") if name in container]
    assert signers["replicas"] == 2 and [probe["httpGet"]["path"] for probe in probes] == ["/upcheck"] * 2


def test_each_signer_keeps_its_copy_of_the_audit_log_on_a_claim(release):
    signers, = of(release, "StatefulSet")
    signer, (claim,) = signers["template"]["spec"]["containers"][0], signers["volumeClaimTemplates"]
    folder, = [one["value"] for one in signer["env"] if one["name"] == "RENCLAVE_SIGNER_COPY"]
    assert {"name": claim["metadata"]["name"], "mountPath": folder} in signer["volumeMounts"]


def test_the_release_has_none_of_the_signers_secrets_and_adds_no_pod_to_the_instances_services(release):
    assert not of(release, "Secret") and len(release.of("Secret")) == 1
    own = of(release, "StatefulSet")[0]["template"]["metadata"]["labels"]
    assert not release.set["spec"]["selector"]["matchLabels"].items() <= own.items()
    assert all(service["selector"] == own for service in of(release, "Service"))
    assert all(labels == own for labels in selectors(of(release, "StatefulSet") + of(release, "PodDisruptionBudget")))


def test_the_balancer_finds_signers_whose_pods_are_not_ready_yet(release):
    signer, balancer = of(release, "StatefulSet")[0]["template"]["spec"]["containers"]
    headless, = [one for one in release.of_signers if one["spec"].get("publishNotReadyAddresses")]
    port, = [one["containerPort"] for one in signer["ports"]]
    assert f"0.0.0.0:{port}" in signer["command"]
    assert balancer["env"][0]["value"] == f"{headless['metadata']['name']}.vault.svc.cluster.local:{port}"


def test_signers_reach_the_gateways_and_only_their_clients_reach_them(release):
    policy, = of(release, "NetworkPolicy")
    own, instances = {"podSelector": policy["podSelector"]}, {"podSelector": release.set["spec"]["selector"]}
    assert own in release.of("NetworkPolicy")[0]["spec"]["ingress"][0]["from"]
    assert [rule["from"] for rule in policy["ingress"]] == [[own], SETS["signers"]["signer"]["clients"]]
    to_signers, to_gateways, to_names, *named = policy["egress"]
    assert (to_signers["to"], to_gateways["to"], to_names["ports"][0]["port"], named) == (
        [own], [instances], 53, EGRESS)


def test_signers_are_scraped_only_if_the_network_policy_admits_prometheus(release):
    values = SETS["signers"] | {"podMonitor": {"enabled": True}}
    upgraded, monitored = Release(render(values)), Release(render(SETS["monitored signers with TLS"]))
    assert not of(upgraded, "PodMonitor") and of(upgraded, "NetworkPolicy") == of(release, "NetworkPolicy")
    assert of(monitored, "PodMonitor") and of(monitored, "NetworkPolicy")[0]["ingress"][-1]["from"] == MONITORS
    assert of(Release(render(values | {"networkPolicy": {"enabled": False}})), "PodMonitor")


def test_the_operators_own_tokens_replace_the_one_in_the_url_and_the_chart_creates_none():
    values = {"podMonitor": {"enabled": True},
              "signer": SIGNER | {"tokens": {"existingSecret": "own"}, "monitors": MONITORS}}
    own = Release(render(values))
    assert "--token-file" not in of(own, "StatefulSet")[0]["template"]["spec"]["containers"][0]["command"]
    assert of(own, "PodMonitor")[0]["podMetricsEndpoints"][0]["authorization"]["credentials"]["name"] == "own"
    assert not of(own, "Secret")
    assert not of(Release(render(values | {"signer": SIGNER, "tokens": "existing"})), "Secret")


@pytest.mark.parametrize(("change", "message"), [
    ({"existingSecret": ""}, "existingSecret"), ({"egress": []}, "add them to signer.egress"),
    ({"arguments": ["hot.wallet", "--state=none"]}, "arguments"),
    *(({"database": SIGNER["database"] | {"url": url}}, "url") for url in (
        "", "/var/lib/journal", "postgresql://signer:secret@db/journal", "postgresql://db/journal?password=secret"))])
def test_values_that_would_lose_the_journal_or_store_a_password_are_refused(change, message):
    with pytest.raises(ChartError, match=message):
        render({"signer": SIGNER | change})
