# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The pods of the Helm chart get a key and keep it. This does not test seccomp, limits or images."""

import contextlib
import signal
import subprocess
import sys

import pytest
from instances import ENVIRONMENT, Quorum, find_executables, wait_until
from needs import needs_root
from pods import Cluster, Pod, address, end

pytestmark = needs_root("only root can run the pods")
VALUES = {"replicas": 3, "drainSeconds": 1}
OWNED = 'test "$(stat -c "%u %a" /run/renclave /run/renclave/enclave.sock | xargs)" = "10001 750 10001 660"'
# Prints the headers of each request to the node's address.
RECEIVER = """
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        print(self.path, self.headers, flush=True)
http.server.socketserver.TCPServer(("10.244.0.254", 80), Handler).serve_forever()
"""


def until(what, condition):
    wait_until(what, condition, 0.1)


def start_pods(cluster):
    pods = [Pod(cluster, VALUES, ordinal) for ordinal in range(3)]
    for pod in pods:
        until("an instance is alive", lambda pod=pod: pod.passes("startupProbe") and pod.passes("livenessProbe"))
        until("its gateway finds the enclave", pod.information)
    return pods


def wait_until_ready(pods):
    until("all instances are ready", lambda: all(pod.passes("readinessProbe") for pod in pods))


def key_checks(pods):
    return {pod.information()["key_check"] for pod in pods}


@pytest.fixture
def cluster(folder, stack):
    return Cluster.if_possible(folder, stack)


@pytest.fixture(scope="module")
def keyless(shared_folder):
    """Three pods without a key."""
    with contextlib.ExitStack() as stack:
        yield start_pods(Cluster.if_possible(shared_folder, stack))


@pytest.fixture
def pods(cluster, monkeypatch):
    """Three pods after the genesis on the first one."""
    return with_key(start_pods(cluster), cluster, monkeypatch)


def with_key(pods, cluster, monkeypatch):
    quorum = Quorum("chart", cluster.folder, find_executables())
    quorum.launcher = cluster.node.launcher
    with monkeypatch.context() as patch:
        patch.setitem(ENVIRONMENT, "RENCLAVE_TOKEN", cluster.tokens["operator"])
        quorum.create_key(f"http://{address(0)}:3000")
    wait_until_ready(pods)
    return pods


def test_without_a_key_no_instance_is_ready(keyless):
    assert not any(pod.passes("readinessProbe") for pod in keyless)


def test_a_call_needs_a_token(keyless):
    assert not keyless[0].ask("/enclave/info")


@pytest.mark.parametrize(("command", "works"), [
    pytest.param(OWNED, True, id="owner"), ("touch /run/renclave/file", False),
    ("rm /run/renclave/enclave.sock", False), ("cat /run/renclave/enclave.sock.lock", False)])
def test_the_gateway_cannot_replace_the_socket(keyless, command, works):
    pod = keyless[0]
    assert (pod.launch(pod.release.gateway, ["sh", "-c", command]).wait() == 0) == works


def test_the_others_get_the_key_by_themselves_and_keep_it_when_a_setting_replaces_the_pods(cluster, pods):
    known, old = pods[0].information(), pods[0].release.set["spec"]["template"]
    assert key_checks(pods) == {known["key_check"]}
    for ordinal in 2, 1, 0:
        assert pods[ordinal].stop() == [0, 0]
        pods[ordinal] = Pod(cluster, VALUES | {"expectedQuorumKey": known["quorum_key_fingerprint"]}, ordinal)
        wait_until_ready(pods)
    assert pods[0].release.set["spec"]["template"] != old
    assert key_checks(pods) == {known["key_check"]}
    assert pods[0].stop() == [0, 0]


def test_a_pod_without_its_enclave_is_alive_but_not_ready_and_gets_the_key_back(pods):
    before, pod = key_checks(pods), pods[1]
    end(pod.enclave, signal.SIGKILL)
    until("it is not ready", lambda: not pod.passes("readinessProbe"))
    assert pod.passes("livenessProbe")
    pod.launch(pod.release.enclave)
    wait_until_ready(pods)
    assert key_checks(pods) == before


def test_an_enclave_uses_a_private_root_from_a_secret_which_its_gateway_cannot_see(cluster, keyless):
    """The enclave requires a file that no other user can read, which a mounted secret is not."""
    subprocess.run([find_executables() / "renclave-enclave-dev", "--attestation-root"], check=True,
                   capture_output=True, env={"DEV_ATTESTATION_ROOT_FILE": f"{cluster.folder}/root.pem"})
    pod = Pod(cluster, {"replicas": 1, "audit": {"enabled": True}, "developmentRoot": {"existingSecret": "trial"}}, 0)
    until("the gateway finds the enclave", pod.information)
    assert pod.information()["attestation_root"] not in ("", keyless[0].information()["attestation_root"])
    assert pod.launch(pod.release.gateway, ["ls", "/run/renclave-root"]).wait() != 0


def test_a_pod_sends_signed_events_and_its_audit_log_outlives_it(cluster, stack, monkeypatch):
    values = {"replicas": 1, "drainSeconds": 0, "audit": {"enabled": True},
              "webhook": {"existingSecret": "chat", "signed": True}}
    (cluster.folder / "url").write_text("http://10.244.0.254/events")
    (cluster.folder / "secret").write_text("whsec_" + "A" * 32)
    events = cluster.folder / "events"
    receiver = stack.enter_context(subprocess.Popen([*cluster.node.launcher, sys.executable, "-c", RECEIVER],
                                                    stdout=stack.enter_context(events.open("w"))))
    stack.callback(receiver.kill)

    def logs(pod):
        return pod.launch(pod.release.gateway, ["sh", "-c", 'grep -q ApplicationReady "$AUDIT_FILE"']).wait() == 0

    pod = Pod(cluster, values, 0)
    until("the gateway finds the enclave", pod.information)
    with_key([pod], cluster, monkeypatch)
    until("the ceremony is in the audit log", lambda: logs(pod))
    pod.stop()
    assert logs(Pod(cluster, values, 0))
    until("a signed event tells of the lost key", lambda: "webhook-signature: v1," in events.read_text())


def test_a_pod_rotates_its_audit_log_and_keeps_its_key(cluster, monkeypatch):
    pod = Pod(cluster, {"replicas": 1, "drainSeconds": 0, "audit": {"enabled": True}}, 0)
    until("the gateway finds the enclave", pod.information)
    before, log = key_checks(with_key([pod], cluster, monkeypatch)), pod.folder / "audit/audit.jsonl"
    until("the ceremony is in the audit log", log.read_text)
    assert pod.launch(pod.release.gateway, ["touch", "/var/lib/renclave/rotate-now"]).wait() == 0
    until("a new file has begun", lambda: any(log.parent.glob("audit.jsonl.2*Z")) and log.exists())
    wait_until_ready([pod])
    assert key_checks([pod]) == before and pod.stop() == [0, 0]


def test_the_gateway_also_starts_in_an_image_without_the_script_that_rotates(cluster):
    pod = Pod(cluster, {"replicas": 1, "drainSeconds": 0, "audit": {"enabled": True}}, 0)
    end(pod.gateway, signal.SIGKILL)
    pod.launch(pod.release.gateway, [word.replace("rotate-log", "missing") for word in pod.release.gateway["command"]])
    until("the gateway finds the enclave", pod.information)
