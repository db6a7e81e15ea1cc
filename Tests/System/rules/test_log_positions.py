# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The gateway admits one request for an address at a time, and refuses the others before the enclave signs."""

import concurrent.futures
import contextlib
import http.client
import json
import socket
import struct

import pytest
from calls import SMALL, entries, payment
from fleet_faults import paused
from instances import ask


class Journal:
    """Requests signatures with a position, as a signer does."""

    def __init__(self, instance, caller):
        self.instance, self.caller, self.position = instance, caller, ""
        self.address = caller.call("/derive-address", chain="ethereum")["address"]
        self.position = self.sign("first")["position"]

    def request(self, name):
        body = json.dumps(self.caller.source | payment() | {"payment_id": name})
        return body, self.caller.headers("/sign", body) | {"Renclave-Position": f"1 {self.address} {self.position}"}

    def sign(self, name):
        return json.loads(ask(self.instance.port, "POST", "/sign", *self.request(name))[2])

    def logged(self):
        return [name for each in entries(self.instance) if (name := each.get("payment_id"))]


@pytest.fixture
def journal(instance, members):
    members.load(instance, SMALL)
    return Journal(instance, members.caller(instance))


def test_of_many_requests_with_one_position_only_one_reaches_the_enclave(journal):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        responses = [*pool.map(journal.sign, "abcdefgh")]
    assert sorted(each.get("reason", "signed") for each in responses) == ["log_unread"] * 7 + ["signed"]
    assert len(journal.logged()) == 1 and all("position" in each for each in responses)


def test_a_client_that_leaves_in_its_turn_blocks_no_one(journal, instance):
    with paused(instance.processes["enclave"]):
        for name in "ab":
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", instance.port)) as connection:
                body, headers = journal.request(name)
                connection.request("POST", "/sign", body, headers | {"Content-Type": "application/json"})
                ask(instance.port, "GET", "/no-such-path")  # the gateway has usually read the request by then
                connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    journal.position = journal.sign("c")["position"]
    assert len(journal.logged()) == 1 and "signature" in journal.sign("d")
