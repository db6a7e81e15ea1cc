# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The dashboard and the alerts fit what a gateway serves, and a call can be traced through both logs."""

import json
import re
import subprocess

import promql_parser
import yaml
from calls import SMALL, payment
from instances import ROOT, Instance, ask, find_executables, free_port, wait_until
from needs import find_tool, lacks_tool

MONITORING = ROOT / "packaging/monitoring"
# Tests/System/signer/test_deployment.py has those of the signer.
ALERTS = re.findall(r"expr: (.*)", (MONITORING / "alerts.yml").read_text().split("- name: renclave-signer")[0])
PANELS = [target["expr"] for panel in json.loads((MONITORING / "dashboard.json").read_text())["panels"]
          for target in panel["targets"] if "renclave_signer_" not in target["expr"]]


def test_the_dashboard_and_the_alerts_use_only_metrics_and_labels_that_are_served(instance, members):
    instance.restart("gateway", WEBHOOK_URL=f"http://127.0.0.1:{free_port()}")
    members.load(instance, SMALL | {"chain_ids": [1], "budgets": ["daily"]},
                 assets=[{"symbol": "ETH", "chain": "ethereum", "chain_id": 1}],
                 budgets=[{"name": "daily", "limit": "1 ETH", "window": "1d"}])
    members.company.run(instance.url, "for name in alice bob; do renclave budget grant --as $name --yes; done")
    members.caller(instance).call("/sign", **payment())
    members.caller(instance).refuses("not_permitted", "/sign", **payment(101))
    served = {"up": set()}
    for name, labels in re.findall(r"(?m)^(\w+)(.*)", ask(instance.port, "GET", "/metrics")[2].decode()):
        served.setdefault(name, set()).update(re.findall(r'(\w+)="', labels))
    assert PANELS and ALERTS
    for query in ALERTS + PANELS:
        promql_parser.parse(query)
        labels = re.findall(r'(\w+)[=!]~?=?"', query) + re.findall(r"\w+", " ".join(re.findall(r"by \((.*?)\)", query)))
        for name in re.findall(r"renclave_\w+|^up", query):
            assert set(labels) <= served[name] | {"job", "instance", "namespace"}, query


def test_a_new_gateway_serves_every_series_of_an_alert_or_a_rate_and_its_counters_are_0(folder):
    settings = {"AUDIT_FILE": str(folder / "audit"), "WEBHOOK_URL": f"http://127.0.0.1:{free_port()}"}
    with Instance("new", folder, find_executables(), settings).running() as instance:
        # Waiting for the gateway has used this route.
        lines = [line for line in ask(instance.port, "GET", "/metrics")[2].decode().splitlines()
                 if "/readyz" not in line]
    selector = r"(renclave_\w+)(?:\{(.*?)\})?"
    alerts, panels = "\n".join(ALERTS), "\n".join(PANELS)
    counters = re.findall(rf"(?:rate|increase)\({selector}", alerts + panels)
    assert counters
    for name, labels in re.findall(selector, alerts) + counters:
        values = {line.split()[-1] for line in lines if re.match(rf"{name}\b", line) and labels in line}
        assert values, f"{name}{{{labels}}} has no series"
        assert values == {"0"} or (name, labels) not in counters, f"{name}{{{labels}}} starts at {values}"


def test_each_alert_has_a_test():
    assert set(re.findall(r"alert: (\w+)", (MONITORING / "alerts.yml").read_text())) == set(
        re.findall(r'alertname="(\w+)"', (MONITORING / "alerts.test.yml").read_text()))


def test_each_alert_links_to_its_own_steps_which_tell_the_risk_and_whom_to_wake():
    sections = {(page, name): text for page in ("docs/operating/alerts.md", "docs/operating/deposit-alerts.md")
                for name, text in re.findall(r"(?ms)^### (\w+)\n(.*?)(?=^##|\Z)", (ROOT / page).read_text())}
    groups = yaml.safe_load((MONITORING / "alerts.yml").read_text())["groups"]
    links = {rule["alert"]: rule["annotations"]["steps"] for group in groups for rule in group["rules"]}
    assert links == {name: f"{page}#{name.lower()}" for page, name in sections}
    for name, text in sections.items():
        assert re.search(r"(?is)money.*at\srisk.*\n1\. .*\n\*\*Wake ", text), name


def test_each_alert_fires_when_it_should_and_not_before():
    if not (promtool := find_tool("promtool")):
        lacks_tool('promtool is missing; run "make setup"')
    ran = subprocess.run([promtool, "test", "rules", MONITORING / "alerts.test.yml"], capture_output=True, text=True,
                         check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr


def test_both_processes_log_the_trace_of_a_call(instance, members):
    members.load(instance, SMALL)
    body, trace = json.dumps({"seed_type": "hot", "seed_data": "1"} | payment()), "4bf92f35" * 4
    ask(instance.port, "POST", "/sign", body,
        {"Authorization": members.header("/sign", body), "traceparent": f"00-{trace}-00f067aa0ba902b7-01"})
    log = members.company.folder / "first.log"
    wait_until("both log the trace", lambda: {"enclave", "host"} <= set(
        re.findall(rf"renclave-(enclave|host).*trace_id={trace}", log.read_text())))
