# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Each test has its own instance with a budget, and its own signer, journal, wallet and chain."""

import json

import pytest
from client_trial import Front, ThriftyOffice
from http_double import JSONServer
from node_project import installed_client
from payer import Payer


class Scripted(JSONServer):
    """Gives the responses in order, and repeats the last one. Each is a status and a body."""

    def __init__(self, *responses):
        super().__init__()
        self.responses, self.calls, self.headers = [*responses], [], []

    def answer(self, method, path, headers, body):
        self.calls.append((method, path, json.loads(body or "null")))
        self.headers.append(headers)
        status, response = self.responses[min(len(self.calls), len(self.responses)) - 1]
        return status, json.dumps(response).encode()


@pytest.fixture(scope="module")
def typescript(once):
    return installed_client(once)


@pytest.fixture
def scripted(stack):
    return lambda *responses: stack.enter_context(Scripted(*responses).running())


@pytest.fixture
def front(payer, stack):
    return stack.enter_context(Front(payer).running())


@pytest.fixture
def office(ceremony, folder, stack):
    """An audit log ties each ID of a caller to one address, so tests can't share one."""
    company = ceremony.copy(folder / "o", LOG_LEVEL="info").open(stack)
    return ThriftyOffice(company.members, company.instance)


@pytest.fixture
def payer(office, folder, stack):
    """Its signer runs, and its wallet has ether and dollars. Time passes, because the clients wait by themselves."""
    payer = Payer(office, folder, stack).start()
    stack.enter_context(payer.time.passing())
    payer.mint()
    return payer
