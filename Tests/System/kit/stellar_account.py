# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An account on Stellar, by stellar-sdk. chain_trial.py describes it."""

import decimal

from chain_trial import PHRASE
from stellar_sdk import Account, Asset, Keypair, Network, StrKey, TransactionBuilder

ISSUER = "GA5ZSEJYB37JRC5AVCIA5MOP4RHTM335X2KGX3IHOJAPP5RE34K4KZVN"
XLM = Asset.native()


def units(stroops):
    return f"{decimal.Decimal(stroops).scaleb(-7):f}"


def asset(token):
    return Asset(*token.split(":")) if token else XLM


class StellarAccount:
    def __init__(self, chain="stellar"):
        self.coin = "XLM" if chain == "stellar" else "test XLM", 7
        self.chain, self.key = chain, Keypair.from_mnemonic_phrase(PHRASE)
        self.address = self.key.public_key
        self.network = Network.PUBLIC_NETWORK_PASSPHRASE if chain == "stellar" else Network.TESTNET_NETWORK_PASSPHRASE

    def stranger(self, rng):
        return StrKey.encode_ed25519_public_key(rng.randbytes(32))

    def builder(self, sequence=0, source=None, fee=100):
        account = Account(source or self.address, 10**15 + sequence)
        return TransactionBuilder(account, self.network, fee).add_time_bounds(0, 1_800_000_000)

    def payment(self, to, amount, token=None, memo=None, sequence=0):
        builder = self.builder(sequence).append_payment_op(to, asset(token), units(amount))
        if memo:
            builder.add_id_memo(int(memo)) if memo.isdigit() else builder.add_text_memo(memo)
        return builder.build().to_xdr()

    def trust_line(self, token):
        return self.builder().append_change_trust_op(asset(token), "1000").build().to_xdr()

    def trade(self, to, amount, token):
        builder = self.builder().append_path_payment_strict_receive_op(to, XLM, units(amount), asset(token), "1", [])
        return builder.build().to_xdr()

    def unread(self):
        return self.builder().append_manage_sell_offer_op(XLM, Asset("USDC", ISSUER), "5", "0.25").build().to_xdr()

    def handover(self, to):
        return self.builder().append_account_merge_op(to).build().to_xdr()

    def envelope(self, transaction):
        return TransactionBuilder.from_xdr(transaction, self.network)

    def answer(self, transaction):
        envelope = self.envelope(transaction)
        envelope.sign(self.key)
        return {"signature": envelope.signatures[-1].signature.hex(), "transaction_id": envelope.hash_hex(),
                "signed_transaction": envelope.to_xdr()}

    def verify(self, transaction, answer):
        envelope = self.envelope(answer["signed_transaction"])
        digest, signature = envelope.hash(), envelope.signatures.pop()
        self.key.verify(digest, signature.signature)
        assert (envelope.to_xdr(), digest.hex(), signature.signature.hex(), signature.signature_hint) == (
            transaction, answer["transaction_id"], answer["signature"], self.key.signature_hint())
