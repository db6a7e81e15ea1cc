# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""scripts/run.sh, which `make run` uses."""

import os
import signal
import subprocess

from instances import ENVIRONMENT, PATIENCE, ROOT, Instance, find_executables


def test_it_serves_the_api_refuses_a_busy_port_and_ends_with_ctrl_c(folder):
    command = [ROOT / "scripts/run.sh", find_executables()]
    instance = Instance("run", folder, find_executables(), {"AUDIT_FILE": str(folder / "audit.jsonl")})
    # Like a terminal's job: a process group of its own, which does not ignore Ctrl-C.
    instance.commands = {"script": ["setsid", "env", "--default-signal=INT", *command]}
    with instance.running():
        api = subprocess.run([ROOT / "docker/scripts/test-api.sh"], env=ENVIRONMENT | {"BASE_URL": instance.url},
                             capture_output=True, text=True, check=False)
        assert api.returncode == 0, api.stdout

        settings = instance.settings | {"ENCLAVE_SOCKET": str(folder / "other.sock")}
        assert subprocess.run(command, env=ENVIRONMENT | settings, capture_output=True, check=False).returncode == 69

        os.killpg(instance.processes["script"].pid, signal.SIGINT)
        assert instance.processes["script"].wait(PATIENCE) == 0
    printed = (folder / "run.log").read_text()
    assert "was lost" not in printed, "the gateway must stop before the enclave"
    assert "docs/api.md#post-generate-seed" in printed and "docs/start/genesis.md" in printed
