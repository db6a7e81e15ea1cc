#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test what surrounds the two processes: what `make` installs, the alerts and the dashboard."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
from instances import ROOT, Instance, ask, find_executables, find_tool, skip

MONITORING = ROOT / "packaging/monitoring"
TO_RUN = {"git", "binutils", "libsodium-dev", "libssl-dev", "libsecp256k1-dev", "libutf8proc-dev", "zlib1g-dev", "curl",
          "jq"}


def installed_by(target, folder):
    """Run a target of make on a system that has only make and Swift. Return what it installs and fetches."""
    programs, scripts, record = folder / "bin", folder / "scripts", folder / "record"
    programs.mkdir(parents=True)
    scripts.mkdir()
    shutil.copy(ROOT / "Makefile", folder)
    shutil.copy(ROOT / "scripts/setup.sh", scripts)
    for name in "bash", "make", "env", "dirname", "sed", "head", "sort", "cmp", "rm", "mkdir":
        (programs / name).symlink_to(shutil.which(name))
    stand_ins = {
        programs / "apt-get": f'shift 3; echo "$@" >>{record}', programs / "dpkg-query": "exit 1",
        programs / "id": "echo 0", programs / "swift": "echo Swift version 6.3",
        programs / "micromamba": f"echo micromamba >>{record}",
        scripts / "fetch-packages.sh": f'echo "$3" >>{record}; exit 1',
        **{scripts / name: "" for name in ("build.sh", "run.sh", "trial-key.sh")}}
    for file, line in stand_ins.items():
        file.write_text(f"#!/bin/sh\n{line}\n")
        file.chmod(0o755)
    ran = subprocess.run([programs / "make", target], cwd=folder, env={"PATH": str(programs)}, capture_output=True,
                         text=True, check=False)
    assert ran.returncode == 0, ran.stderr
    return set(record.read_text().split())


def test_setup(folder):
    """make run, make trial-key and make run-vm install only what they need, and what the README's calls need"""
    for target in "run", "trial-key":
        assert installed_by(target, folder / target) == TO_RUN
    assert installed_by("run-vm", folder / "run-vm") == TO_RUN | {"python3", "qemu-system-x86",
                                                                  "linux-image-cloud-amd64"}


def test_missing_tool(_folder):
    """a test without its tool says that it was skipped, and fails in continuous integration"""
    def run(**environment):
        return subprocess.run([sys.executable, "-Bc", "import instances; instances.skip('a test', 'b is missing')"],
                              cwd=ROOT / "scripts", env={"PATH": os.environ["PATH"]} | environment, capture_output=True,
                              text=True, check=False)

    assert (run().returncode, run().stdout) == (0, "a test: skipped: b is missing\n")
    required, = re.findall(r"(?m)^export (RENCLAVE_REQUIRE_\w+)=1", (ROOT / ".ci/run").read_text())
    assert run(**{required: "1"}).returncode == 1


def test_series(folder):
    """a new gateway serves all series of the alerts, and those whose rate a panel shows; its counters are 0"""
    with Instance("new", folder, find_executables(), {"AUDIT_FILE": str(folder / "audit")}).running() as instance:
        # Waiting for the gateway has used this route.
        lines = [line for line in ask(instance.port, "GET", "/metrics")[2].decode().splitlines()
                 if "/readyz" not in line]
    selector = r"(renclave_\w+)(?:\{(.*?)\})?"
    alerts = "\n".join(re.findall(r"expr: (.*)", (MONITORING / "alerts.yml").read_text()))
    panels = "\n".join(target["expr"] for panel in json.loads((MONITORING / "dashboard.json").read_text())["panels"]
                       for target in panel["targets"])
    counters = re.findall(rf"(?:rate|increase)\({selector}", alerts + panels)
    assert counters
    for name, labels in re.findall(selector, alerts) + counters:
        values = {line.split()[-1] for line in lines if re.match(rf"{name}\b", line) and labels in line}
        assert values, f"{name}{{{labels}}} has no series"
        assert values == {"0"} or (name, labels) not in counters, f"{name}{{{labels}}} starts at {values}"


def test_alerts(_folder):
    """each alert fires when it should, and not before, by promtool"""
    tests = MONITORING / "alerts.test.yml"
    assert set(re.findall(r"alert: (\w+)", (MONITORING / "alerts.yml").read_text())) == set(
        re.findall(r'alertname="(\w+)"', tests.read_text()))
    ran = subprocess.run([find_tool("promtool"), "test", "rules", tests], capture_output=True, text=True, check=False)
    assert ran.returncode == 0, ran.stdout + ran.stderr


def main():
    tests = [test_setup, test_missing_tool, test_series]
    if find_tool("promtool"):
        tests.append(test_alerts)
    else:
        skip("the test of the alerts", 'promtool is missing; run "make setup"')
    for test in tests:
        with tempfile.TemporaryDirectory() as name:
            test(pathlib.Path(name))
        print(f"ok   {test.__doc__}", flush=True)


if __name__ == "__main__":
    main()
