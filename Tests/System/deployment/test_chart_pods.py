#!/usr/bin/python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Run the pods of the Helm chart without Kubernetes: three instances that get a key, and an update of their settings.

  scripts/test-chart-pods.py [folder of the executables, by default RENCLAVE_BIN_DIR or .build/debug]

A pod is a network namespace with an address on a common bridge. Its containers run in bubblewrap, with the chart's
volumes, settings, users and groups, and with this machine's programs. This does not test seccomp, limits or images.
Needs helm, root and namespaces; without them the test is skipped.
"""

import functools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder

from chart_objects import HELM, NO_HELM, Release, render
from instances import ENVIRONMENT, Failure, Quorum, skip

ROOT = pathlib.Path(__file__).resolve().parent.parent
PATIENCE_SECONDS = 60
# The image's environment. The settings must override it.
IMAGE = {"PATH": "/app/bin:/usr/bin:/bin", "HOST_ADDRESS": "127.0.0.1", "HOST_PORT": "3000,8080"}


@functools.cache
def tokens():
    return Release(render({})).of("Secret")[0]["stringData"]


def expect(what, holds, got=""):
    if not holds:
        raise Failure(f"{what}: {got}")
    print(f"ok   {what}", flush=True)


def until(what, condition):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"not within {PATIENCE_SECONDS} s: {what}")
        time.sleep(0.1)


def run(command):
    subprocess.run(command.split(), check=True)


def address(ordinal):
    return f"10.244.0.{ordinal + 10}"


def connect_pods(count):
    """Create a network for each pod, named by its ordinal. A pod that replaces another one gets the same network."""
    run("mount -t tmpfs run /run")  # where ip keeps the names
    run("ip link add cluster type bridge")
    run("ip address add 10.244.0.254/24 dev cluster")
    run("ip link set cluster up")
    for ordinal in range(count):
        run(f"ip netns add {ordinal}")
        run(f"ip link add pod{ordinal} master cluster up type veth peer name eth0 netns {ordinal}")
        run(f"ip -n {ordinal} address add {address(ordinal)}/24 dev eth0")
        run(f"ip -n {ordinal} link set eth0 up")
        run(f"ip -n {ordinal} link set lo up")


class Pod:
    """One pod of the set, which runs from the start."""

    def __init__(self, values, ordinal, executables, folder):
        self.release = Release(render(values))
        self.ordinal = ordinal
        self.executables = executables
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"pod{ordinal}-", dir=folder))
        # In a cluster's DNS, the headless service has the addresses of all pods.
        service = f"{self.release.set['spec']['serviceName']}.vault.svc"
        hosts = [f"{address(each)} {service}\n" for each in range(self.release.set["spec"]["replicas"])]
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(hosts))
        for volume in self.release.pod["volumes"]:
            path = self.folder / volume["name"]
            path.mkdir()
            path.chmod(0o777)  # as an emptyDir
            for item in volume.get("secret", {}).get("items", []):
                (path / item["path"]).write_bytes((folder / item["key"]).read_bytes())
                (path / item["path"]).chmod(volume["secret"]["defaultMode"])
        for container in self.release.pod["initContainers"]:
            if self.launch(container).wait(PATIENCE_SECONDS) != 0:
                raise Failure(f"pod {ordinal}: {container['name']} fails")
        self.enclave, self.gateway = self.launch(self.release.enclave), self.launch(self.release.gateway)

    def launch(self, container, command=None):
        """Start a container, or another command in its place."""
        sandbox = ["ip", "netns", "exec", str(self.ordinal), "bwrap", "--unshare-pid", "--as-pid-1",
                   "--die-with-parent", "--proc", "/proc", "--dev", "/dev", "--dir", "/app", "--dir", "/run"]
        for name in set(os.listdir("/")) - {"app", "dev", "proc", "run", "sys", "tmp"}:  # Swift may be in any other
            sandbox += ["--ro-bind-try", f"/{name}", f"/{name}"]
        sandbox += ["--ro-bind", self.executables, "/app/bin", "--ro-bind", self.folder / "hosts", "/etc/hosts"]
        for mount in container["volumeMounts"]:
            source = self.folder / mount["name"] / mount.get("subPath", "")
            sandbox += ["--ro-bind" if mount.get("readOnly") else "--bind", source, mount["mountPath"]]
        user = container["securityContext"]
        sandbox += ["--remount-ro", "/", "setpriv", f"--reuid={user['runAsUser']}", f"--regid={user['runAsGroup']}",
                    "--clear-groups", "--inh-caps=-all", "--bounding-set=-all", "--"]
        with open(self.folder / f"{container['name']}.log", "a") as log:
            return subprocess.Popen([*sandbox, *(command or container["command"])], stdout=log, stderr=log,
                                    env=IMAGE | self.release.settings
                                    | {one["name"]: one["value"] for one in container.get("env", [])})

    def stop(self):
        """Stop the gateway and then the enclave, as preStop does."""
        codes = [end(self.gateway, "TERM"), end(self.enclave, "TERM")]
        expect(f"pod {self.ordinal} stops with exit codes 0", codes == [0, 0], codes)

    def ask(self, path, *options):
        """The answer to a request like a kubelet's, or nothing if it is no success."""
        url = f"http://{address(self.ordinal)}:{self.release.settings['HOST_PORT']}{path}"
        return subprocess.run(["curl", "--silent", "--fail", "--max-time", "5", "--noproxy", "*", *options, url],
                              capture_output=True, check=False).stdout

    def passes(self, probe):
        return bool(self.ask(self.release.gateway[probe]["httpGet"]["path"]))

    def information(self):
        return json.loads(self.ask("/enclave/info", "--oauth2-bearer", tokens()["monitor"]) or "{}")


def end(process, signal):
    """Send a signal to process 1 of a container. Return the exit code."""
    run(f"pkill -{signal} --parent {process.pid}")
    return process.wait(PATIENCE_SECONDS)


def test_socket(pod):
    """The gateway must not be able to replace the socket."""
    owned = 'test "$(stat -c "%u %a" /run/renclave /run/renclave/enclave.sock | xargs)" = "10001 750 10001 660"'
    for command, works in ((owned, True), ("touch /run/renclave/file", False), ("rm /run/renclave/enclave.sock", False),
                           ("cat /run/renclave/enclave.sock.lock", False)):
        code = pod.launch(pod.release.gateway, ["sh", "-c", command]).wait()
        expect(f"the gateway {'can' if works else 'cannot'}: {command}", (code == 0) == works)


def test(executables, folder):
    connect_pods(3)
    for name, content in tokens().items():
        (folder / name).write_text(content)
    ENVIRONMENT["RENCLAVE_TOKEN"] = tokens()["operator"]
    values = {"replicas": 3, "drainSeconds": 1}
    pods = [Pod(values, ordinal, executables, folder) for ordinal in range(3)]

    def are_ready():
        return [pod.passes("readinessProbe") for pod in pods]

    for pod in pods:
        until("an instance is alive", lambda pod=pod: pod.passes("startupProbe") and pod.passes("livenessProbe"))
        until("its gateway finds the enclave", pod.information)
    expect("without a key no instance is ready", not any(are_ready()))
    expect("a call needs a token", not pods[0].ask("/enclave/info"))
    test_socket(pods[0])

    Quorum("chart", folder, pathlib.Path(executables)).create_key(f"http://{address(0)}:3000")
    until("all instances are ready", lambda: all(are_ready()))
    known = pods[0].information()
    expect("after the genesis on the first instance, the others get the key by themselves",
           all(pod.information()["key_check"] == known["key_check"] for pod in pods))

    values["expectedQuorumKey"] = known["quorum_key_fingerprint"]
    old = pods[0].release.set["spec"]["template"]
    for ordinal in (2, 1, 0):
        pods[ordinal].stop()
        pods[ordinal] = Pod(values, ordinal, executables, folder)
        until("the updated instance is ready", lambda: all(are_ready()))
    expect("a changed setting replaces the pods", pods[0].release.set["spec"]["template"] != old)

    end(pods[1].enclave, "KILL")
    until("an instance without its enclave is not ready", lambda: not pods[1].passes("readinessProbe"))
    expect("an instance without its enclave is alive", pods[1].passes("livenessProbe"))
    pods[1].enclave = pods[1].launch(pods[1].release.enclave)
    until("the restarted enclave has the key", lambda: all(are_ready()))
    expect("the update and the restart keep the key",
           all(pod.information()["key_check"] == known["key_check"] for pod in pods))

    pods[0].stop()
    test_private_root(executables, folder, known["attestation_root"])


def test_private_root(executables, folder, public):
    """The enclave requires a file that no other user can read, which a mounted secret is not."""
    subprocess.run([f"{executables}/renclave-enclave-dev", "--attestation-root"], check=True, capture_output=True,
                   env={"DEV_ATTESTATION_ROOT_FILE": f"{folder}/root.pem"})
    pod = Pod({"replicas": 1, "developmentRoot": {"existingSecret": "trial"}}, 0, executables, folder)
    until("the gateway finds the enclave", pod.information)
    expect("an enclave uses a private root from a secret", pod.information()["attestation_root"] not in ("", public))
    expect("… which its gateway cannot see", pod.launch(pod.release.gateway, ["ls", "/run/renclave-root"]).wait() != 0)


def main():
    if not HELM:
        return skip("test-chart-pods", NO_HELM)
    executables = sys.argv[1] if sys.argv[1:] else os.environ.get("RENCLAVE_BIN_DIR") or str(ROOT / ".build/debug")
    separate = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.environ.get("RENCLAVE_CHART_PODS") != "inside":
        if os.geteuid() != 0 or subprocess.run([*separate, "ip", "link", "add", "test", "type", "bridge"]).returncode:
            print("test-chart-pods: skipped: this needs root and namespaces")
            return 0
        command = [*separate, sys.executable, __file__, os.path.realpath(executables)]
        return subprocess.run(command, env=os.environ | {"RENCLAVE_CHART_PODS": "inside"}, check=False).returncode
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        try:
            test(executables, pathlib.Path(folder))
        except (Failure, OSError, subprocess.SubprocessError) as error:
            for log in sorted(pathlib.Path(folder).rglob("*.log")):
                print(f"--- {log.parent.name} {log.name}\n{log.read_text(errors='replace')[-1500:]}")
            print(f"FAIL {error}")
            return 1
    print("test-chart-pods: ok")
    return 0


if __name__ == "__main__":
    sys.exit(main())
