# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An account on Aptos, by aptos-sdk. chain_trial.py describes it."""

import hashlib

from aptos_sdk import ed25519
from aptos_sdk.account_address import AccountAddress
from aptos_sdk.bcs import Deserializer, Serializer
from aptos_sdk.transactions import EntryFunction, ModuleId, RawTransaction, SignedTransaction, TransactionPayload
from aptos_sdk.type_tag import StructTag, TypeTag
from chain_trial import ed25519_secret
from nacl.signing import SigningKey

USDC = "0xbae207659db88bea0cbead6da0ed00aac12edcdda169e591cd41c94180b46f3b"


def long_form(address):
    return f"0x{address.address.hex()}"


def serialized(value):
    """A text is an address, and a number has 64 bits."""
    serializer = Serializer()
    if isinstance(value, list):
        serializer.sequence([*map(serialized, value)], Serializer.fixed_bytes)
    elif isinstance(value, int):
        serializer.u64(value)
    elif isinstance(value, bytes):
        serializer.to_bytes(value)
    else:
        serializer.struct(AccountAddress.from_str_relaxed(value) if isinstance(value, str) else value)
    return serializer.output()


def entry(name, *arguments, types=()):
    address, module, function = name.split("::")
    return EntryFunction(ModuleId(AccountAddress.from_str_relaxed(address), module), function,
                         [TypeTag(StructTag.from_str(each)) for each in types], [*map(serialized, arguments)])


def parsed(kind, content):
    deserializer = Deserializer(bytes.fromhex(content.removeprefix("0x")))
    value = kind.deserialize(deserializer)
    assert deserializer.remaining() == 0
    return value


def identifier(signed):
    return "0x" + hashlib.sha3_256(hashlib.sha3_256(b"APTOS::Transaction").digest() + b"\0" + signed).hexdigest()


class AptosAccount:
    chain, coin = "aptos", ("APT", 8)

    def __init__(self):
        self.key = ed25519.PrivateKey(SigningKey(ed25519_secret("m/44'/637'/0'/0'/0'")))
        self.address = long_form(AccountAddress.from_key(self.key.public_key()))

    def stranger(self, rng):
        return f"0x{rng.randbytes(32).hex()}"

    def transaction(self, payload, sequence=0, gas=2000, price=100, expiry=1_800_000_000, chain_id=1, sender=None):
        return serialized(RawTransaction(AccountAddress.from_str(sender or self.address), sequence,
                                         TransactionPayload(payload), gas, price, expiry, chain_id)).hex()

    def payment(self, to, amount, token=None, sequence=0):
        if token:
            return self.transaction(entry("0x1::primary_fungible_store::transfer", token, to, amount,
                                          types=["0x1::fungible_asset::Metadata"]), sequence)
        return self.transaction(entry("0x1::aptos_account::transfer", to, amount), sequence)

    def unread(self):
        return self.transaction(entry("0x1::delegation_pool::add_stake", USDC, 10**9))

    def handover(self, to):
        return self.transaction(entry("0x1::account::rotate_authentication_key_call", bytes.fromhex(to[2:])))

    def answer(self, transaction):
        raw = parsed(RawTransaction, transaction)
        signed = SignedTransaction(raw, raw.sign(self.key))
        return {"signature": signed.authenticator.authenticator.signature.data().hex(),
                "transaction_id": identifier(signed.bytes()), "signed_transaction": signed.bytes().hex()}

    def verify(self, transaction, answer):
        signed = parsed(SignedTransaction, answer["signed_transaction"])
        proof = signed.authenticator.authenticator
        assert signed.verify() and proof.public_key == self.key.public_key()
        assert (serialized(signed.transaction).hex(), proof.signature.data().hex(), identifier(signed.bytes())) == (
            transaction.removeprefix("0x"), answer["signature"], answer["transaction_id"])
