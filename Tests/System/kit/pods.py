# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run the pods of the Helm chart without Kubernetes.

A pod is a network namespace with an address on a bridge, which is in a namespace too. Its containers run in bubblewrap,
with the chart's volumes, settings, users and groups, and with this machine's programs.
"""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile

import pytest
from chart_objects import Release, render
from instances import PATIENCE, ROOT, find_executables

# The image's environment. The settings must override it.
IMAGE = {"PATH": "/app/bin:/usr/bin:/bin", "HOST_ADDRESS": "127.0.0.1", "HOST_PORT": "3000,8080"}


def address(ordinal):
    return f"10.244.0.{ordinal + 10}"


class Network:
    """A new network namespace. It lasts until the stack ends, and with it the input of the process that holds it."""

    def __init__(self, stack):
        holder = stack.enter_context(subprocess.Popen(["unshare", "--net", "sh", "-c", "echo && exec cat"],
                                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert holder.stdout.readline(), "the namespace was not created"
        self.pid = holder.pid
        self.launcher = ["nsenter", "--net", "--target", str(self.pid)]

    def ip(self, *commands):
        for command in commands:
            subprocess.run([*self.launcher, "ip", *command.split()], check=True)


def sandbox_of(network: Network, mounts: list, user: int | str, group: int | str) -> list:
    """The command that starts a container's command. The mounts are options of bubblewrap."""
    sandbox = [*network.launcher, "bwrap", "--unshare-pid", "--as-pid-1", "--die-with-parent", "--proc", "/proc",
               "--dev", "/dev", "--dir", "/app", "--dir", "/run", "--dir", "/var", "--dir", "/var/lib"]
    for name in set(os.listdir("/")) - {"app", "dev", "proc", "run", "sys", "tmp", "var"}:  # one has Swift
        sandbox += ["--ro-bind-try", f"/{name}", f"/{name}"]
    return [*sandbox, "--ro-bind", find_executables(), "/app/bin", "--ro-bind", ROOT / "docker/scripts", "/app/scripts",
            *mounts, "--remount-ro", "/", "--chdir", "/", "setpriv", f"--reuid={user}", f"--regid={group}",
            "--clear-groups", "--inh-caps=-all", "--bounding-set=-all", "--pdeathsig=keep", "--"]


class Cluster:
    """Three networks for pods, and the chart's secrets. A pod that replaces another one gets the same network."""

    def __init__(self, folder, stack):
        self.folder, self.stack = folder, stack
        self.tokens = Release(render({})).of("Secret")[0]["stringData"]
        folder.chmod(0o755)
        for name, content in self.tokens.items():
            (folder / name).write_text(content)
        self.node, *self.networks = (Network(stack) for _ in range(4))
        self.node.ip("link add cluster type bridge", "address add 10.244.0.254/24 dev cluster", "link set cluster up")
        for ordinal, network in enumerate(self.networks):
            self.node.ip(f"link add pod{ordinal} master cluster up type veth peer name eth0 netns {network.pid}")
            network.ip(f"address add {address(ordinal)}/24 dev eth0", "link set eth0 up", "link set lo up")

    @classmethod
    def if_possible(cls, folder, stack):
        probe = ["unshare", "--mount", "--net", "--pid", "--fork", "ip", "link", "add", "test", "type", "bridge"]
        if subprocess.run(probe, capture_output=True, check=False).returncode != 0:
            pytest.skip("this machine cannot create namespaces and bridges")
        return cls(folder, stack)

    def start(self, command: list, settings: dict[str, str], log: pathlib.Path) -> subprocess.Popen:
        """Start a container, which ends with the cluster at the latest."""
        with log.open("a") as output:
            process = subprocess.Popen(command, stdout=output, stderr=output, env=settings)
        self.stack.callback(end, process, signal.SIGKILL)
        return process


class Pod:
    """One pod of the set, which runs from the start."""

    def __init__(self, cluster, values, ordinal, name="tee"):
        self.cluster = cluster
        self.release = Release(render(values, name))
        self.ordinal = ordinal
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"pod{ordinal}-", dir=cluster.folder))
        # In a cluster's DNS, the headless service has the addresses of all pods, and each pod has a name below it.
        service = f"{self.release.set['spec']['serviceName']}.vault.svc"
        hosts = [f"{address(each)} {service} {self.release.set['metadata']['name']}-{each}.{service}\n"
                 for each in range(self.release.set["spec"]["replicas"])]
        hosts.append(f"{address(0)} {self.release.set['metadata']['name']}.vault.svc\n")  # the clients' service
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(hosts))
        self._make_volumes()
        for container in self.release.pod["initContainers"]:
            assert self.launch(container).wait(PATIENCE) == 0, f"pod {ordinal}: {container['name']} fails"
        self.enclave, self.gateway = self.launch(self.release.enclave), self.launch(self.release.gateway)

    def _make_volumes(self):
        group = self.release.pod["securityContext"].get("fsGroup")

        def make(path, mode):
            path.mkdir(exist_ok=True)
            os.chown(path, 0, group or 0)
            path.chmod(mode | (0o2770 if group else 0))

        for name in self.release.claims:  # they outlive the pod
            (self.folder / name).symlink_to(self.cluster.folder / f"{name}-{self.ordinal}")
            make((self.folder / name).readlink(), 0o755)
            # The worst case: some drivers apply fsGroup to all files at each mount, whatever the pod's policy.
            for path in (self.folder / name).rglob("*"):
                path.chmod(path.stat().st_mode | (0o2770 if path.is_dir() else 0o660))
        for volume in self.release.pod["volumes"]:
            path = self.folder / volume["name"]
            make(path, 0o777)  # as an emptyDir
            for item in volume.get("secret", {}).get("items", []):
                (path / item["path"]).write_bytes((self.cluster.folder / item["key"]).read_bytes())
                (path / item["path"]).chmod(volume["secret"]["defaultMode"])

    def _value(self, variable):
        if "value" in variable:
            return variable["value"]
        if "fieldRef" in variable["valueFrom"]:
            return f"{self.release.set['metadata']['name']}-{self.ordinal}"
        return (self.cluster.folder / variable["valueFrom"]["secretKeyRef"]["key"]).read_text()

    def launch(self, container, command=None):
        """Start a container, or another command in its place."""
        mounts = ["--ro-bind", self.folder / "hosts", "/etc/hosts"]
        for mount in container["volumeMounts"]:
            source = self.folder / mount["name"] / mount.get("subPath", "")
            mounts += ["--ro-bind" if mount.get("readOnly") else "--bind", source, mount["mountPath"]]
        user = container["securityContext"]
        settings = self.release.settings | {one["name"]: self._value(one) for one in container.get("env", [])}
        sandbox = sandbox_of(self.cluster.networks[self.ordinal], mounts, user["runAsUser"], user["runAsGroup"])
        return self.cluster.start([*sandbox, *(command or container["command"])], IMAGE | settings,
                                  self.folder / f"{container['name']}.log")

    def stop(self):
        """Stop the gateway and then the enclave, as preStop does. Return their exit codes."""
        return [end(self.gateway, signal.SIGTERM), end(self.enclave, signal.SIGTERM)]

    def ask(self, path, *options):
        """The answer to a request like a kubelet's, or nothing if it is no success."""
        scheme = self.release.gateway["livenessProbe"]["httpGet"].get("scheme", "http").lower()
        url = f"{scheme}://{address(self.ordinal)}:{self.release.settings['HOST_PORT']}{path}"
        return subprocess.run([*self.cluster.node.launcher, "curl", "--silent", "--fail", "--max-time", "5",
                               "--insecure", "--noproxy", "*", *options, url], capture_output=True, check=False).stdout

    def passes(self, probe):
        return bool(self.ask(self.release.gateway[probe]["httpGet"]["path"]))

    def information(self):
        return json.loads(self.ask("/enclave/info", "--oauth2-bearer", self.cluster.tokens["monitor"]) or "{}")


def end(container, number):
    """Send a signal to process 1 of a container, unless it has ended. Return the exit code."""
    while container.poll() is None:
        with contextlib.suppress(ProcessLookupError):
            children = subprocess.run(["pgrep", "--parent", str(container.pid)], capture_output=True, check=False)
            if children.stdout:  # bubblewrap may not have started it yet
                os.kill(int(children.stdout), number)
                break
    return container.wait(PATIENCE)
