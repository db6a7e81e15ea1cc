# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Three instances behind HAProxy, with packaging/haproxy/haproxy.cfg, survive crashes and a new release."""

import hashlib
import json
import shutil
import socket

import pytest
from fleet import Fleet, load, phrase
from instances import PATIENCE, Instance, Quorum, another_build, ask, find_executables, wait_until

# Through HAProxy: method, path, body, and the status and the reason in the answer.
ANSWERS = (
    ("POST", "/generate-seed", None, 200, None),
    ("POST", "/validate-seed", '{"seed_phrase":"abandon"}', 200, None),
    # Larger than HAProxy's buffer for repeating a request.
    ("POST", "/validate-seed", json.dumps({"seed_phrase": "abandon " * 10000}), 200, None),
    ("POST", "/enclave/generate-attestation", "{}", 200, None),
    ("GET", "/enclave/info", None, 200, None),
    ("HEAD", "/readyz", None, 200, None),
    ("GET", "/generate-seed", None, 405, "method_not_allowed"),
    ("POST", "/generate-seed", '{"strenght":128}', 400, "unknown_field"),
    ("POST", "/sign", "{}", 400, "missing_field"),
    ("POST", "/sign/batch", "{}", 400, "missing_field"),
    ("GET", "/metrics", None, 403, "not_balanced"),
    ("POST", "/enclave/genesis-boot", "{}", 403, "not_balanced"),
    ("POST", "/enclave/boot-standard", "{}", 403, "not_balanced"),
    ("POST", "/enclave/inject-shares", "{}", 403, "not_balanced"),
    ("POST", "/enclave/share-manifest", "{}", 403, "not_balanced"),
    ("POST", "/enclave/export-challenge", None, 403, "not_balanced"),
    ("POST", "/enclave/export-key", "{}", 403, "not_balanced"),
    ("POST", "/enclave/inject-key", "{}", 403, "not_balanced"),
    ("POST", "//enclave/inject-key", "{}", 403, "not_balanced"),
    ("POST", "/enclave/inject%2Dkey", "{}", 403, "not_balanced"),
    ("PUT", "/generate-seed", "{}", 403, "not_balanced"),
)


def create_key(folder):
    with Instance("genesis", folder, find_executables()).running() as instance:
        Quorum("fleet", folder, find_executables()).create_key(instance.url)


def running_fleet(once, folder):
    shutil.copytree(once("fleet", create_key), folder, dirs_exist_ok=True)
    return Fleet(folder, find_executables()).running()


@pytest.fixture
def fleet(once, folder):
    with running_fleet(once, folder) as fleet:
        yield fleet


@pytest.fixture(scope="module")
def shared(once, shared_folder):
    with running_fleet(once, shared_folder) as fleet:
        yield fleet


def phrases(fleet):
    return {phrase(instance) for instance in fleet.instances}


def outages(fleet):
    """How often HAProxy had no instance to use."""
    return fleet.balancer.statistics()["chkdown"]


def expect_answer(balancer, method, path, body, status, reason):
    got, headers, text = ask(balancer.port, method, path, body, {"X-Request-Id": "own.id"})
    assert (got, headers.get("X-Request-Id"), headers.get("Cache-Control")) == (status, "own.id", "no-store"), text
    if reason:
        error = json.loads(text)
        assert error["error"] and (error["code"], error["reason"], error["request_id"]) == (status, reason, "own.id")


def send(balancer, request):
    with socket.create_connection(("127.0.0.1", balancer.port), timeout=PATIENCE) as connection:
        connection.sendall(request)
        return connection.recv(65536)


def test_all_instances_derive_the_same_phrase(shared):
    assert phrases(shared) == {phrase(shared.balancer)}


@pytest.mark.parametrize("row", ANSWERS, ids=lambda row: f"{row[0]} {row[1]} {row[3]}")
def test_the_balancer_passes_what_is_safe_to_repeat_and_no_ceremony(shared, row):
    expect_answer(shared.balancer, *row)


def test_an_invalid_request_id_is_replaced(shared):
    _, headers, _ = ask(shared.balancer.port, "GET", "/livez", headers={"X-Request-Id": "not an id"})
    assert len(headers["X-Request-Id"]) == 36


def test_a_repeated_request_id_is_replaced_also_for_the_instance(shared):
    request = b"GET /livez HTTP/1.1\r\nHost: localhost\r\nX-Request-Id: one\r\nX-Request-Id: two\r\n\r\n"
    answer = send(shared.balancer, request).lower()
    assert b"\r\nx-request-id: " in answer and b": one\r\n" not in answer and b": two\r\n" not in answer


def test_invalid_http_is_answered_with_400(shared):
    assert send(shared.balancer, b"no HTTP\r\n\r\n").startswith(b"HTTP/1.1 400 ")


def wait_for_peers(instance):
    """Wait until the instance has found no peer that gives it the key."""
    def is_waiting():
        body = ask(instance.port, "GET", "/readyz?verbose")[2]
        return body and json.loads(body)["join"]["state"] == "waiting"

    wait_until(f"{instance.name} looks for a peer", is_waiting)


def test_after_all_end_members_restore_the_key_on_one_instance_and_the_others_get_it(fleet):
    expected = phrase(fleet.balancer)
    for instance in fleet.instances:
        instance.kill("enclave", "gateway")
    for instance in fleet.instances:
        instance.start()
    for instance in fleet.instances:
        wait_for_peers(instance)
    wait_until("HAProxy has no instance", lambda: fleet.balancer.statistics()["status"] == "DOWN")
    expect_answer(fleet.balancer, "POST", "/generate-seed", None, 503, "enclave_unavailable")
    assert "renclave unlock" in json.loads(ask(fleet.balancer.port, "POST", "/sign")[2])["hint"]
    fleet.quorum.restore_key(fleet.instances[1].url)
    for instance in fleet.instances:
        fleet.wait_for(instance)
    assert phrases(fleet) == {expected}


def wait_for_load(fleet, instance):
    """Wait until the instance is ready, and has answered some requests."""
    def answered():
        return int(fleet.balancer.statistics(instance.name)["hrsp_2xx"])

    fleet.wait_for(instance)
    before = answered()
    wait_until(f"{instance.name} takes load", lambda: answered() >= before + 20)


@pytest.mark.parametrize(("place", "names"), [(1, ["enclave"]), (2, ["gateway"]), (0, ["enclave", "gateway"])],
                         ids=["enclave", "gateway", "both"])
def test_no_request_fails_if_a_process_is_killed_and_restarted(fleet, place, names):
    balancer, instance, before = fleet.balancer, fleet.instances[place], outages(fleet)
    with load(balancer) as results:
        wait_until(f"{instance.name} has an open request", lambda: balancer.statistics(instance.name)["scur"] != "0")
        instance.kill(*names)
        wait_until(f"HAProxy takes {instance.name} out", lambda: not balancer.uses(instance))
        instance.start(*names)
        wait_for_load(fleet, instance)
    assert not [*filter(None, results)]
    assert outages(fleet) == before


def update(fleet, enclave):
    """Install another build of the enclave on one instance after the other, as in docs/operating/upgrade.md. Return the
    exit codes of the old processes."""
    manifest, codes = approved_manifest(fleet.quorum, enclave), []
    first, second, _ = fleet.instances
    for instance in fleet.instances:
        codes += instance.stop()
        instance.commands["enclave"] = [enclave]
        instance.start()
        if instance is first:
            wait_for_peers(first)
            fleet.quorum.run("renclave", "forward", "--from", second.url, "--to", first.url, "--manifest", manifest,
                             "--expect-key", fleet.fingerprint)
        wait_for_load(fleet, instance)
    return codes


def approved_manifest(quorum, enclave):
    """Create a manifest for this build, with a higher nonce and the approvals of two members. Return its file."""
    measurements, application = quorum.run(enclave, "--measurements"), hashlib.sha256(enclave.read_bytes()).hexdigest()
    pcrs, draft, approved = (quorum.folder / name for name in ("release.pcrs", "draft.json", "approved.json"))
    pcrs.write_text(f"{measurements}\n", encoding="ascii")
    envelope = json.loads((quorum.ceremony / "genesis.json").read_text(encoding="utf-8"))["manifest_envelope"]
    manifest = envelope["manifest"]
    manifest["namespace"]["nonce"] = str(int(manifest["namespace"]["nonce"]) + 1)
    manifest["pivot"]["hash"] = application
    manifest["enclave"] |= {name.lower(): value for value, name in map(str.split, measurements.splitlines())}
    draft.write_text(json.dumps(envelope), encoding="utf-8")
    approvals = [quorum.folder / f"{member}.approval" for member in ("member1", "member3")]
    for approval in approvals:
        quorum.run("renclave", "manifest", "approve", draft, "--key", quorum.keys / f"{approval.stem}.secret",
                   "--alias", approval.stem, "--manifest-hash", quorum.run("renclave", "manifest", "hash", draft),
                   "--pcrs", pcrs, "--pivot-hash", application, "--yes", "--output", approval)
    quorum.run("renclave", "manifest", "join", draft, "--approval", *approvals, "--output", approved)
    return approved


def test_no_request_fails_while_one_instance_after_the_other_gets_a_new_release(folder, fleet):
    expected, before = phrase(fleet.balancer), outages(fleet)
    with load(fleet.balancer) as results:
        codes = update(fleet, another_build(folder))
    assert not [*filter(None, results)]
    assert phrases(fleet) == {expected}
    assert outages(fleet) == before
    assert not any(codes), "every enclave and every gateway stops with exit code 0"
