# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A wallet under rules, whose signatures are executed in LiteSVM."""

import base64

from solders import system_program as system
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
STAKE = Pubkey.from_string("Stake11111111111111111111111111111111111111")
ANN, THIEF = Pubkey(b"\5" * 32), Pubkey(b"\6" * 32)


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
            assets=[{"symbol": "WSOL", "chain": "solana", "contract": str(WRAPPED), "decimals": 9}],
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
