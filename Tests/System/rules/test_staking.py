# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Solana's staking, in LiteSVM: balances and authorities change by no more than the intent said."""

import base64
import random
import re
import struct

import pytest
from instances import ROOT
from run_length import run_length
from solana_cluster import ANN, SOL, STAKE, THIEF, Cluster, readable, writable
from solders import system_program as system
from solders.account import Account
from solders.instruction import Instruction
from solders.keypair import Keypair
from solders.message import Message
from solders.pubkey import Pubkey
from solders.sysvar import CLOCK, RENT, STAKE_HISTORY
from solders.transaction import VersionedTransaction
from solders.transaction_metadata import TransactionMetadata

VOTE = Pubkey.from_string("Vote111111111111111111111111111111111111111")
CONFIG = Pubkey.from_string("StakeConfig11111111111111111111111111111111")
GOOD, BAD = Pubkey(b"\x08" * 32), Pubkey(b"\x09" * 32)
ACCOUNT_RENT = 2_282_880
LIMITS = {"max_value": "1 SOL", "max_fee": "0.01 SOL", "to": ["Ann", str(GOOD)]}
STAKING = LIMITS | {"also": ["staking"]}


def call(tag, *accounts, data=b""):
    return Instruction(STAKE, struct.pack("<I", tag) + data, list(accounts))


class Staker(Cluster):
    """Its stake accounts are named by their seeds. Two validators are there."""

    def __init__(self, shared):
        super().__init__(shared)
        self.signs = readable(self.payer, True)
        node = Keypair.from_seed(bytes(32))
        self.svm.airdrop(node.pubkey(), SOL)
        for validator in GOOD, BAD:
            self.svm.set_account(validator, Account(SOL, bytes(3762), VOTE))
            initialize = Instruction(VOTE, bytes(4) + bytes(node.pubkey()) * 3 + b"\0", [
                writable(validator), readable(RENT), readable(CLOCK), readable(node.pubkey(), True)])
            message = Message.new_with_blockhash([initialize], node.pubkey(), self.svm.latest_blockhash())
            assert isinstance(self.svm.send_transaction(VersionedTransaction(message, [node])), TransactionMetadata)

    def account(self, seed):
        return Pubkey.create_with_seed(self.payer, seed, STAKE)

    def create(self, seed, lamports):
        return system.create_account_with_seed({
            "from_pubkey": self.payer, "to_pubkey": self.account(seed), "base": self.payer, "seed": seed,
            "lamports": lamports, "space": 200, "owner": STAKE})

    def initialize(self, seed, staker=None, withdrawer=None, time=0, epoch=0, custodian=None):
        data = (bytes(staker or self.payer) + bytes(withdrawer or self.payer) + struct.pack("<qQ", time, epoch)
                + bytes(custodian or Pubkey.default()))
        return call(0, writable(self.account(seed)), readable(RENT), data=data)

    def initialize_checked(self, seed, staker=None):
        return call(9, writable(self.account(seed)), readable(RENT), readable(staker or self.payer), self.signs)

    def open(self, seed, lamports):
        return self.create(seed, lamports), self.initialize(seed)

    def delegate(self, seed, validator=GOOD):
        return call(2, writable(self.account(seed)), *map(readable, (validator, CLOCK, STAKE_HISTORY, CONFIG)),
                    self.signs)

    def split(self, seed, into, lamports):
        return call(3, writable(self.account(seed)), writable(self.account(into)), self.signs,
                    data=struct.pack("<Q", lamports))

    def withdraw(self, seed, to, lamports, *more, rest=b""):
        return call(4, writable(self.account(seed)), writable(to), readable(CLOCK), readable(STAKE_HISTORY),
                    self.signs, *more, data=struct.pack("<Q", lamports) + rest)

    def deactivate(self, seed):
        return call(5, writable(self.account(seed)), readable(CLOCK), self.signs)

    def merge(self, seed, into):
        return call(7, writable(self.account(into)), writable(self.account(seed)), readable(CLOCK),
                    readable(STAKE_HISTORY), self.signs)

    def dry_run(self, *instructions):
        return self.wallet.call("/sign", dry_run=True, **self.request(instructions))

    def send(self, *instructions):
        """Return whether the runtime has executed it."""
        signed = self.wallet.call("/sign", **self.request(instructions))["signed_transaction"]
        transaction = VersionedTransaction.from_bytes(base64.b64decode(signed))
        assert transaction.verify_with_results() == [True]
        outcome = self.svm.send_transaction(transaction)
        self.svm.expire_blockhash()
        return isinstance(outcome, TransactionMetadata)

    def holdings(self, seeds):
        """The lamports that the wallet alone controls, and the validators that it stakes with."""
        accounts = filter(None, (self.svm.get_account(self.account(seed)) for seed in seeds))
        own = [each for each in accounts if each.data[12:92] == bytes(self.payer) * 2 + bytes(16)]
        return (self.svm.get_balance(self.payer) + sum(each.lamports for each in own),
                {str(Pubkey(each.data[124:156])) for each in own if each.data[0] == 2})


@pytest.fixture
def staker(ruled):
    return Staker(ruled)


def test_a_caller_stakes_splits_and_withdraws_any_amount(staker):
    staker.load(STAKING)
    assert staker.send(*staker.open("a", 50 * SOL), staker.delegate("a"))
    assert staker.send(staker.create("b", ACCOUNT_RENT), staker.split("a", "b", 20 * SOL))
    assert staker.send(staker.deactivate("b"))
    assert staker.send(staker.withdraw("b", staker.payer, 19 * SOL), staker.withdraw("b", ANN, SOL))
    assert staker.holdings("ab") == (99 * SOL - 4 * 5000, {str(GOOD)})
    shown = " ".join(staker.shared.run("", "renclave audit show first.jsonl").stdout.split())
    assert f"stake 50 SOL to {staker.account('a')}" in shown and f"stake to {GOOD}" in shown


def test_the_limits_hold_for_validators_and_withdrawals(staker):
    staker.load(STAKING)
    assert re.search(f"This request sends .* to {BAD}", staker.refusal(staker.delegate("a", BAD)))
    assert re.search(f"This request sends .* to {staker.account('b')}", staker.refusal(staker.merge("a", "b")))
    assert re.search(f"This request sends .* to {THIEF}", staker.refusal(staker.withdraw("a", THIEF, 1)))
    assert '"max_value" field' in staker.refusal(staker.withdraw("a", ANN, SOL + 1))
    assert "can't tell who controls" in staker.refusal(staker.create("b", ACCOUNT_RENT + 1), staker.split("a", "b", 1))
    assert "can't read" in staker.refusal(staker.withdraw("a", staker.payer, 1, staker.signs))


def test_another_authority_or_a_lock_up_needs_delegate(staker):
    staker.load(STAKING | {"programs": [str(STAKE)]})
    changes = [{"staker": THIEF}, {"withdrawer": THIEF}, {"staker": THIEF, "withdrawer": THIEF}, {"time": 2**40},
               {"epoch": 9}, {"custodian": THIEF}]
    for initialize in *(staker.initialize("a", **change) for change in changes), staker.initialize_checked("a", THIEF):
        assert 'requires "delegate"' in staker.refusal(staker.create("a", SOL), initialize)
    of_cosigner = call(9, writable(staker.account("a")), readable(RENT), *[readable(THIEF, True)] * 2)
    assert 'requires "delegate"' in staker.refusal(of_cosigner)


def test_staking_is_shown_but_not_signed_without_its_word(staker):
    staker.load(LIMITS | {"also": ["accounts"]})
    instructions = *staker.open("a", SOL), staker.delegate("a")
    run = staker.dry_run(*instructions)
    assert [(each["action"], each["to"], each.get("amount")) for each in run["intent"]["actions"]] == [
        ("stake", str(staker.account("a")), str(SOL)), ("stake", str(GOOD), None)]
    assert f"Stake: ALL of a balance to {GOOD} (a validator)" in " ".join(run["words"])
    assert "doesn't permit these transaction features: staking" in staker.refusal(*instructions)


def test_a_rule_that_lists_the_stake_program_does_not_gain_the_word(staker):
    staker.load(LIMITS | {"programs": [str(STAKE)], "also": ["accounts"]})
    assert staker.dry_run(staker.delegate("a", BAD), staker.withdraw("a", staker.payer, 9 * SOL))["decision"] == "sign"
    assert "can't tell who controls" in staker.refusal(*staker.open("a", SOL))
    for more, rest in ((), b""), ([readable(ANN)], b""), ((), b"ignored"):
        refusal = staker.refusal(staker.withdraw("a", THIEF, 1, *more, rest=rest))
        assert re.search(f"This request sends .* to {THIEF}", refusal)


@pytest.mark.parametrize("rule", [{"allows": ["unread"]}, {"programs": ["*"], "also": ["accounts"]}])
def test_a_rule_for_what_is_unread_counts_a_new_stake_and_shows_it_as_one(staker, rule):
    staker.load(rule | {"approvals": 2, "max_value": "1 SOL"})
    run = staker.dry_run(*staker.open("a", SOL))
    assert (run["decision"], run["intent"]["actions"][0]["action"]) == ("approval_required", "stake")
    assert '"max_value" field' in staker.refusal(*staker.open("a", SOL + 1))


def test_dropping_the_word_beside_the_program_permits_more_validators(staker):
    rule = {"name": "rule 0", "callers": ["payouts"], "seed_types": ["hot"], "chain": "solana",
            "programs": [str(STAKE)]} | LIMITS | {"to": [str(GOOD)]}
    members, instance, trial = staker.shared.members, staker.shared.instance, staker.shared
    members.load(instance, rule | {"also": ["staking"]})
    trial.write("next.json", members.document(rule) | {"version": members.version + 1})
    ran = trial.run(instance.url, "renclave rules approve next.json --as carol", 2)
    assert "PERMITS MORE" in ran.stdout + ran.stderr


def random_steps(staker, rng, seeds):
    """Mostly what a wallet app sends. A new account's seed is added to the seeds."""
    one, other, new = rng.choice(seeds), rng.choice(seeds), str(len(seeds))
    lamports, receiver = rng.randint(2 * SOL, 3 * SOL), rng.choice([staker.payer, ANN, THIEF])
    kind = rng.randrange(7)
    if kind < 3:
        seeds.append(new)
    change = rng.choice([{}, {"withdrawer": THIEF}, {"epoch": 5}, {"custodian": staker.payer}])
    return [
        [staker.create(new, lamports), staker.initialize(new, **change)],
        [staker.create(new, lamports), staker.initialize_checked(new), staker.delegate(new, rng.choice([GOOD, BAD]))],
        [staker.create(new, rng.choice([ACCOUNT_RENT, SOL])), staker.split(one, new, SOL)],
        [staker.delegate(one, rng.choice([GOOD, BAD]))], [staker.deactivate(one)], [staker.merge(one, other)],
        [staker.withdraw(one, receiver, lamports // 9)]][kind]


@pytest.mark.random
def test_the_wallet_loses_no_more_than_the_intent_said(staker):
    staker.load({"also": ["staking"], "max_value": "1 SOL", "max_fee": "0.01 SOL"})
    staker.svm.airdrop(staker.payer, 10_000 * SOL)
    rng, seeds, executed = random.Random(51), ["0"], 0
    assert staker.send(*staker.open("0", 50 * SOL))
    for _ in range(count := run_length(short=40, long=1000, variable="RENCLAVE_STEPS")):
        instructions = random_steps(staker, rng, seeds)
        run, (lamports, validators) = staker.dry_run(*instructions), staker.holdings(seeds)
        if run["decision"] != "sign":
            continue
        executed += staker.send(*instructions)
        actions, (left, later) = run["intent"]["actions"], staker.holdings(seeds)
        costs = [each for each in actions if each["action"] == "pay"] + [run["intent"]["fee"]]
        assert lamports - left <= sum(int(each["amount"]) for each in costs), run
        assert later - validators <= {each["to"] for each in actions if each["action"] == "stake"}, run
    assert executed >= count // 5


def test_rules_of_version_16_still_open(ruled):
    files = ROOT / "Tests/Vectors/files"
    ran = ruled.run("", f"cd '{files}'; renclave rules check 16/staking/rules.json --quorum 6/trial.quorum")
    assert "stake ANY amount" in " ".join((ran.stdout + ran.stderr).split())
