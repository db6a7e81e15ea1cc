# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An account on Sui, by pysui. chain_trial.py describes it."""

import base64
import hashlib

import pysui_fastcrypto
from chain_trial import PHRASE, to_base64
from pysui.abstracts import SignatureScheme
from pysui.sui.sui_bcs import bcs
from pysui.sui.sui_common.txn_base import _SuiTransactionBase
from pysui.sui.sui_common.txn_transaction_builder import ProgrammableTransactionBuilder
from pysui.sui.sui_crypto import SuiKeyPair

GAS = bcs.Argument("GasCoin")


def pure(value):
    """A text is an address, and a number has 64 bits."""
    content = bcs.Address.from_str(value).serialize() if isinstance(value, str) else bcs.U64.encode(value)
    return bcs.BuilderArg("Pure", [*content])


def reference(place, version=1):
    return bcs.ObjectReference(bcs.Address([place] * 32), version, bcs.Digest([7] * 32))


def owned(builder, place):
    """An input that is an object of the sender."""
    return builder.input_obj_from_objarg(bcs.ObjectArg("ImmOrOwnedObject", reference(place)))


def pay(builder, to, *amounts, coin=GAS):
    parts = builder.split_coin(coin, [*map(pure, amounts)])
    builder.transfer_objects(pure(to), parts if isinstance(parts, list) else [parts])
    return builder


def move_call(builder, name, *arguments, types=()):
    package, module, function = name.split("::")
    builder.move_call(target=bcs.Address.from_str(package), module=module, function=function, arguments=[*arguments],
                      type_arguments=[*map(bcs.TypeTag.type_tag_from, types)])
    return builder


def shared(builder, address):
    argument = bcs.SharedObjectReference(bcs.Address.from_str(address), 1, True)
    return builder.input_obj_from_objarg(bcs.ObjectArg("SharedObject", argument))


class SuiAccount:
    chain, coin = "sui", ("SUI", 9)

    def __init__(self):
        public_key, secret = map(bytes, pysui_fastcrypto.keys_from_mnemonics(0, "m/44'/784'/0'/0'/0'", PHRASE))
        self.public_key, self.key = public_key, SuiKeyPair.from_pfc_bytes(SignatureScheme.ED25519, public_key, secret)
        self.address = "0x" + hashlib.blake2b(self.key.public_key.scheme_and_key(), digest_size=32).hexdigest()

    def stranger(self, rng):
        return f"0x{rng.randbytes(32).hex()}"

    def transaction(self, builder, sequence=0, coins=1, price=1000, budget=5_000_000, expiry=("None",), sender=None,
                    sponsor=None):
        sender = bcs.Address.from_str(sender or self.address)
        payer = bcs.Address.from_str(sponsor) if sponsor else sender
        gas = bcs.GasData([reference(200 + place, 1 + sequence) for place in range(coins)], payer, price, budget)
        data = bcs.TransactionDataV1(builder.finish_for_inspect(), sender, gas, bcs.TransactionExpiration(*expiry))
        return to_base64(bcs.TransactionData("V1", data).serialize())

    def payment(self, to, amount, sequence=0):
        return self.transaction(pay(ProgrammableTransactionBuilder(), to, amount), sequence)

    def unread(self):
        builder = ProgrammableTransactionBuilder()
        builder.transfer_objects(pure("0x" + "11" * 32), [owned(builder, 1)])
        return self.transaction(builder)

    def handover(self, to):
        builder = ProgrammableTransactionBuilder()
        return self.transaction(move_call(builder, "0x2::address_alias::add", shared(builder, "0xa11a5"), pure(to)))

    def answer(self, transaction):
        return {"signature": self.key.new_sign_secure(transaction),
                "transaction_id": _SuiTransactionBase.digest_from_b64str(transaction)}

    def verify(self, transaction, answer):
        signature = base64.b64decode(answer["signature"])
        digest = hashlib.blake2b(bytes(3) + base64.b64decode(transaction), digest_size=32).digest()
        assert pysui_fastcrypto.verify_pubk(0, self.public_key, to_base64(digest), to_base64(signature[1:65]))
        assert self.answer(transaction).items() <= answer.items() and "signed_transaction" not in answer
