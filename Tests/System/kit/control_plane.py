# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Kubernetes' control plane on loopback: etcd, the API server and the controllers. It brings no node."""

import contextlib
import http.client
import json
import pathlib
import secrets
import ssl
import subprocess
import threading

from instances import ENVIRONMENT, LONG_PATIENCE, ROOT, Server, ask, free_port, make_certificate, wait_until
from needs import find_tool, lacks_tool

PROGRAMS = ROOT / ".build/tools/kubernetes/bin"
CONTROLLERS = "statefulset,deployment,replicaset,serviceaccount,garbagecollector,disruption,namespace"
NODE_CONTROLLERS = "endpointslice,persistentvolume-binder,pvc-protection,pv-protection"
READY = {"phase": "Running",
         "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "2020-01-01T00:00:00Z"}]}


class ControlPlane:
    """It runs until the stack ends. Its kubectl and helm know no other cluster, and none of the user's settings."""

    def __init__(self, folder: pathlib.Path, stack: contextlib.ExitStack, expects_node: bool = False) -> None:
        if not ((PROGRAMS / "kube-apiserver").exists() and (helm := find_tool("helm"))):
            lacks_tool('Kubernetes is missing; install micromamba, and run "scripts/setup.sh --cluster"')
        self.folder, self._token = folder, secrets.token_hex(16)
        self.environment = {"PATH": f"{PROGRAMS}:{pathlib.Path(helm).parent}:{ENVIRONMENT['PATH']}",
                            "HOME": str(folder), "KUBECONFIG": str(folder / "config")}
        make_certificate(folder / "api")
        self._trust = ssl.create_default_context(cafile=folder / "api.crt")
        self._server = Server("kubernetes", folder, {}, self.environment)
        self.port = self._server.port
        self._write_credentials()
        self._server.commands = self._commands()
        if expects_node:
            self._prepare_for_node()
        stack.callback(lambda: self._server.kill(*self._server.processes))
        self._server.start("etcd", "api")
        self._server.wait(lambda: self.call("GET", "/readyz")[0] == 200, 0.5)
        self._server.start("controllers", *["scheduler"] * expects_node)

    def _write_credentials(self) -> None:
        (self.folder / "tokens.csv").write_text(f"{self._token},admin,1,system:masters\n")
        cluster = {"server": f"https://127.0.0.1:{self._server.port}",
                   "certificate-authority": str(self.folder / "api.crt")}
        (self.folder / "config").touch(0o600)
        (self.folder / "config").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))

    def _commands(self) -> dict[str, list]:
        client, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        key = self.folder / "api.key"
        return {
            "etcd": [PROGRAMS / "etcd", f"--data-dir={self.folder}/etcd", f"--listen-client-urls={client}",
                     f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}",
                     f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"],
            "api": [PROGRAMS / "kube-apiserver", f"--etcd-servers={client}", "--bind-address=127.0.0.1",
                    "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                    f"--secure-port={self._server.port}", f"--tls-cert-file={self.folder}/api.crt",
                    f"--tls-private-key-file={key}", f"--token-auth-file={self.folder}/tokens.csv",
                    "--authorization-mode=RBAC", "--service-account-issuer=https://localhost",
                    f"--service-account-key-file={self.folder}/api.crt", f"--service-account-signing-key-file={key}",
                    "--service-cluster-ip-range=10.96.0.0/16"],
            "controllers": [PROGRAMS / "kube-controller-manager", f"--kubeconfig={self.folder}/config",
                            "--leader-elect=false", "--secure-port=0", f"--controllers={CONTROLLERS}"]}

    def _prepare_for_node(self) -> None:
        """No controller watches the node's health, because an emulated node can be silent for a long time."""
        commands = self._server.commands
        commands["api"] += [f"--kubelet-client-certificate={self.folder}/api.crt",
                            f"--kubelet-client-key={self.folder}/api.key",
                            "--disable-admission-plugins=TaintNodesByCondition"]
        commands["controllers"].append(f"--controllers={NODE_CONTROLLERS}")
        commands["scheduler"] = [PROGRAMS / "kube-scheduler", f"--kubeconfig={self.folder}/config",
                                 "--leader-elect=false", "--secure-port=0"]

    def call(self, method: str, path: str, body: dict | None = None) -> tuple[int, dict]:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        status, _, answer = ask(self._server.port, method, path, body and json.dumps(body),
                                {"Authorization": f"Bearer {self._token}", "Content-Type": kind}, self._trust)
        return status, json.loads(answer) if answer.startswith(b"{") else {}

    def watch(self, path: str) -> tuple[http.client.HTTPConnection, http.client.HTTPResponse]:
        """The response has a line for each change of the objects at this path."""
        connection = http.client.HTTPSConnection("127.0.0.1", self._server.port, context=self._trust)
        connection.request("GET", f"{path}?watch=true&resourceVersion=0",
                           headers={"Authorization": f"Bearer {self._token}"})
        return connection, connection.getresponse()

    def run(self, script: str, check: bool = True) -> subprocess.CompletedProcess:
        """Run commands in the folder."""
        ran = subprocess.run(["bash", "-c", script], cwd=self.folder, env=self.environment, capture_output=True,
                             text=True, stdin=subprocess.DEVNULL, timeout=LONG_PATIENCE, check=False)
        assert ran.returncode == 0 or not check, f"{script}\n{ran.stdout}{ran.stderr}"
        return ran

    def create_namespace(self, name: str) -> None:
        """It enforces the Pod Security level `restricted`, as in the manual."""
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        assert self.call("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})[0] == 201
        account = f"/api/v1/namespaces/{name}/serviceaccounts/default"
        wait_until("the controllers run", lambda: self.call("GET", account)[0] == 200)


class Kubelet:
    """Stands in for the kubelets of a namespace: it reports each new pod as ready, and records what happens."""

    def __init__(self, plane: ControlPlane, namespace: str, stack: contextlib.ExitStack) -> None:
        self._plane, self._path = plane, f"/api/v1/namespaces/{namespace}/pods"
        self.ready: set[str] = set()
        # For each deleted pod: its name, and the pods that were still ready then.
        self.deletions: list[tuple[str, set[str]]] = []
        self.can_start = lambda pod: True
        connection, self._events = plane.watch(self._path)
        thread = threading.Thread(target=self._follow, daemon=True)
        thread.start()
        stack.callback(connection.close)
        stack.callback(thread.join)
        stack.callback(connection.sock.shutdown, 2)

    def _follow(self) -> None:
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):  # the stack has ended
            for event in map(json.loads, self._events):
                pod, name = event["object"], event["object"]["metadata"]["name"]
                if event["type"] == "DELETED":
                    self.ready.discard(name)
                    self.deletions.append((name, set(self.ready)))
                elif event["type"] == "ADDED" and self.can_start(pod):
                    self._plane.call("PATCH", f"{self._path}/{name}/status", {"status": READY})
                elif pod["status"]["phase"] == "Running":
                    self.ready.add(name)
