# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Servers that a signer calls: py-evm behind JSON-RPC, and a gateway whose answers can be changed."""

import collections.abc
import json
import threading

from http_double import Hangup, JSONServer
from instances import ask
from web3 import EthereumTesterProvider, Web3


def on_the_wire(value):
    if isinstance(value, collections.abc.Mapping):
        return {name: on_the_wire(each) for name, each in value.items()}
    if isinstance(value, list | tuple):
        return [*map(on_the_wire, value)]
    if isinstance(value, bytes):
        return "0x" + bytes(value).hex()
    return hex(value) if type(value) is int else None if value == "" else value  # "" is the receiver of a deployment


class EthereumNode(JSONServer):
    """It mines each transaction at once. faults[method](parameters) answers in place of the chain."""

    def __init__(self):
        super().__init__()
        self.web3, self.lock, self.faults, self.calls = Web3(EthereumTesterProvider()), threading.Lock(), {}, []
        self.eth = self.web3.eth
        self.id = self.eth.chain_id

    def fund(self, address):
        self.eth.send_transaction({"from": self.eth.accounts[0], "to": address, "value": 100 * 10**18})

    def honest(self, method, parameters):
        with self.lock:
            return on_the_wire(self.web3.manager.request_blocking(method, parameters))

    def count(self, method):
        return sum(name == method for name, _ in self.calls)

    def answer(self, _method, _path, _headers, body):
        call = json.loads(body)
        method, parameters = call["method"], call.get("params", [])
        self.calls.append((method, parameters))
        try:
            outcome = {"result": self.faults[method](parameters) if method in self.faults
                       else self.honest(method, parameters)}
        except Hangup:
            raise
        except Exception as error:  # py-evm has no common base for its refusals
            outcome = {"error": {"code": -32000, "message": str(error)}}
        return 200, json.dumps({"jsonrpc": "2.0", "id": call["id"]} | outcome).encode()


class HostileGateway(JSONServer):
    """Passes calls on to an instance. changes[path](answer) replaces an answer, and refusals[path] the call."""

    HEADERS = ("Authorization", "Renclave-Position", "Renclave-Token-Proof")
    TIMED = ("/reports", "/enclave/info", "/rules", "/budgets", "/audit/", "/uploads")
    hides_log = False

    def __init__(self, instance):
        super().__init__()
        self.instance, self.changes, self.refusals, self.bodies = instance, {}, {}, []

    def untimed(self):
        """`bodies` without the paths that a signer with a node also calls on timers."""
        return [(path, body) for path, body in self.bodies if not path.startswith(self.TIMED)]

    def forward(self, method, path, body, headers):
        status, _, answer = ask(self.instance.port, method, path, body or None, headers)
        return status, answer

    def answer(self, method, path, headers, body):
        self.bodies.append((path, body))
        if refusal := (403, "wrong_role") if self.hides_log and path.startswith("/audit/") else self.refusals.get(path):
            status, reason = refusal
            return status, json.dumps({"error": "It is refused.", "code": status, "reason": reason}).encode()
        passed = {name: headers[name] for name in self.HEADERS if name in headers}
        status, answer = self.forward(method, path, body, passed)
        return status, json.dumps(self.changes[path](json.loads(answer))).encode() if path in self.changes else answer
