# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The verdicts of docs/concepts/known-thefts.md. Each test takes its rules from the manual."""

import base64
import json
import re
import struct

import pytest
from base_chain import NORTHWIND, base_node, dollar_payment, dollars_of
from embit.descriptor import Descriptor
from embit.psbt import PSBT, DerivationPath
from embit.script import Script
from embit.transaction import Transaction, TransactionInput, TransactionOutput
from evm import NOBODY
from evm_chain import FINALITY, decoded
from imported_keys import ETHEREUM, WRITTEN
from instances import ROOT
from page_reader import blocks, edit_rules
from payer import call_data
from psbts import COIN
from solana_cluster import STAKE, THIEF, readable, writable
from solders.instruction import Instruction
from solders.message import Message
from solders.pubkey import Pubkey
from solders.sysvar import CLOCK

STRANGER = "0x" + "66" * 20
DMM_USUAL, DMM_LOOK_ALIKE = "1B6rJ6ZKfZmkqMyBGe5KR27oWkEbQdNM7P", "1B6rJRfjTXwEy36SCs5zofGMmdv2kdZw7P"


def rules_commands(page):
    text = (ROOT / f"docs/{page}.md").read_text().replace("\\\n", "")
    return "\n".join(re.findall(r"(?m)^renclave rules (?:new|add limit|add wallet) .*", text))


class Victim:
    """A company that follows the manual, and whose members approve whatever they're asked to."""

    def __init__(self, members, instance):
        self.members, self.instance, self.wallet = members, instance, members.caller(instance)

    def run(self, commands, code=0):
        return self.members.company.run(self.instance.url, commands, code).stdout

    def adopt(self, commands):
        self.run(commands)
        self.members.load_file(self.instance)

    def rules(self):
        return json.loads((self.members.company.home / "rules.json").read_text())

    def outcome(self, chain="ethereum", **request):
        """Return "signed", "approved" if it was signed after two members' approvals, or the reason for its refusal."""
        status, answer = self.wallet.ask("/sign", {"chain": chain} | request)
        if answer.get("reason") != "approval_required":
            return "signed" if status == 200 else answer["reason"]
        status, answer = self.wallet.ask("/sign", {"chain": chain} | request | self.members.approvals(answer))
        return "approved" if status == 200 else answer["reason"]


@pytest.fixture
def victim(members, instance):
    return Victim(members, instance)


@pytest.fixture
def production(victim):
    """It has the production guide's imported key and rules. Without invitations, the wallet comes from a file."""
    victim.adopt(f"umask 077; echo {WRITTEN['ethereum']} >key\n"
                 "renclave wallet import hot.wallet --key-file key --chain ethereum\n"
                 + rules_commands("start/production").replace("--wallet hot", "--wallet hot.wallet")
                 .removesuffix("--propose"))
    victim.wallet = victim.members.caller(victim.instance, wallet_name="hot")
    return victim


@pytest.fixture
def treasury(victim):
    page = "recipes/safe-treasury"
    edits = [edit_rules(name, text) for mark, name, text in blocks(page) if mark == "rules"]
    victim.adopt("\n".join([rules_commands(page), *edits]))
    victim.wallet = victim.members.caller(victim.instance, "treasury", seed_type="owner", seed_data="1")
    return victim


def address_named(victim, name):
    return next(each["address"] for each in victim.rules()["addresses"] if each["name"] == name)


def safe_outcome(treasury, to, data=b"", value=0, operation=0):
    fields = [("address", "to", to), ("uint256", "value", value), ("bytes", "data", f"0x{data.hex()}"),
              ("uint8", "operation", operation), ("uint256", "safeTxGas", 0), ("uint256", "baseGas", 0),
              ("uint256", "gasPrice", 0), ("address", "gasToken", NOBODY), ("address", "refundReceiver", NOBODY),
              ("uint256", "nonce", 0)]
    return treasury.outcome(typed_data={
        "types": {"SafeTx": [{"type": kind, "name": name} for kind, name, _ in fields]}, "primaryType": "SafeTx",
        "domain": {"chainId": 1, "verifyingContract": address_named(treasury, "Our Safe")},
        "message": {name: content for _, name, content in fields}})


def test_every_row_names_a_source_and_a_test_in_this_file():
    page = (ROOT / "docs/concepts/known-thefts.md").read_text()
    _heading, *rows = re.findall(r"(?m)^\| (.*) \|$", page)
    named = set()
    for row in rows:
        _theft, verdict, source, test = row.split(" | ")
        assert verdict in {"Stopped", "Limited", "Only detected", "Missed"} and "](https://" in source, row
        named.add(test.strip("`"))
    own = test_every_row_names_a_source_and_a_test_in_this_file.__name__
    assert named == {name for name in globals() if name.startswith("test_")} - {own}


def test_a_hidden_authority_is_refused(victim):
    reference = "".join(page.read_text() for page in (ROOT / "docs/reference").glob("*.md"))
    victim.run(rules_commands("recipes/payment-service"))
    rules = victim.rules()
    rules["rules"].insert(0, json.loads(re.search(r'\{"name": "stake",[^}]*"solana"[^}]*\}', reference)[0]))
    rules["addresses"].append({"name": "Validator", "chain": "solana", "address": str(Pubkey(b"\x08" * 32))})
    victim.members.company.write("rules.json", rules)
    victim.members.load_file(victim.instance)
    owner = Pubkey.from_string(victim.wallet.call("/derive-address", chain="solana")["address"])
    accounts = [writable(Pubkey.create_with_seed(owner, "stake", STAKE)), readable(CLOCK), readable(owner, True)]

    def outcome(*calls):
        message = Message([Instruction(STAKE, data, accounts) for data in calls], owner)
        return victim.outcome("solana", transaction=base64.b64encode(bytes(message)).decode())

    deactivate = struct.pack("<I", 5)
    new_staker, new_withdrawer = (struct.pack("<I32sI", 1, bytes(THIEF), role) for role in (0, 1))
    assert outcome(deactivate) == "signed"
    assert outcome(deactivate, new_staker) == outcome(deactivate, new_withdrawer) == "not_permitted"


def test_a_delegate_call_is_refused(treasury):
    ann = address_named(treasury, "Ann")
    assert safe_outcome(treasury, ann, value=1) == "signed"
    for data in call_data("transfer(address,uint256)", ann, 0), b"\1\2\3\4":
        assert safe_outcome(treasury, STRANGER, data, operation=1) == "not_permitted"
    new_owner = call_data("addOwnerWithThreshold(address,uint256)", STRANGER, 1)
    assert safe_outcome(treasury, address_named(treasury, "Our Safe"), new_owner) == "approval_required"


def test_a_look_alike_is_refused(production):
    look_alike = (NORTHWIND[:6] + "ab" * 15 + NORTHWIND[-6:]).lower()
    for dollars, usual in (100, "signed"), (50_000, "approved"):
        assert production.outcome(transaction=dollar_payment(look_alike, dollars)) == "not_permitted"
        assert production.outcome(transaction=dollar_payment(NORTHWIND, dollars)) == usual


def test_approvers_lose_the_ceiling(victim):
    victim.adopt(rules_commands("recipes/bitcoin"))
    account = Descriptor.from_string(victim.wallet.call("/derive-account", chain="bitcoin")["descriptor"]).derive(0)

    def outcome(to, coins):
        amount, key = round(coins * COIN), account.keys[0]
        deposit = Transaction(vin=[TransactionInput(b"\1" * 32, 0)],
                              vout=[TransactionOutput(amount + 2000, account.script_pubkey())])
        psbt = PSBT(Transaction(vin=[TransactionInput(deposit.txid(), 0)],
                                vout=[TransactionOutput(amount, Script.from_address(to))]))
        psbt.inputs[0].non_witness_utxo = deposit
        psbt.inputs[0].bip32_derivations[key.get_public_key()] = DerivationPath(key.fingerprint, key.derivation)
        return victim.outcome("bitcoin", transaction=psbt.to_string())

    assert [outcome(DMM_LOOK_ALIKE, coins) for coins in (4502.9, 0.19, 1.99, 0.02)] == [
        "over_budget", "signed", "approved", "over_budget"]
    victim.adopt(f"renclave rules add recipient Reserve {DMM_USUAL} --only")
    assert [outcome(to, 0.001) for to in (DMM_LOOK_ALIKE, DMM_USUAL)] == ["not_permitted", "signed"]


def test_intruders_get_the_budget(victim):
    victim.adopt(rules_commands("recipes/payment-service"))
    usdc, = (each["contract"] for each in victim.rules()["assets"]
             if (each["symbol"], each["chain"]) == ("USDC", "ethereum"))
    assert [victim.outcome(transaction=dollar_payment(STRANGER, dollars, nonce) | {"chainId": 1, "to": usdc})
            for nonce, dollars in enumerate([10_000, 10_000, 1, 199_999, 1])] == [
        "signed", "signed", "approved", "approved", "over_budget"]


def test_a_copied_key_is_reported(production, stack, monkeypatch):
    node = stack.enter_context(base_node(monkeypatch))
    start = node.chain.head.number + 1

    def reconcile_after(signed, code):
        node.mine(decoded(signed))
        node.pass_blocks(FINALITY)
        return json.loads(production.run(
            f"renclave audit reconcile --node base={node.url} --from-block base={start} --json", code))

    own = production.wallet.call("/sign", chain="ethereum", transaction=dollar_payment(NORTHWIND, 100, 1))
    assert reconcile_after(own["signed_transaction"], 0)["result"] == "clean"
    production.run("renclave freeze --as alice --yes")
    outside = ETHEREUM.sign_transaction(dollar_payment(STRANGER, 49_900, 2)).raw_transaction.to_0x_hex()
    finding, = reconcile_after(outside, 1)["findings"]
    assert finding["transaction_id"] == decoded(outside).hash and dollars_of(node, STRANGER) == 49_900


def test_two_members_can_do_anything(treasury):
    pool = address_named(treasury, "Lending pool")
    assert safe_outcome(treasury, pool, call_data("transferOwnership(address)", STRANGER)) == "approved"
    treasury.adopt("jq '.version += 1 | .rules[-1] |= (del(.to) | .approvals = 2)' rules.json >edited\n"
                   "mv edited rules.json")
    assert safe_outcome(treasury, STRANGER, b"\1\2\3\4", operation=1) == "approved"
