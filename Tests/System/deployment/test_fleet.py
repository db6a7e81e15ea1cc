#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Test three instances behind HAProxy with packaging/haproxy/haproxy.cfg.

All of them end at once, and members restore the key. Then, under load, an enclave, a gateway and a whole instance are
killed, and a new release is installed on one instance after the other: no request may fail. Prints one line per check
and a summary. The exit code is 0 if all passed.

Uses the executables in RENCLAVE_BIN_DIR, otherwise the release build, otherwise the debug build.
"""

import hashlib
import json
import pathlib
import signal
import socket
import sys
import tempfile

sys.dont_write_bytecode = True  # the imports below must leave nothing in the source folder
from fleet import Fleet, load, phrase
from instances import Failure, ask, find_executables, wait_until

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
results = []


def check(name, holds, got=""):
    results.append(bool(holds))
    print(f"ok   {name}" if holds else f"FAIL {name}\n     got:      {got}", flush=True)


def check_answer(balancer, method, path, body, status, reason):
    got, headers, text = ask(balancer.port, method, path, body, {"X-Request-Id": "own.id"})
    holds = (got, headers.get("X-Request-Id"), headers.get("Cache-Control")) == (status, "own.id", "no-store")
    if holds and reason:
        error = json.loads(text)
        holds = error["error"] and (error["code"], error["reason"], error["request_id"]) == (status, reason, "own.id")
    name = (method, path, body and body[:30], "is answered with", str(status), reason)
    check(" ".join(filter(None, name)), holds, f"{got} {text[:200]}")


def test_request_ids(balancer):
    def send(request):
        with socket.create_connection(("127.0.0.1", balancer.port), timeout=10) as connection:
            connection.sendall(request)
            return connection.recv(65536)

    invalid = ask(balancer.port, "GET", "/livez", headers={"X-Request-Id": "not an id"})[1]["X-Request-Id"]
    check("an invalid request id is replaced", len(invalid) == 36, invalid)
    twice = send(b"GET /livez HTTP/1.1\r\nHost: localhost\r\nX-Request-Id: one\r\nX-Request-Id: two\r\n\r\n").lower()
    check("a repeated request id is replaced, also for the instance",
          b"\r\nx-request-id: " in twice and b": one\r\n" not in twice and b": two\r\n" not in twice, twice)
    check("invalid HTTP is answered with 400", send(b"no HTTP\r\n\r\n").startswith(b"HTTP/1.1 400 "))


def check_load(name, answers):
    """Check that no request of the load has failed since the last check."""
    new = answers[:]
    del answers[:len(new)]
    failures = list(filter(None, new))
    check(f"{name}: none of {len(new)} requests fails", not failures, failures[:5])


def wait_for_peers(instance):
    """Wait until the instance has found no peer that gives it the key."""
    def is_waiting():
        body = ask(instance.port, "GET", "/readyz?verbose")[2]
        return body and json.loads(body)["join"]["state"] == "waiting"

    wait_until(f"{instance.name} looks for a peer", is_waiting)


def test_end_of_all(fleet, expected):
    for instance in fleet.instances:
        instance.kill("enclave", "gateway")
    for instance in fleet.instances:
        instance.start()
    for instance in fleet.instances:
        wait_for_peers(instance)
    wait_until("HAProxy has no instance", lambda: fleet.balancer.statistics()["status"] == "DOWN")
    check_answer(fleet.balancer, "POST", "/generate-seed", None, 503, "enclave_unavailable")
    fleet.quorum.restore_key(fleet.instances[1].url)
    for instance in fleet.instances:
        fleet.wait_for(instance)
    check("after all end at once, members restore the key on one instance, and the others get it by themselves",
          {phrase(instance) for instance in fleet.instances} == {expected})


def test_crash(fleet, instance, *names):
    """Kill these processes during a request, and restart them as a supervisor would."""
    balancer = fleet.balancer
    wait_until(f"{instance.name} has an open request", lambda: balancer.statistics(instance.name)["scur"] != "0")
    instance.kill(*names)
    wait_until(f"HAProxy takes {instance.name} out", lambda: not balancer.uses(instance))
    instance.start(*names)
    wait_for_load(fleet, instance)


def wait_for_load(fleet, instance):
    """Wait until the instance is ready, and has answered some requests."""
    def answered():
        return int(fleet.balancer.statistics(instance.name)["hrsp_2xx"])

    fleet.wait_for(instance)
    before = answered()
    wait_until(f"{instance.name} takes load", lambda: answered() >= before + 20)


def update(fleet, enclave):
    """Install another build of the enclave on one instance after the other, as docs/fleet.md describes it. Return the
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


def test(folder, bin_dir):
    new = folder / "renclave-enclave-next"  # extra bytes change only its measurements
    new.write_bytes((bin_dir / "renclave-enclave-dev").read_bytes() + b"\0the next release")
    new.chmod(0o755)
    with Fleet(folder, bin_dir).running() as fleet:
        expected = phrase(fleet.balancer)
        check("all instances derive the same phrase", {phrase(each) for each in fleet.instances} == {expected})
        for answer in ANSWERS:
            check_answer(fleet.balancer, *answer)
        test_request_ids(fleet.balancer)
        test_end_of_all(fleet, expected)

        first, second, third = fleet.instances
        outages = fleet.balancer.statistics()["chkdown"]
        with load(fleet.balancer) as answers:
            for instance, *names in (second, "enclave"), (third, "gateway"), (first, "enclave", "gateway"):
                test_crash(fleet, instance, *names)
                check_load(f"kill -9 of the {' and the '.join(names)} of {instance.name}", answers)
            codes = update(fleet, new)
        check_load("a new release on one instance after the other", answers)
        check("… and all have the same key", {phrase(instance) for instance in fleet.instances} == {expected})
        check("HAProxy always had an instance to use", fleet.balancer.statistics()["chkdown"] == outages)
        check("every enclave and every gateway stops with exit code 0", not any(codes), codes)


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="renclave-fleet-") as name:
        folder = pathlib.Path(name)
        try:
            test(folder, find_executables())
        except (Failure, FileNotFoundError) as failure:
            check("the fleet test completes", False, failure)
        if not all(results):
            print("\nThe last lines of every log:")
            for log in sorted(folder.glob("*.log")):
                print(f"{log.name}:", *log.read_text(errors="replace").splitlines()[-20:], sep="\n")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
