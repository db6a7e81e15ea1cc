# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A company on a server, in which Bob's key is on a hardware token from the start, and Alice moves to one."""

import json

from approvers import Inbox
from calls import information, payment
from people import FILE, restart
from proposals import NORTHWIND, Board
from server_company import ServerCompany
from token_holder import TokenHolder


class TokenCompany(ServerCompany):
    def __init__(self, folder, stack):
        self.holder = TokenHolder("bob", folder)
        self.holder.join()
        super().__init__(folder, stack)

    def _create_key(self):
        self.people = self.alice, self.bob, self.carol = self.alice, self.holder, self.carol
        self.approve(self._start_ceremony("--machine", self.first.machine_file), self.alice, self.bob)
        self.bob.send(FILE, *self.people)
        restart(self.first)


def recover(person, *keys):
    return person.run(None, "recover", FILE, "--type", "hot", "--data", 1, "--key", *keys).stdout


def test_a_member_on_a_token_does_all_that_a_member_does(folder, stack, subtests):
    company = TokenCompany(folder, stack)
    (alice, bob, carol), server = company.people, company.first

    with subtests.test("rules, and a payment in the inbox"):
        company.load_rules(alice, bob)
        wallet = company.wallet(server)
        request = wallet.refuses("approval_required", "/sign", **payment())["request"]
        for person in alice, bob:
            person.run(server, "inbox", "approve", request, "--quorum", FILE, "--yes")
        assert Inbox(server)[request]["state"] == "approved"
        assert wallet.ask("/sign", payment())[0] == 200

    with subtests.test("recover"):
        phrase = recover(alice, alice.key, carol.key)
        assert len(phrase.split()) == 24 and recover(bob, bob.key, carol.key) == phrase

    with subtests.test("a member moves to a token, and another to new keys on theirs"):
        alice = TokenHolder("alice", folder)
        assert "add --renew" in alice.join(code=1).stderr
        keys = [json.loads(person.join("--renew", "--json").stdout)["secret_file"] for person in (alice, bob)]
        bob.send("bob.pub", alice)
        proposal = alice.run(server, "ceremony", "members", FILE, "--add", "alice.pub", "bob.pub", "--json")
        assert "The key has been split" in company.approve(json.loads(proposal.stdout)["words"], alice, bob).stdout
        bob.run(None, "drill", FILE, code=1)
        bob.send(FILE, alice)
        alice.run(None, "drill", FILE)
        alice.send(FILE, bob, carol)
        assert alice.run(None, "key", "retire", FILE, "--yes").stdout == "Destroyed: 1 old key\n"
        retired = bob.run(None, "key", "retire", FILE, "--yes").stdout
        assert "Destroyed: 0 old keys" in retired and "Use the manufacturer's tool to delete" in retired
        assert bob.on_token("--list-objects", "--type", "privkey").count("Private Key Object") == 4
        assert recover(alice, keys[0], carol.key) == phrase
        restart(server)
        company.unlock(server, alice, bob)

    with subtests.test("freeze"):
        company.load_rules(alice, bob)
        bob.run(server, "freeze", "--quorum", FILE, "--yes")
        assert company.wallet(server).ask("/sign", payment())[1]["reason"] == "frozen"


def test_a_member_on_a_token_approves_a_proposal_that_has_outlived_a_reboot(folder, stack):
    company = TokenCompany(folder, stack)
    board, (alice, bob, _), server = Board(company).open(), company.people, company.first

    def reboot():
        server.kill("gateway", "enclave")
        server.start("enclave")
        server.start("gateway")
        server.wait(lambda: "state" in information(server))

    board.edit(alice, "add", "recipient", "Northwind", NORTHWIND)
    alice.run(None, "rules", "renew", "--days", 200)
    proposal = board.propose(alice, "--approve")
    reboot()
    alice.run(server, "unlock", FILE, "--skip-proposals")
    company.unlock(server, bob)
    assert board.pay(NORTHWIND) == "approval_required"
    end = board.call("/budgets")[1]["grant"]["valid_until_ms"]
    assert "The new rules are active" in board.approve(bob, proposal)
    assert board.call("/budgets")[1]["grant"]["valid_until_ms"] > end
    reboot()
    company.unlock(server, alice, bob)
    assert board.pay(NORTHWIND) == "signed"
