# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run docker/server/docker-compose.yml without an engine: its containers run as those of pods do."""

import os
import re
import subprocess

import yaml
from instances import ENVIRONMENT, ROOT
from pods import IMAGE, Cluster, Network, sandbox_of

DOCKERFILE = (ROOT / "docker/Dockerfile").read_text().replace("\\\n", "")


class Project:
    """The services as docker-compose reads them with these variables. The gateway has the first pod's address."""

    def __init__(self, cluster: Cluster, **variables: str) -> None:
        self.cluster = cluster
        read = subprocess.check_output(
            ["docker-compose", "--env-file", self._write(variables), "-f", ROOT / "docker/server/docker-compose.yml",
             "config"], env=ENVIRONMENT | {"METRICS_SOCKET_FILE": os.devnull})
        self.services = yaml.safe_load(read)["services"]

    def _write(self, variables):
        file = self.cluster.folder / ".env"
        file.write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
        return file

    def _volume(self, name, target):
        """A new volume takes owner, mode and files from the image's directory."""
        path = self.cluster.folder / name
        if not path.exists():
            owner, mode = re.search(rf"install -d -o (\S+) -g renclave -m (\d+) {target} ", DOCKERFILE).groups()
            path.mkdir(int(mode, 8))
            os.chown(path, int(re.search(rf"useradd --uid (\d+) [^&]* {owner}\s", DOCKERFILE)[1]), 10000)
            for file in re.findall(rf"touch {target}/(\S+)", DOCKERFILE):
                (path / file).touch()
        return path

    def launch(self, name: str, command: list[str] | None = None) -> subprocess.Popen:
        """Start a service, or another command in its place."""
        service, mounts = self.services[name], []
        for volume, target, access in (entry.split(":") for entry in service["volumes"]):
            mounts += ["--ro-bind" if access == "ro" else "--bind", self._volume(volume, target), target]
        network = Network(self.cluster.stack) if service.get("network_mode") == "none" else self.cluster.networks[0]
        sandbox = sandbox_of(network, mounts, *service["user"].split(":"))
        return self.cluster.start([*sandbox, *(command or service["command"])],
                                  IMAGE | {"HOST_ADDRESS": "0.0.0.0"} | service["environment"],
                                  self.cluster.folder / f"{name}.log")
