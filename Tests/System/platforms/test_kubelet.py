# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The chart's pods run under a real kubelet, with the image and containerd. "make test-kubelet" runs this.

The node is a guest without a network device. The control plane and the members are on this machine, because emulation
is too slow for them. The tests of the fleet share it, and each leaves it ready.
"""

import base64
import contextlib
import json
import re
import shutil
import subprocess
import sys

import pytest
from control_plane import PROGRAMS, ControlPlane
from debian_guest import PATIENCE, run
from docker_guest import as_root, docker_guest
from instances import ROOT, ask, find_executables, free_port, wait_until
from needs import lacks_tool

COREDNS = ROOT / ".build/tools/coredns/bin/coredns"
PODS = ["renclave-0", "renclave-1"]  # three would keep an emulated processor busy
VALUES = {"image": {"tag": "latest"}, "audit": {"size": "1Gi"}}
VOLUMES = 4  # two for the fleet, and two for the server
CEREMONY = """
    for name in alice bob; do renclave join treasury --name $name --no-passphrase; done
    words=$(renclave ceremony start treasury alice.pub bob.pub --need 2 --json {level} | jq -r .words)
    for name in alice bob; do renclave approve treasury.quorum --words "$words" --as $name; done
    for name in alice bob; do renclave unlock treasury.quorum --as $name; done"""
SHOP = "0x52908400098527886E0F7030069857D2E4169EE7"
RULES = f"""
    renclave wallet new hot.wallet
    renclave rules new --chain ethereum --daily 10 --no-ceiling --wallet hot.wallet
    renclave rules add recipient Shop {SHOP}
    for name in alice bob; do renclave rules approve rules.json --yes --as $name; done
    renclave rules load rules.json"""


class Release:
    """The release `renclave`, in a namespace of its own. Its members work in a folder of the same name."""

    def __init__(self, plane, namespace):
        self.plane, self.namespace = plane, namespace

    def kubectl(self, words, check=True):
        return self.plane.run(f"cd {self.namespace}; kubectl --namespace {self.namespace} {words}", check).stdout

    def install(self, **values):
        (self.plane.folder / self.namespace).mkdir()
        self.plane.create_namespace(self.namespace)
        self.deploy(**VALUES, **values)

    def deploy(self, **values):
        (self.plane.folder / "values.json").write_text(json.dumps(values))
        self.plane.run(f"helm upgrade --install renclave ./chart --namespace {self.namespace} --reuse-values "
                       "--values values.json")

    def remove(self):
        self.plane.run(f"helm uninstall renclave --namespace {self.namespace}")
        self.wait("all pods have ended", lambda: not self.get("pods")["items"])

    def get(self, path):
        return self.plane.call("GET", f"/api/v1/namespaces/{self.namespace}/{path}")[1]

    def ready_pods(self):
        """Their unique IDs, by their names."""
        return {pod["metadata"]["name"]: pod["metadata"]["uid"]
                for pod in self.get("pods")["items"]
                if "deletionTimestamp" not in pod["metadata"]
                and any((one["type"], one["status"]) == ("Ready", "True")
                        for one in pod["status"].get("conditions", []))}

    def wait(self, what, condition):
        try:
            wait_until(what, condition, 5, PATIENCE)
        finally:
            print(f"\nWaited until {what}:\n{self.kubectl('get pods')}")

    def wait_until_ready(self):
        self.wait("all instances are ready", lambda: list(self.ready_pods()) == PODS)

    def token(self):
        return base64.b64decode(self.get("secrets/renclave-tokens")["data"]["operator"]).decode()

    @contextlib.contextmanager
    def port_of(self, pod):
        command = [PROGRAMS / "kubectl", "-n", self.namespace, "port-forward", "--address=127.0.0.1", pod, ":3000"]
        with subprocess.Popen(command, env=self.plane.environment, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield int(re.search(r":(\d+) ->", process.stdout.readline())[1])
            finally:
                process.kill()

    def information(self, pod):
        """It is empty while the pod doesn't exist, or the gateway or its enclave is down."""
        phases = {each["metadata"]["name"]: each["status"].get("phase") for each in self.get("pods")["items"]}
        if phases.get(pod) != "Running":
            return {}
        with self.port_of(pod) as port:
            status, _, body = ask(port, "GET", "/enclave/info", None, {"Authorization": f"Bearer {self.token()}"})
        return json.loads(body) if status == 200 else {}

    def as_members(self, commands, pod=PODS[0]):
        with self.port_of(pod) as port:
            return self.plane.run(f"""set -eo pipefail; export PATH={find_executables()}:$PATH
                export RENCLAVE_URL=http://127.0.0.1:{port} RENCLAVE_TOKEN={self.token()}
                cd {self.namespace}; export HOME=$PWD RENCLAVE_QUORUM=treasury.quorum\n{commands}""").stdout

    def pay(self, ether):
        """What the tool says, also if the payment is refused."""
        return self.as_members(f"""renclave wallet sign hot --chain ethereum --caller payouts.pem --yes \\
            --transaction - <<<'{json.dumps(payment(ether))}' 2>&1 || true""")


def payment(ether):
    return {"chainId": "0x1", "nonce": hex(ether), "to": SHOP, "value": hex(ether * 10 ** 18), "gas": "0x5208",
            "gasPrice": "0x1"}


def files_of_node(folder):
    run(ROOT / "scripts/fetch-packages.sh", folder, "bookworm", "containernetworking-plugins")
    # The guest has its own copy of the certificate.
    (folder / "node-config").write_text((folder / "config").read_text().replace(str(folder), "/srv/work/node"))
    files = {"containernetworking-plugins.deb": next(folder.glob("containernetworking-plugins_*.deb")),
             "config": folder / "node-config", "coredns": COREDNS}
    files |= {name: folder / name for name in ("api.crt", "api.key")}
    files |= {name: PROGRAMS / name for name in ("kubelet", "kube-proxy")}
    return {f"node/{name}": path for name, path in files.items()}


def add_volumes(plane):
    on_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["localhost"]}]}
    for number in range(1, VOLUMES + 1):
        assert plane.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"volume-{number}"}, "spec": {
            "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
            "local": {"path": f"/srv/work/node/volumes/{number}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [on_node]}}}})[0] == 201


def copy_chart(folder):
    """Its probes are slower. With the real times, the kubelet would restart emulated gateways that are only busy."""
    shutil.copytree(ROOT / "packaging/helm/renclave", folder)
    for template in (folder / "templates").glob("*.yaml"):
        text = re.sub(r"timeoutSeconds: \d+", "timeoutSeconds: 60", template.read_text())
        template.write_text(re.sub(r"(?<=periodSeconds: )\d+", lambda found: str(5 * int(found[0])), text))


def start_node(plane, stack):
    link, kubelet_port = plane.folder / "tunnel.sock", free_port()
    devices = ("-device", "virtio-serial-pci", "-chardev", f"socket,id=link,path={link},server=on,wait=off",
               "-device", "virtserialport,chardev=link,name=tunnel")
    guest = stack.enter_context(docker_guest(plane.folder, files_of_node(plane.folder), devices, megabytes=4096))
    tunnel = stack.enter_context(subprocess.Popen(
        [sys.executable, ROOT / "scripts/machine/tunnel.py", link, str(kubelet_port), str(plane.port)]))
    stack.callback(tunnel.kill)
    as_root(guest, f"scripts/platforms/node.sh {plane.port} {kubelet_port}\n"
                   f"mkdir -p /srv/work/node/volumes/{{1..{VOLUMES}}}")
    return guest


@pytest.fixture(scope="module")
def plane(shared_folder):
    if not COREDNS.exists():
        lacks_tool('CoreDNS is missing; install micromamba, and run "scripts/setup.sh --node"')
    copy_chart(shared_folder / "chart")
    with contextlib.ExitStack() as stack:
        yield ControlPlane(shared_folder, stack, expects_node=True)


@pytest.fixture(scope="module")
def node(plane):
    with contextlib.ExitStack() as stack:
        guest = start_node(plane, stack)
        add_volumes(plane)
        yield guest


@pytest.fixture(scope="module")
def fleet(plane, node):
    """Two instances, after a ceremony at the first."""
    fleet = Release(plane, "vault")
    fleet.install(replicas=len(PODS))
    fleet.wait("all instances run", lambda: all(map(fleet.information, PODS)))
    assert not fleet.ready_pods()
    fleet.as_members(CEREMONY.format(level="--trial"))
    fleet.wait_until_ready()
    fleet.as_members(RULES)
    return fleet


def test_a_server_unlocks_itself_in_a_new_pod_and_remembers_its_budget(plane, node):
    server = Release(plane, "server")
    server.install(mode="server", replicas=1, server={"autoUnlock": True, "insecureTest": True},
                   tls={"allowPlaintext": True})
    server.wait("the server runs", lambda: server.information(PODS[0]))
    server.kubectl("exec renclave-0 -c enclave -- cat /var/lib/renclave-enclave/machine/certificate >first.machine")
    server.as_members(CEREMONY.format(level="--machine first.machine") + RULES)
    server.wait("the server is ready", server.ready_pods)
    assert "Signed" in server.pay(6)
    old = server.ready_pods()
    server.kubectl("delete pod renclave-0 --wait=false")
    server.wait("a new pod is ready", lambda: server.ready_pods() not in ({}, old))
    assert "but this request needs 5" in server.pay(5)
    assert "Signed" in server.pay(3)
    server.remove()


def test_the_containers_have_their_limits_a_system_call_filter_and_no_privileges(fleet):
    for container, user, megabytes in ("enclave", 10001, 384), ("gateway", 10002, 256):
        shown = fleet.kubectl(f"exec renclave-0 -c {container} -- cat /proc/1/status /sys/fs/cgroup/memory.max")
        assert {f"Uid:{4 * (chr(9) + str(user))}", f"CapBnd:\t{16 * '0'}", "NoNewPrivs:\t1", "Seccomp:\t2",
                str(megabytes << 20)} <= set(shown.splitlines())


def test_an_upgrade_replaces_all_pods_and_keeps_the_key_and_the_audit_log(fleet):
    def audit_log():
        return fleet.kubectl("exec renclave-0 -c gateway -- cat /var/lib/renclave/audit.jsonl")

    known, old, entries = fleet.information(PODS[0]), set(fleet.ready_pods().values()), audit_log()
    fleet.deploy(expectedQuorumKey=known["quorum_key_fingerprint"])
    fleet.wait("all pods are new and ready", lambda: len(set(fleet.ready_pods().values()) - old) == len(PODS))
    assert {fleet.information(pod)["key_check"] for pod in PODS} == {known["key_check"]}
    assert entries and audit_log().startswith(entries)


def test_a_peer_keeps_a_copy_of_the_audit_log(fleet):
    entry = fleet.kubectl("exec renclave-0 -- tail -n 1 /var/lib/renclave/audit.jsonl")
    assert entry
    fleet.wait("the copy has the last entry", lambda: entry in fleet.kubectl(
        "exec renclave-1 -- grep -rh ^ /var/lib/renclave/audit.jsonl.copies", check=False))


def test_a_pod_rotates_its_audit_log_and_keeps_its_enclave(fleet):
    enclave = fleet.information(PODS[0])["enclave_id"]
    fleet.kubectl("exec renclave-0 -- touch /var/lib/renclave/rotate-now")
    fleet.wait("a new file has begun", lambda: re.search(
        r"^audit\.jsonl$.*^audit\.jsonl\.2\w+Z$", fleet.kubectl("exec renclave-0 -- ls /var/lib/renclave", check=False),
        re.MULTILINE | re.DOTALL))
    fleet.wait("the gateway is back", lambda: fleet.information(PODS[0]).get("enclave_id") == enclave)
    fleet.wait_until_ready()
    fleet.kubectl("cp renclave-0:/var/lib/renclave logs")
    fleet.as_members("renclave audit verify logs/audit.jsonl.2*Z logs/audit.jsonl")
