# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Members who change their rules through the inbox, and hand no file on."""

import json
import re

from calls import information, payment
from http_double import JSONServer
from instances import MEMBER_ENVIRONMENT, ask, find_executables, wait_until
from people import FILE
from terminal import run_at_terminal

FIRST, NORTHWIND, SOUTH = "0x" + "11" * 20, "0x52908400098527886E0F7030069857D2E4169EE7", "0x" + "33" * 20
USDC = "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"


class Chat(JSONServer):
    def __init__(self):
        super().__init__()
        self.messages = []

    def answer(self, _method, _path, _headers, body):
        self.messages.append(json.loads(body))
        return 200, b""

    def told(self, words):
        wait_until(words, lambda: any(words in each["message"] for each in self.messages))
        return next(each for each in self.messages if words in each["message"])


def supplier_table(count):
    """A table of recipients, without look-alikes."""
    return "name,address\n" + "".join(f"Supplier {n},0x{n + 0xa00:03x}{'5' * 34}{n:03x}\n" for n in range(count))


class Board:
    """The members of a company, who use this gateway unless a method is given another one."""

    def __init__(self, company):
        self.company, self.gateway, self.nonce = company, company.first, 0
        for person in company.people:
            person.environment |= {"RENCLAVE_QUORUM": FILE}

    def open(self):
        """Load version 1, by which 100 USDC a day go to one receiver."""
        alice, bob, _ = self.company.people
        alice.run(None, "rules", "new", "--chain", "base", "--token", "USDC", "--daily", 100, "--no-ceiling",
                  "--to", f"First={FIRST}")
        self.first_screen = self.approve(bob, self.propose(alice, "--approve"))
        return self

    def edit(self, person, *change, at=None):
        """Get the rules in force, and run a command of renclave rules on them."""
        person.run(at or self.gateway, "rules", "get", "--force")
        person.run(None, "rules", *change)

    def propose(self, person, *options, at=None):
        """Return the id."""
        ran = person.run(at or self.gateway, "rules", "propose", *options)
        return re.search(r"inbox approve (\w{32})", ran.stdout)[1]

    def propose_receiver(self, person, name, address, *options, at=None):
        self.edit(person, "add", "recipient", name, address, at=at)
        return self.propose(person, *options, at=at)

    def approve(self, person, proposal, *options, at=None, code=0):
        """Return all that the tool said."""
        ran = person.run(at or self.gateway, "inbox", "approve", proposal, "--yes", *options, code=code)
        return ran.stderr + ran.stdout

    def at_terminal(self, person, *arguments, answers):
        environment = MEMBER_ENVIRONMENT | person.environment | {
            "HOME": str(person.home), "RENCLAVE_URL": self.gateway.url}
        code, shown = run_at_terminal([find_executables() / "renclave", *arguments], environment, person.home, answers)
        assert code == 0, shown
        return shown

    def call(self, path, body=None, at=None):
        status, _, response = ask((at or self.gateway).port, "POST" if body else "GET", path,
                                  body and json.dumps(body).encode())
        return status, json.loads(response)

    def listed(self, at=None):
        return {each["proposal"]: each for each in self.call("/proposals", at=at)[1]["proposals"]}

    def version(self, at=None):
        return information(at or self.gateway).get("rules", {}).get("version")

    def pay(self, receiver, at=None):
        """Ask for one USDC. Return "signed", or the reason."""
        self.nonce += 1
        transfer = payment(0, to=USDC, chainId=8453, gas=60_000, gasPrice=1, nonce=self.nonce,
                           data=f"0xa9059cbb{int(receiver, 16):064x}{10**6:064x}")
        return self.company.wallet(at or self.gateway).ask("/sign", transfer)[1].get("reason", "signed")
