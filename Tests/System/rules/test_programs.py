# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules for Solana's accounts and programs. Each signature is executed in LiteSVM, and costs no more than it said."""

import base64

import pytest
from solders import system_program as system
from solders.account import Account
from solders.hash import Hash
from solders.instruction import AccountMeta, Instruction
from solders.litesvm import LiteSVM
from solders.message import Message
from solders.pubkey import Pubkey
from solders.transaction import VersionedTransaction
from solders.transaction_metadata import TransactionMetadata

SOL = 10**9
TOKEN = Pubkey.from_string("TokenkegQfeZyiNwAJbNbGKPFXCWuBvf9Ss623VQ5DA")
ACCOUNTS = Pubkey.from_string("ATokenGPvbdGVxr1b2hvZbsiqW5xWH25efTNsLJA8knL")
WRAPPED = Pubkey.from_string("So11111111111111111111111111111111111111112")
ANN, THIEF = Pubkey(b"\5" * 32), Pubkey(b"\6" * 32)
LIMITS = {"max_value": "1 SOL", "max_fee": "0.01 SOL", "to": ["Ann"]}
OWN_ACCOUNTS = LIMITS | {"also": ["accounts"]}


def writable(key, signs=False):
    return AccountMeta(key, signs, True)


def readable(key, signs=False):
    return AccountMeta(key, signs, False)


class Cluster:
    def __init__(self, shared):
        self.shared, self.wallet, self.svm = shared, shared.wallet, LiteSVM()
        self.payer = Pubkey.from_string(self.wallet.call("/derive-address", chain="solana")["address"])
        self.svm.airdrop(self.payer, 100 * SOL)
        self.nonce = Pubkey.create_with_seed(self.payer, "nonce", Pubkey.default())
        self.wrapped = Pubkey.find_program_address([bytes(self.payer), bytes(TOKEN), bytes(WRAPPED)], ACCOUNTS)[0]

    def load(self, *rules):
        subjects = {"callers": ["payouts"], "seed_types": ["hot"], "chain": "solana"}
        self.shared.members.load(
            self.shared.instance, *({"name": f"rule {number}"} | subjects | rule for number, rule in enumerate(rules)),
            addresses=[{"name": "Ann", "chain": "solana", "address": str(ANN)}])

    def request(self, instructions, blockhash=None):
        message = Message.new_with_blockhash(instructions, self.payer, blockhash or self.svm.latest_blockhash())
        return {"chain": "solana", "transaction": base64.b64encode(bytes(message)).decode()}

    def run(self, *instructions, approved=False, blockhash=None):
        """Return the lamports that the wallet lost."""
        request = self.request(instructions, blockhash)
        intent = self.wallet.call("/sign", dry_run=True, **request)["intent"]
        if approved:
            request |= self.shared.members.approvals(self.wallet.refuses("approval_required", "/sign", **request))
        signed, before = self.wallet.call("/sign", **request)["signed_transaction"], self.svm.get_balance(self.payer)
        outcome = self.svm.send_transaction(VersionedTransaction.from_bytes(base64.b64decode(signed)))
        assert isinstance(outcome, TransactionMetadata), outcome
        self.svm.expire_blockhash()
        said = [action for action in intent["actions"] if action["action"] == "pay" and action["asset"] == "coin"]
        lost = before - self.svm.get_balance(self.payer)
        assert lost <= sum(int(action["amount"]) for action in [*said, intent["fee"]]), intent
        return lost

    def refusal(self, *instructions):
        return self.wallet.refuses("not_permitted", "/sign", **self.request(instructions))["error"]

    def create_nonce(self, authority=None, lamports=1_447_680):
        return system.create_nonce_account_with_seed(self.payer, self.nonce, self.payer, "nonce",
                                                     authority or self.payer, lamports)

    def pay(self, lamports, to=ANN):
        return system.transfer({"from_pubkey": self.payer, "to_pubkey": to, "lamports": lamports})

    def create_wrapped(self):
        return Instruction(ACCOUNTS, b"\1", [writable(self.payer, True), writable(self.wrapped),
                                             *map(readable, (self.payer, WRAPPED, Pubkey.default(), TOKEN))])

    def close_wrapped(self, to):
        return Instruction(TOKEN, b"\x09", [writable(self.wrapped), writable(to), readable(self.payer, True)])


@pytest.fixture
def cluster(ruled):
    cluster = Cluster(ruled)
    if not cluster.svm.get_account(WRAPPED):
        cluster.svm.set_account(WRAPPED, Account(SOL, bytes(44) + b"\x09\1" + bytes(36), TOKEN))
    return cluster


def test_a_caller_creates_the_nonce_account_with_which_members_approve_a_payment(cluster):
    cluster.load(LIMITS)
    assert "does not permit accounts" in cluster.refusal(*cluster.create_nonce())
    cluster.load(OWN_ACCOUNTS | {"max_value": "0"}, {"approvals": 2})
    assert cluster.run(*cluster.create_nonce()) == 1_447_680 + 5000
    assert "durable nonce" in cluster.refusal(cluster.pay(5 * SOL))
    advance = system.advance_nonce_account({"nonce_pubkey": cluster.nonce, "authorized_pubkey": cluster.payer})
    stored = Hash(cluster.svm.get_account(cluster.nonce).data[40:72])
    assert cluster.run(advance, cluster.pay(5 * SOL), approved=True, blockhash=stored) == 5 * SOL + 5000


def test_members_can_approve_the_first_nonce_account(cluster):
    cluster.load({"also": ["accounts"], "approvals": 2})
    cluster.run(*cluster.create_nonce(), approved=True)


def test_a_nonce_account_of_another_is_a_payment_to_them(cluster):
    cluster.load(OWN_ACCOUNTS)
    assert f"goes to {THIEF}" in cluster.refusal(*cluster.create_nonce(THIEF))
    assert "fails: max_value" in cluster.refusal(*cluster.create_nonce(lamports=50 * SOL))
    assert "no one can tell who controls" in cluster.refusal(cluster.create_nonce()[0])


def test_a_nonce_account_is_closed_only_into_the_wallet_or_within_the_limits(cluster):
    def withdraw(to):
        return system.withdraw_nonce_account({"nonce_pubkey": cluster.nonce, "authorized_pubkey": cluster.payer,
                                              "to_pubkey": to, "lamports": 1_447_680})

    cluster.load(OWN_ACCOUNTS)
    cluster.run(*cluster.create_nonce())
    assert "fails: to" in cluster.refusal(withdraw(THIEF))
    assert cluster.run(withdraw(cluster.payer)) == 5000 - 1_447_680


def test_sol_is_wrapped_and_unwrapped(cluster):
    sync = Instruction(TOKEN, b"\x11", [writable(cluster.wrapped)])
    cluster.load(OWN_ACCOUNTS)
    assert cluster.run(cluster.create_wrapped(), cluster.pay(SOL, cluster.wrapped), sync) == SOL + 2_039_280 + 5000
    assert "instructions[0]" in cluster.refusal(cluster.close_wrapped(THIEF))
    assert cluster.run(cluster.close_wrapped(cluster.payer)) == 5000 - SOL - 2_039_280


def test_only_listed_programs_pass_unread(cluster):
    table = Pubkey.from_string("AddressLookupTab1e1111111111111111111111111")
    # An active table of the wallet, and the instruction that deactivates it.
    own = Pubkey(b"\7" * 32)
    cluster.svm.set_account(own, Account(SOL, b"\1\0\0\0" + b"\xff" * 8 + bytes(9) + b"\1" + bytes(cluster.payer)
                                         + bytes(2), table))
    unknown = Instruction(table, b"\3\0\0\0", [writable(own), readable(cluster.payer, True)])
    cluster.load(LIMITS)
    assert f"cannot read instructions[1], of the program {table}" in cluster.refusal(cluster.pay(1), unknown)
    cluster.load(LIMITS | {"programs": [str(table)]})
    assert cluster.run(cluster.pay(SOL), unknown) == SOL + 5000
    assert cluster.svm.get_account(own).data[4:12] != b"\xff" * 8
    assert "fails: programs" in cluster.refusal(Instruction(THIEF, b"", []))
    assert "in instructions[0]" in cluster.refusal(cluster.pay(1, THIEF), unknown)


def test_members_approve_any_program_and_a_change_of_authority_needs_delegate(cluster):
    approve = Instruction(TOKEN, b"\4" + (5).to_bytes(8, "little"),
                         [writable(cluster.wrapped), readable(ANN), readable(cluster.payer, True)])
    hand_over = Instruction(TOKEN, b"\6\2\1" + bytes(ANN), [writable(cluster.wrapped), readable(cluster.payer, True)])
    cluster.load(OWN_ACCOUNTS)
    cluster.run(cluster.create_wrapped())
    assert "needs delegate" in cluster.refusal(hand_over)
    cluster.load({"programs": ["*"], "approvals": 2})
    cluster.run(approve, approved=True)
    cluster.load({"allows": ["delegate"], "also": ["accounts"], "approvals": 2})
    cluster.run(cluster.create_wrapped(), hand_over, approved=True)
    assert cluster.svm.get_account(cluster.wrapped).data[32:64] == bytes(ANN)


def test_a_new_account_that_is_emptied_before_it_is_initialized_is_unread(cluster):
    create, initialize = system.create_nonce_account(cluster.payer, ANN, cluster.payer, SOL)
    empty = system.withdraw_nonce_account(
        {"nonce_pubkey": ANN, "authorized_pubkey": THIEF, "to_pubkey": THIEF, "lamports": SOL // 2})
    cluster.load(OWN_ACCOUNTS)
    assert "no one can tell who controls" in cluster.refusal(create, empty, initialize)


def test_the_wallets_own_address_does_not_become_the_nonce_account_of_another(cluster):
    cluster.load(OWN_ACCOUNTS)
    assert "the wallet's own address" in cluster.refusal(
        *system.create_nonce_account(THIEF, cluster.payer, THIEF, 1_447_680))
