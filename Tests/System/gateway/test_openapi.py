# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""schemathesis generates valid and invalid requests from the OpenAPI document, and checks the responses."""

import json
import os
import pathlib
import subprocess

import pytest
from instances import ENVIRONMENT, ROOT, Instance, ask, find_executables

PHASES = "fuzzing,stateful" if "RENCLAVE_LONG" in os.environ else "examples,coverage"


@pytest.mark.random
def test_an_instance_keeps_to_its_openapi_document(folder, local_network):
    with Instance("first", folder, find_executables(), local_network).running() as instance:
        network = json.loads(ask(instance.port, "GET", "/network/status")[2])
        assert (network["gateway_ip"], network["dns_servers"]) == ("127.0.0.1", ["127.0.0.1"])
        ran = subprocess.run(
            [ROOT / ".build/python/bin/schemathesis", "--config-file",
             pathlib.Path(__file__).with_name("schemathesis.toml"), "run", f"{instance.url}/openapi.json", "--phases",
             PHASES], cwd=folder, env=ENVIRONMENT, capture_output=True, text=True, check=False)
        assert ran.returncode == 0, ran.stdout + ran.stderr
        assert instance.stop() == [0, 0]
