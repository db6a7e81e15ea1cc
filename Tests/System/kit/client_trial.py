# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the tests of clients/python share: rules with a budget, a connection that fails, and the code of the pages."""

import json
import re

from evm_chain import CHAIN_ID
from http_double import Hangup, JSONServer
from instances import ROOT, ask
from payer import ANN, APPROVED, BEN, DOLLARS, SUBJECTS, TOKEN, PayoutOffice

PACKAGE = ROOT / "clients/python"
PLACE = {"chain": "ethereum", "chain_id": CHAIN_ID}
DEPOSIT = {"id": "dep_1", "state": "received", "number": 42, "data": "42", "chain": "base", "chain_id": "8453",
           "address": BEN, "amount": "9007199254.740993 USDC", "quantity": "9007199254.740993", "symbol": "USDC",
           "token": TOKEN, "from": [ANN], "transaction_id": "0x1", "block": 9, "block_time": "2026-01-01T00:00:00Z"}


def marked_code(page):
    """The blocks of Python in a page that tests run."""
    return "".join(re.findall(r"<!-- run -->\n```python\n(.*?)```", (ROOT / page).read_text(), re.DOTALL))


class ThriftyOffice(PayoutOffice):
    """Northwind, which is Ann, gets 1000 USDC at once, and more if Dora approves. Ben gets 50 USDC a day.

    The budget is shared, so only one test of a file pays Ben.
    """

    def load(self, *more, northwind="Northwind", **names):
        dollars, ann = SUBJECTS | DOLLARS | {"contract": "USDC"}, {"to": [northwind]}
        self.members.load_with_grant(
            self.instance, dollars | ann | {"name": "dollars", "max_amount": "1000 USDC"},
            dollars | ann | APPROVED | {"name": "many dollars"},
            dollars | {"name": "pocket money", "to": ["Ben"], "budgets": ["daily"]},
            SUBJECTS | ann | {"name": "ether", "max_value": "1 ETH"},
            SUBJECTS | APPROVED | {"name": "much ether", "to": ["Ben"]}, *more,
            approvers=[self.dora.entry], budgets=[{"name": "daily", "limit": "50 USDC", "window": "24h"}],
            assets=[PLACE | {"symbol": "ETH"}, PLACE | {"symbol": "USDC", "contract": TOKEN, "decimals": 6}],
            addresses=[{"name": name, "chain": "ethereum", "address": address}
                       for name, address in ((northwind, ANN), ("Ben", BEN))], **names)


class Relay(JSONServer):
    """Passes calls on to a signer. Once, `fault()` answers in place of the signer, which has made the call."""

    def __init__(self, signer):
        super().__init__()
        self.signer, self.fault = signer, None
        self.url += signer.path

    def answer(self, method, path, _headers, body):
        status, _, answer = ask(self.signer.port, method, path, body or None)
        fault, self.fault = self.fault, None
        return fault() if fault else (status, answer)


class Front(JSONServer):
    """Keeps one URL for a payer's signer across restarts. It loses the next `losses` responses to a POST or a poll."""

    def __init__(self, payer):
        super().__init__()
        self.payer, self.calls, self.losses = payer, [], 0

    def answer(self, method, path, _headers, body):
        signer = self.payer.signer
        self.calls.append((method, path, json.loads(body or "null")))
        status, _, answer = ask(signer.port, method, signer.path + path[1:], body or None)
        if self.losses and (method == "POST" or path.startswith("/events")):
            self.losses -= 1
            raise Hangup
        if not status:
            raise Hangup
        return status, answer


def hang_up():
    raise Hangup


class Canned(JSONServer):
    """Gives one response to every call, and notes their bodies."""

    def __init__(self, status, body):
        super().__init__()
        self.response, self.bodies = (status, json.dumps(body).encode()), []

    def answer(self, _method, _path, _headers, body):
        self.bodies.append(json.loads(body or "null"))
        return self.response
