# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""One instance under production's rules for each file, and signers beside it."""

import contextlib
import itertools
import json

import pytest
from approvers import Office
from json_servers import EthereumNode, HostileGateway
from signer_process import running_signer
from stepped_time import SteppedTime

HOT = {"callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum"}
LIMITS = {"max_value": str(10**18), "max_fee": str(10**17)}
RULES = [
    {"name": "payments", "also": ["blobs", "authorizations"]} | HOT | LIMITS,
    {"name": "batches", "contract": "0xff00000000000000000000000000000000000042", "method": "*", "also": ["blobs"],
     "max_fee": LIMITS["max_fee"]} | HOT,
    {"name": "deployments", "allows": ["deploy"]} | HOT | LIMITS,
    {"name": "messages", "allows": ["message"]} | HOT,
    {"name": "mail", "allows": ["typed_data"], "primary_type": "Mail", "domain": {"name": "Post"},
     "arguments": {"text": "any"}} | HOT,
]


class Bench(Office):
    """An instance with rules, and what a test starts beside it."""

    def __init__(self, shared):
        super().__init__(shared.members, shared.instance)
        self._wallets = itertools.count()
        self.load()

    def load(self, *more, **names):
        self.members.load(self.instance, *RULES, *more, **names)

    @contextlib.contextmanager
    def signer(self, *arguments, gateway=None, **settings):
        """With a new derived wallet, whose first address is `address`. Its timers run when `time` is stepped."""
        wallet, time = ("--type", "hot", "--data", f"wallet {next(self._wallets)}"), SteppedTime()
        with running_signer(self.trial, gateway or self.instance.url, "--caller", "payouts.pem", *arguments, *wallet,
                            "--allow-equal-transfers", time=time, **settings) as signer:
            signer.time = time
            signer.source = {"seed_type": "hot", "seed_data": wallet[-1]}
            signer.address = signer.result("eth_accounts")[0]
            yield signer

    def sealed(self, name):
        self.trial.run(self.instance.url, f"renclave wallet new {name} --caller payouts.pem")
        return json.loads((self.trial.folder / name).read_text())


@pytest.fixture(scope="module")
def bench(share, ceremony):
    return Bench(share(ceremony))


@pytest.fixture(scope="module")
def hostile(bench):
    with HostileGateway(bench.instance).running() as gateway:
        yield gateway


@pytest.fixture
def gateway(hostile):
    """What `signer` calls. It is honest again after the test."""
    hostile.bodies.clear()
    yield hostile
    hostile.changes.clear()
    hostile.refusals.clear()


@pytest.fixture(scope="module")
def signer(bench, hostile):
    """Without a node."""
    with bench.signer("--count", "2", gateway=hostile.url) as signer:
        yield signer


@pytest.fixture(scope="module")
def chain():
    with EthereumNode().running() as node:
        yield node


@pytest.fixture
def node(chain):
    chain.calls.clear()
    yield chain
    chain.faults.clear()


@pytest.fixture
def sender(bench, hostile, chain):
    """With a node and ether. A shared one would take consecutive tests for a burst, and skip reading the node."""
    with bench.signer("--node", f"{chain.url}/v3/secret?key=secret", "--result", "object",
                      gateway=hostile.url) as signer:
        chain.fund(signer.address)
        yield signer
