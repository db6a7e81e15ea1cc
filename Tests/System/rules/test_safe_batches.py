# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A Safe's batches. They run in the real Safe and the real MultiSendCallOnly on py-evm."""

import json
import random
import re

import pytest
from approvers import Inbox
from eth_abi import encode
from evm import DOLLAR, ETHER, NOBODY, Safe, Treasury
from instances import ROOT
from run_length import run_length
from safe_eth.eth.contracts import get_multi_send_call_only_V1_4_1_contract, get_multi_send_call_only_V1_5_0_contract
from safe_eth.safe.multi_send import MultiSend, MultiSendOperation, MultiSendTx
from safe_eth.safe.safe_deployments import safe_deployments
from web3 import Web3

BASE, MOST_CALLS = 8453, 100
V150, V141, V130, V130_EIP155 = MultiSend.MULTISEND_CALL_ONLY_ADDRESSES
ANN, THIEF, BEN = Treasury.ANN, Treasury.THIEF, Web3.to_checksum_address("be" * 20)
BATCHES = {"also": ["batches"]}
PAYROLL = BATCHES | {"to": [ANN, BEN], "max_value": "1 ETH", "max_amount": "100 USD"}
CHANGE_OF_CONTROL = "doesn't permit a change of control"
HAND_OVER = {"allows": ["delegate"], "approvals": 2}


def entry(to, data="0x", value=0, operation=MultiSendOperation.CALL):
    return bytes(MultiSendTx(operation, to, value, data).encoded_data)


def call_data(*entries):
    return "0x8d80ff0a" + encode(["bytes"], [b"".join(entries)]).hex()


class BatchingSafe(Safe):
    def __init__(self, treasury):
        super().__init__(treasury)
        self.address, self.token = self.contract.address, self.chain.token
        # safe-eth-py has no code of 1.3.0, whose source differs from that of 1.4.1 only in comments.
        for address in V130, V130_EIP155, V141:
            self.chain.install(address, get_multi_send_call_only_V1_4_1_contract(self.chain.web3).bytecode)
        self.chain.install(V150, get_multi_send_call_only_V1_5_0_contract(self.chain.web3).bytecode)

    def load(self, *rules):
        self.treasury.load(*(self.rule | rule for rule in rules))

    def batch(self, *entries, code=V141, **fields):
        return self.data(code, call_data(*entries), **{"operation": 1} | fields)

    def dollars(self, to, amount, method="transfer", memo=""):
        return entry(self.token.address, self.token.encode_abi(method, [to, amount * DOLLAR]) + memo)

    def new_owner(self, owner, at):
        return entry(at, self.contract.encode_abi("addOwnerWithThreshold", [owner, 1]))

    def owners(self):
        return self.contract.functions.getOwners().call()

    def refusal(self, data):
        return self.treasury.refusal(typed_data=data)

    def dry_run(self, data):
        return self.treasury.wallet.call("/sign", chain="ethereum", dry_run=True, typed_data=data)

    def document(self, *rules, **names):
        place = {"chain": "ethereum", "chain_id": BASE}
        subjects = {"callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "chain_ids": [BASE]}
        return ([{"name": f"rule {number}"} | subjects | self.rule | rule for number, rule in enumerate(rules)],
                {"assets": [place | {"symbol": "USD", "contract": self.token.address, "decimals": 6}]} | names)

    def tool(self, command, *rules, code=0):
        """All that `renclave rules` prints about a document that is not loaded."""
        rules, names = self.document(*rules)
        members = self.treasury.members
        self.treasury.trial.write("draft.json", members.document(*rules, version=members.version + 1, **names))
        ran = self.treasury.trial.run("", f"renclave rules {command} draft.json", code)
        return ran.stdout if "--json" in command else " ".join((ran.stdout + ran.stderr).split())


@pytest.fixture(scope="module")
def safe(ruled):
    address = ruled.wallet.call("/derive-address", chain="ethereum")["address"]
    return BatchingSafe(Treasury(ruled, ruled.wallet, address, BASE))


def kinds(intent):
    return [action["action"] for action in intent["actions"]]


def test_the_addresses_and_chains_are_those_of_safes_deployments():
    folder = ROOT / "Sources/Signing/Chains/EVM/TypedData"
    lists = {name: re.findall(r"[0-9_]+", chains) for name, chains in re.findall(
        r"(?s)let (\w+): \[UInt64\] = \[(.*?)\]", (folder / "MultiSendChains.swift").read_text())}
    known = re.findall(r'"([0-9a-f]{40})": MultiSend\("(.*?)", on: MultiSendChains.(\w+)',
                       (folder / "MultiSend.swift").read_text())
    assert len(known) == 4 and all(lists.values())
    for address, version, name in known:
        listed = safe_deployments[version]["MultiSendCallOnly"]
        for chain in lists["everyVersion"] + lists[name]:
            assert Web3.to_checksum_address(address) in listed[str(int(chain))]
    # Safe's factory derives each address from the code.
    for address, get in (V141, get_multi_send_call_only_V1_4_1_contract), (
            V150, get_multi_send_call_only_V1_5_0_contract):
        start = bytes.fromhex("ff914d7Fec6aaC8cd542e72Bca78B30650d45643d7") + bytes(32)
        assert Web3.to_checksum_address(Web3.keccak(start + Web3.keccak(get(Web3()).bytecode))[12:]) == address


@pytest.mark.random
def test_each_receiver_gets_exactly_what_the_intent_says(safe):
    safe.load(PAYROLL)
    chance, owners = random.Random(51), safe.owners()
    for number in range(run_length(short=4, long=60)):
        entries = [chance.choice([safe.dollars(to, chance.randrange(20)), entry(to, value=chance.randrange(10**17))])
                   for to in chance.choices([ANN, BEN], k=chance.randint(1, 5))]
        data = safe.batch(*entries, code=MultiSend.MULTISEND_CALL_ONLY_ADDRESSES[number % 4])
        expected = {to: safe.chain.balances(to) for to in (ANN, BEN)}
        payments = [action for action in safe.dry_run(data)["intent"]["actions"] if action["action"] == "pay"]
        for payment in payments:
            expected[payment["to"]][payment["asset"]] += int(payment["amount"])
        safe.run(data)
        assert len(payments) == len(entries) and {to: safe.chain.balances(to) for to in expected} == expected
    assert safe.owners() == owners


def test_every_call_must_pass_the_rule_and_limits_hold_for_the_sum(safe, subtests):
    safe.load(PAYROLL)
    first, vault = safe.dollars(ANN, 60), safe.chain.vault
    assert safe.run(safe.batch(first, safe.dollars(BEN, 40)))[safe.token.address] == 100 * DOLLAR
    for (condition, words), second in {
            ('"max_amount" field', "This request moves 101 USD"): safe.dollars(BEN, 41),
            ('"max_amount" field', "This request moves 102 USD"): safe.dollars(BEN, 42, "approve"),
            ('"max_amount" field', "doesn't cover this token"):
                entry(THIEF, safe.token.encode_abi("transfer", [ANN, 0])),
            ('"max_value" field', "This request pays 1.2 ETH"): entry(ANN, value=6 * ETHER // 10) * 2,
            ('"to" field', "Call 2 of the batch"): safe.dollars(THIEF, 1),
            ('"memo" field', "Call 2 of the batch"): safe.dollars(BEN, 1, memo="07"),
            ('"method" field', "Call 2 of the batch"): entry(vault.address, vault.encode_abi("deposit")),
            (CHANGE_OF_CONTROL, "Call 2 of the batch"): safe.new_owner(THIEF, at=safe.address),
            (CHANGE_OF_CONTROL, "Call 3 of the batch"): first + entry(safe.address)}.items():
        with subtests.test(f"{condition}: {words}"):
            refusal = safe.refusal(safe.batch(first, second))
            assert condition in refusal and words in refusal
    assert "can't be enforced, because" in safe.refusal(safe.batch(first, gasPrice=1))


def test_what_is_not_exactly_a_batch_is_a_delegate_call(safe, subtests):
    safe.load(PAYROLL)
    pay, coin = safe.dollars(ANN, 1), entry(ANN, value=1)
    exact = call_data(pay)
    for name, data in {
            "MultiSend": safe.batch(pay, code=MultiSend.MULTISEND_ADDRESSES[1]),
            "ZKsync's code": safe.batch(pay, code="0x0408EF011960d02349d50286D20531229BCef773"),
            "an inner delegate call": safe.batch(pay, entry(ANN, operation=MultiSendOperation.DELEGATE_CALL)),
            "an inner operation 2": safe.batch(b"\2" + pay[1:]), "the operation 2": safe.batch(pay, operation=2),
            "too long a length": safe.batch(pay[:-1]), "too short a length": safe.batch(pay + b"\0"),
            "a length that overflows": safe.batch(coin[:53] + (2**256 - 85).to_bytes(32, "big")),
            "a length above 64 bits": safe.batch(coin[:53] + (2**64).to_bytes(32, "big")),
            "half an entry": safe.batch(pay, coin[:84]), "no call": safe.batch(),
            "too many calls": safe.batch(*[coin] * (MOST_CALLS + 1)), "a value": safe.batch(pay, value=1),
            "bytes after the list": safe.data(V141, exact + "00" * 32, operation=1),
            "dirty padding": safe.data(V141, exact[:-2] + "01", operation=1),
            "another offset": safe.data(V141, exact[:10] + f"{64:064x}{0:064x}" + exact[74:], operation=1)}.items():
        with subtests.test(name):
            run = safe.dry_run(data)
            assert kinds(run["intent"]) == ["delegate"] and CHANGE_OF_CONTROL in safe.refusal(data)
    assert kinds(safe.dry_run(safe.batch(pay, operation=0))["intent"]) == ["call"]
    for domain in {"chainId": 324}, {"chainId": 2**64 + BASE}, {}:
        data = safe.batch(pay) | {"domain": domain | {"verifyingContract": safe.address}}
        assert kinds(safe.dry_run(data)["intent"]) == ["delegate"]


def test_a_batch_is_read_on_each_chain_that_has_its_version(safe):
    sei, blast, arbitrum_sepolia = 1329, 81457, 421614
    safe.load(PAYROLL)
    for chain, code, actions in ((sei, V141, ["pay"]), (blast, V141, ["pay"]), (arbitrum_sepolia, V141, ["pay"]),
                                 (blast, V150, ["delegate"]), (sei, V130_EIP155, ["delegate"])):
        data = safe.batch(entry(ANN, value=1), code=code)
        data["domain"] = data["domain"] | {"chainId": chain}
        run = safe.dry_run(data)
        assert kinds(run["intent"]) == actions and run["decision"] != "sign"


def test_without_the_word_a_batch_is_shown_but_judged_as_a_delegate_call(safe):
    payroll = safe.batch(safe.dollars(ANN, 60), safe.dollars(BEN, 40))
    safe.load({name: value for name, value in PAYROLL.items() if name != "also"})
    assert re.search(CHANGE_OF_CONTROL + r'.*"also":\["batches"\]', safe.refusal(payroll))
    assert kinds(safe.dry_run(payroll)["intent"]) == ["call", "pay"] * 2
    safe.load(HAND_OVER | {"to": [ANN, BEN]})
    assert '"to" field' in safe.refusal(payroll)
    safe.load(HAND_OVER | {"to": [V141], "max_value": "0"})
    assert safe.run(payroll, approved=True)[safe.token.address] == 100 * DOLLAR


def test_only_members_approve_a_batch_under_a_rule_that_does_not_read_it(safe):
    payroll = safe.batch(safe.dollars(ANN, 60))
    for rule, is_for_members in (HAND_OVER, True), (PAYROLL | {"approvals": 2}, False):
        safe.load(rule)
        wanted = safe.treasury.wallet.refuses("approval_required", "/sign", chain="ethereum", typed_data=payroll)
        assert Inbox(safe.treasury.shared.instance).text(wanted["request"])["members_only"] is is_for_members


def test_a_payroll_and_the_same_batch_with_a_new_owner_look_different(safe):
    safe.load(HAND_OVER)
    payments = safe.dollars(ANN, 60), safe.dollars(BEN, 40)
    plain = safe.treasury.screen(typed_data=safe.batch(*payments))
    assert f'Pay 60 USD to {ANN} ("Ann")' in plain and f"Pay 40 USD to {BEN}" in plain and "Total 100 USD" in plain
    assert "WARNING" not in plain and "DELEGATE" not in plain
    for code, target, owner in (V141, safe.address, "0x" + "71" * 20), (V150, NOBODY, "0x" + "72" * 20):
        data = safe.batch(*payments, safe.new_owner(owner, at=target), code=code)
        screen = safe.treasury.screen(typed_data=data)
        assert "DELEGATE It calls the Safe itself" in screen
        assert "WARNING this gives away control of the account" in screen
        safe.run(data, approved=True)
        assert owner in safe.owners()
    # Before 1.5.0, zero is an address like any other.
    data, owners = safe.batch(safe.new_owner(THIEF, at=NOBODY)), safe.owners()
    assert kinds(safe.dry_run(data)["intent"]) == ["call"]
    safe.run(data, approved=True)
    assert safe.owners() == owners


def test_arguments_hold_for_each_call_and_what_they_spend_adds_up(safe):
    def supply(amount, receiver=safe.address):
        return entry(vault.address, vault.encode_abi("supply", [(safe.token.address, amount * DOLLAR), receiver, ""]))

    vault = safe.chain.vault
    lend = BATCHES | {"method": "supply((address,uint256),address,string)", "to": [vault.address], "arguments": {
        "0.0": {"in": ["USD"]}, "0.1": {"max": "10 USD", "spends": "USD"}, "1": {"in": ["self"]}, "2": "any"}}
    safe.load(lend | {"max_amount": "15 USD"}, {"method": "approve(address,uint256)", "max_amount": "15 USD"})
    safe.run(safe.call(safe.token, "approve", vault.address, 15 * DOLLAR))
    assert safe.run(safe.batch(supply(10), supply(5)))[safe.token.address] == 15 * DOLLAR
    for field, words, second in (
            ("max_amount", "This request moves 16 USD", supply(6)), ("arguments", "Call 2", supply(1, THIEF)),
            ("method", "Call 2", entry(vault.address))):
        refusal = safe.refusal(safe.batch(supply(10), second))
        assert f'"{field}" field' in refusal and words in refusal
    found = json.loads(safe.tool("exposure --json", lend))["callers"][0]["requests"]
    assert [each["most"] for each in found] == [str(MOST_CALLS * 10 * DOLLAR)]


def test_the_longest_batch_counts_against_a_budget_and_each_payment_is_in_the_audit_log(safe, trial, instance, members):
    rules, names = safe.document(BATCHES | {"budgets": ["payroll"]},
                                 budgets=[{"name": "payroll", "limit": "150 USD", "window": "1d"}])
    members.load_with_grant(instance, *rules, **names)
    wallet, staff = members.caller(instance), [f"0x{number:040}" for number in range(1, MOST_CALLS + 1)]
    payroll = safe.batch(*(safe.dollars(Web3.to_checksum_address(to), 1) for to in staff))
    wallet.call("/sign", chain="ethereum", typed_data=payroll)
    payroll["message"]["nonce"] += 1
    wallet.refuses("over_budget", "/sign", chain="ethereum", typed_data=payroll)
    stranger = entry(THIEF, safe.token.encode_abi("transfer", [ANN, 0]))
    assert "None of the budgets of the rule" in wallet.refuses(
        "not_permitted", "/sign", chain="ethereum", typed_data=safe.batch(safe.dollars(ANN, 1), stranger))["error"]
    shown = trial.run("", "renclave audit show first.jsonl --csv").stdout
    assert all(to in shown for to in staff)


def test_members_can_approve_the_longest_batch(safe):
    safe.load(PAYROLL | {"approvals": 2})
    safe.treasury.sign(approved=True, typed_data=safe.batch(*[safe.dollars(ANN, 1)] * MOST_CALLS))


def test_the_longest_payroll_fits_in_the_inbox_with_a_line_for_each_payment(safe):
    safe.load(BATCHES | {"max_amount": "9999 USD", "approvals": 2})
    staff = [Web3.to_checksum_address(Web3.keccak(number)[:20]) for number in range(MOST_CALLS)]
    payroll = safe.batch(*(safe.dollars(to, number + 1) for number, to in enumerate(staff)))
    wanted = safe.treasury.wallet.refuses("approval_required", "/sign", chain="ethereum", typed_data=payroll)
    summary = Inbox(safe.treasury.shared.instance).text(wanted["request"])["summary"]
    lines = {label: [line["text"] for line in summary if line["label"] == label] for label in ("Pay", "Largest")}
    assert lines["Pay"] == [f"{number + 1} USD to {to}" for number, to in enumerate(staff)]
    assert lines["Largest"] == lines["Pay"][-4:]


def test_dust_in_the_coin_does_not_hide_the_largest_receiver_of_a_token(safe):
    safe.load(HAND_OVER)
    dust = [entry(Web3.to_checksum_address(f"0x{number:040}"), value=10**13) for number in range(1, 6)]
    assert f"Largest 40 USD to {THIEF}" in safe.treasury.screen(
        typed_data=safe.batch(*[safe.dollars(THIEF, 10)] * 4, *dust))


def test_a_batch_that_does_more_than_pay_shows_its_data(safe):
    safe.load(HAND_OVER)
    assert "message.data" not in safe.treasury.screen(typed_data=safe.batch(safe.dollars(ANN, 1), entry(BEN, value=1)))
    for more in safe.dollars(BEN, 1, memo="07"), safe.dollars(BEN, 1, "approve"), entry(safe.address):
        assert "message.data" in safe.treasury.screen(typed_data=safe.batch(safe.dollars(ANN, 1), more))


def test_the_refusal_says_why_a_list_of_calls_is_no_batch(safe):
    safe.load(PAYROLL)
    pay = safe.dollars(ANN, 1)
    for words, data in {
            "it has more than 100 calls": safe.batch(*[pay] * (MOST_CALLS + 1)),
            "the target isn't Safe's MultiSendCallOnly": safe.batch(pay, code=MultiSend.MULTISEND_ADDRESSES[1]),
            "one of its calls isn't a plain call": safe.batch(entry(ANN, operation=MultiSendOperation.DELEGATE_CALL)),
            "its data isn't a well-formed list": safe.batch(pay[:-1]),
            "a batch must have operation 1 and value 0": safe.batch(pay, value=1)}.items():
        assert f"not treated as a batch, because {words}" in safe.refusal(data)


@pytest.mark.parametrize("rule", [BATCHES, PAYROLL | HAND_OVER, BATCHES | {"primary_type": "Permit", "to": [ANN]}])
def test_the_word_needs_a_rule_that_judges_the_calls_of_a_safe(safe, rule):
    assert '"batches" only in a Safe rule' in safe.tool("check", rule, code=1)


def test_the_fields_of_a_safetx_cannot_limit_the_calls_of_a_batch(safe):
    rule = BATCHES | {"to": [ANN], "arguments": {"value": {"max": "1"}}}
    assert "only if the rule has a method" in safe.tool("check", rule, code=1)


def test_the_analysis_knows_that_the_word_permits_more(safe):
    single = {"to": [ANN], "max_amount": "100 USD"}
    assert "including in batches" in safe.tool("check", single, single | BATCHES)
    assert "unreachable" in safe.tool("check", single | BATCHES, single, code=1)
    guarded = json.loads(safe.tool("exposure --json", single | {"approvals": 2}, single | BATCHES))
    assert [each["most"] for each in guarded["callers"][0]["requests"]] == [str(100 * DOLLAR)]
    safe.treasury.load(safe.rule | single)
    assert "PERMITS MORE" in safe.tool("approve --as carol", single | BATCHES, code=2)


def test_rules_and_a_log_of_version_16_still_open(ruled):
    def run(command):
        old = ROOT / "Tests/Vectors/files/16/evm"
        return " ".join(ruled.run("", f"cd '{old}'; renclave {command} --quorum trial.quorum").stdout.split())

    checked, shown = run("rules check rules.json"), run("audit show audit.jsonl")
    assert "including in batches" in checked and "2000d" in checked
    assert all(f"pay {amount} USDC" in shown for amount in (10, 15, 25))
