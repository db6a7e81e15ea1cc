# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The life of a quorum key, with the expert commands. The scripts `scripts/test_*.sh` each run one of these tests."""

import json
import os
import urllib.request

import pytest
from instances import PATIENCE, Failure, Instance, Quorum, ask, find_executables

SEED = json.dumps({"seed_type": "wallet", "seed_data": "1"})


def call(url, path, body=None):
    request = urllib.request.Request(url + path, body and body.encode(), {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as response:
        assert response.headers["Cache-Control"] == "no-store"
        return json.load(response)


def phrase(url):
    words = call(url, "/generate-seed", SEED)["seed_phrase"]
    assert len(words.split()) == 24
    return words


def replace_enclave(instance):
    assert instance.stop("enclave") == [0]
    instance.start("enclave")
    instance.wait(lambda: b"WaitingForBootInstruction" in ask(instance.port, "GET", "/enclave/info")[2])


def forward(quorum, source, target):
    quorum.run("renclave", "forward", "--from", source.url, "--to", target.url)


@pytest.fixture
def start(folder, stack):
    """start(name) is a running instance. Both its processes must stop with exit code 0."""
    instances = []

    def start(name):
        instances.append(stack.enter_context(Instance(name, folder, find_executables()).running()))
        return instances[-1]

    yield start
    assert all(instance.stop() == [0, 0] for instance in instances)


def test_members_restore_the_key_in_a_new_enclave(start, folder):
    """With BASE_URL, it uses that instance, which must be fresh and can't be restarted."""
    instance = None if os.environ.get("BASE_URL") else start("first")
    url = instance.url if instance else os.environ["BASE_URL"].rstrip("/")
    quorum = Quorum("key", folder, find_executables())
    quorum.create_key(url)
    information, first = call(url, "/enclave/info"), phrase(url)
    assert information["state"] == "ApplicationReady" and len(information["key_check"]) == 16
    assert phrase(url) == first
    if instance:
        replace_enclave(instance)
        status, _, refusal = ask(instance.port, "POST", "/generate-seed", SEED)
        assert (status, json.loads(refusal)["reason"]) == (409, "wrong_state")
        (quorum.keys / "member1.secret").unlink()
        quorum.restore_key(url)
        assert phrase(url) == first


@pytest.mark.parametrize(("threshold", "count"), [(2, 3), (7, 7), (3, 5)])
def test_any_members_who_reach_the_threshold_restore_the_key(start, folder, threshold, count):
    instance, quorum = start("first"), Quorum("key", folder, find_executables(), threshold, count)
    quorum.create_key(instance.url)
    first = phrase(instance.url)
    replace_enclave(instance)
    for member in range(1, count - threshold + 2):
        (quorum.keys / f"member{member}.secret").rename(folder / f"member{member}.secret")
    with pytest.raises(Failure):
        quorum.restore_key(instance.url)
    (folder / "member1.secret").rename(quorum.keys / "member1.secret")
    quorum.restore_key(instance.url)
    assert phrase(instance.url) == first


def test_an_instance_forwards_its_key(start, folder):
    first, second, quorum = start("first"), start("second"), Quorum("key", folder, find_executables())
    quorum.create_key(first.url)
    forward(quorum, first, second)
    assert phrase(second.url) == phrase(first.url)


def test_the_key_outlives_its_enclaves(start, folder):
    first, second, third = map(start, ("first", "second", "third"))
    quorum = Quorum("key", folder, find_executables())
    fingerprint, words = quorum.create_key(first.url), phrase(first.url)
    forward(quorum, first, second)
    replace_enclave(first)
    forward(quorum, second, third)
    first.restart("gateway", PEERS=f"{second.url},{third.url}", EXPECTED_QUORUM_KEY=fingerprint)
    first.wait(lambda: call(first.url, "/enclave/info")["state"] == "ApplicationReady")
    assert phrase(first.url) == words
    quorum.run("renclave", "status", first.url, second.url, third.url)
