# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""People with their own homes and tokens rescue a frozen wallet, with the commands of docs/operating/incident.md."""

import json
import re
import time

import pytest
from base_chain import NORTHWIND, base_node, dollar_payment, dollars_of, mint_dollars
from calls import Wallet
from evm import ETHER
from geth_node import SEND
from geth_pool import Refusal
from imported_keys import ETHEREUM, WRITTEN
from instances import MEMBER_ENVIRONMENT, find_executables, wait_until
from invited_team import ROLES
from payer import call_data
from readers import Readers
from renclave import authorization
from terminal import converse

COLD = "0x" + "77" * 20


class Responders(Readers):
    """They start with the wallet and the rules of the production guide."""

    def __init__(self, team, node):
        super().__init__(team.folder, ["operating/incident"])
        self.team, self.placeholders = team, {"COLD": COLD, "=URL": f"={node.url}"}
        self.type("alice", "renclave status --words")
        for name in "payouts", "rescue":
            (self.home(name) / f"{name}.invitation").write_text(json.dumps(team.invitation(name)))
        self.type("payouts", "renclave join treasury --invitation payouts.invitation")
        self.type("payouts", f"umask 077; echo {WRITTEN['ethereum']} >key; "
                             "renclave wallet import hot.wallet --key-file key --chain ethereum")
        self.type("alice", Readers(self.folder, ["start/production"]).take("rules new")[1])
        self.type("bob", "renclave inbox approve ID")

    def converse(self, name, command, answer):
        environment = MEMBER_ENVIRONMENT | {"HOME": str(self.home(name)), "PATH": f"{find_executables()}:/usr/bin"}
        return converse(["bash", "-ec", command], environment, self.home(name), answer)

    def propose_rescue(self):
        self.type("alice", "renclave status --words")
        self.follow("renclave join")
        self.placeholders["ID"] = re.search(r"inbox approve (\w+)", self.follow("rules propose"))[1]

    def sign(self, caller, transaction, instance=None):
        """Return the response to a direct call, so that no check in the tool can stand in for the enclave's."""
        sealed = json.loads((self.home("payouts") / "hot.wallet").read_text())["wallet"]
        body = {"wallet": sealed, "chain": "ethereum", "transaction": transaction}
        key, = self.home(caller).rglob("*.pem")
        wallet = Wallet(instance or self.team.instance)
        fingerprint = json.loads((self.home("alice") / "rules.json").read_text())["quorum_key"]
        wallet.headers = lambda route, text: {
            "Authorization": authorization(key, fingerprint, route, text.encode(), int(time.time() * 1000))}
        return wallet.ask("/sign", body)[1]


@pytest.fixture
def node(stack, monkeypatch):
    return stack.enter_context(base_node(monkeypatch))


@pytest.fixture
def people(team, node, monkeypatch):
    """The new token stands in for `server invite`, which needs an installed server. The thief's token stays valid."""
    monkeypatch.setitem(ROLES, "rescue", "seed")
    team.admit(*ROLES)
    wait_until("the gateway knows the token", lambda: team.call("rescue", "/info")[0] == 200)
    return Responders(team, node)


def test_coins_and_tokens_reach_the_cold_address_and_the_old_rules_never_resume(people, team, node):
    people.type("payouts", "RENCLAVE_NODE=URL renclave send 19000 USDC --to Northwind --id paid --wallet hot")
    kept, later = (people.sign("payouts", dollar_payment(NORTHWIND, 400, nonce))["signed_transaction"]
                   for nonce in (2, 4))
    waiting, approved = (dollar_payment(NORTHWIND, dollars, 2) for dollars in (5000, 6000))
    assert people.sign("payouts", waiting)["reason"] == "approval_required"
    request = people.sign("payouts", approved)["request"]
    for member in "alice", "bob":
        team.run(member, "inbox", "approve", request, "--yes")

    def refusals():
        return {people.sign("payouts", each)["reason"] for each in (waiting, approved, dollar_payment(COLD, 1, 2))}

    people.follow("renclave freeze")
    team.run("carol", "unfreeze", "--yes")  # Her consent to the old rules must not add up with Alice's approval.
    people.propose_rescue()
    assert refusals() == {"frozen"}
    steps = team.run("bob", "status", code=None).partition("\nNext")[2]
    assert re.findall(r"inbox approve (\w+)", steps) == [people.placeholders["ID"]] and "unfreeze" not in steps
    assert re.findall(r"(?m)^Caller +(\w+)", people.follow("inbox approve")) == ["rescue"]
    assert refusals() == {"bad_caller"}

    tokens = dollar_payment(COLD, 1, 2)
    coins = tokens | {"to": COLD, "value": 1, "data": "0x"}
    allowance = tokens | {"data": f"0x{call_data('approve(address,uint256)', NORTHWIND, 1).hex()}"}
    high_fee = {"gasPrice": ETHER // 10 // tokens["gas"]}
    for each in approved, coins | {"to": NORTHWIND}, allowance, tokens | high_fee, coins | high_fee:
        assert people.sign("rescue", each)["reason"] == "not_permitted"

    people.follow("renclave send")
    with node.lock:
        assert node.chain.balance(COLD) == ETHER * 999 // 1000
    assert [dollars_of(node, each) for each in (ETHEREUM.address, COLD, NORTHWIND)] == [0, 31_000, 19_000]

    with pytest.raises(Refusal, match="nonce too low"):
        node.honest(SEND, [kept])
    mint_dollars(node, 400)
    node.honest(SEND, [later])
    wait_until("a signature for a later nonce takes a new deposit", lambda: dollars_of(node, NORTHWIND) == 19_400)


def test_a_peer_that_learns_of_the_resumption_without_the_new_rules_signs_nothing(people, team, stack):
    spare = team.add_machine(stack)
    for member in "alice", "bob":
        team.run(member, "unlock", team.file("bob"), "--url", spare.url, "--restore-rules", code=None)

    def refusal_after_news():
        Wallet(spare).call("/freeze", runs=team.call("root", "/budgets")[1]["runs"])
        return people.sign("payouts", dollar_payment(NORTHWIND, 1, 1), spare)["reason"]

    assert refusal_after_news() == "no_grant"  # The old rules permit this payment.
    assert 'NOT FROZEN: the machine "spare"' in people.type("bob", "renclave freeze", code=1)
    assert refusal_after_news() == "frozen"
    people.propose_rescue()
    people.follow("inbox approve")
    assert "signed_transaction" in people.sign("rescue", dollar_payment(COLD, 1, 1))
    assert refusal_after_news() == "rules_required"
