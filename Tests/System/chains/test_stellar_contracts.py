# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Stellar's smart contracts and fee bumps stay unread, but their ends are found. stellar-sdk builds them."""

import base64
import enum
import inspect
import random

import pytest
import stellar_sdk as sdk
from chain_trial import COUNT, UNREAD, compare, refuses, refuses_every_part, replaced, to_base64
from stellar_account import ISSUER, XLM, StellarAccount
from stellar_sdk import scval, xdr

STELLAR = StellarAccount()
FRIEND, CONTRACT = STELLAR.stranger(random.Random(0)), sdk.StrKey.encode_contract(b"\5" * 32)
ASSETS = [XLM, sdk.Asset("USDC", ISSUER), sdk.Asset("LONGNAME", ISSUER)]
DEEPEST = 64


class Grammar:
    """Makes random values of the library's types from their constructors, and notes the cases that it chose."""

    def __init__(self, rng, chosen):
        self.rng, self.chosen = rng, chosen

    def make(self, name, depth=0):
        rng = self.rng
        if name.endswith(" | None"):
            return self.make(name.removesuffix(" | None"), depth) if rng.random() < 0.8 else None
        if name.startswith("list["):
            return [self.make(name[5:-1], depth + 1) for _ in range(rng.randrange(4) if depth < 3 else 0)]
        plain = {"bool": rng.random() < 0.5, "int": rng.randrange(2**31), "bytes": rng.randbytes(rng.randrange(33)),
                 "Hash": xdr.Hash(rng.randbytes(32)), "Uint256": xdr.Uint256(rng.randbytes(32)),
                 "AlphaNum4": ASSETS[1].to_xdr_object().alpha_num4, "AlphaNum12": ASSETS[2].to_xdr_object().alpha_num12,
                 "ExtensionPoint": xdr.ExtensionPoint(0)}
        if name in plain:
            return plain[name]
        if name == "Asset":
            return rng.choice(ASSETS).to_xdr_object()
        kind = getattr(xdr, name)
        if issubclass(kind, enum.Enum):
            case = rng.choice([*kind])
            self.chosen.setdefault(kind, set()).add(case.name)
            return case
        fields = {field: each.annotation for field, each in inspect.signature(kind).parameters.items()}
        if "type" in fields or "v" in fields:
            return self.union(kind, fields, depth)
        return kind(*(self.make(each, depth) for each in fields.values()))

    def union(self, kind, fields, depth):
        """The library's error names the field that a case needs. Lists and maps in values may be absent."""
        value = kind(self.rng.randrange(2) if "v" in fields else self.make(fields["type"]))
        try:
            value.to_xdr_bytes()
        except ValueError as error:
            field = str(error).split()[0]
            setattr(value, field, self.make(fields[field].removesuffix(" | None"), depth))
        if kind is xdr.SCVal and (field := value.type.name[4:].lower()) in ("vec", "map"):
            setattr(value, field, self.make(fields[field], depth))
        return value


def call(*arguments):
    return STELLAR.builder().append_invoke_contract_function_op(CONTRACT, "swap", arguments).build()


def random_contract(rng, chosen):
    grammar, envelope = Grammar(rng, chosen), call().to_xdr_object()
    kinds = xdr.OperationType
    envelope.v1.tx.operations[0].body = rng.choice([
        *[xdr.OperationBody(kinds.INVOKE_HOST_FUNCTION,
                            invoke_host_function_op=grammar.make("InvokeHostFunctionOp"))] * 18,
        xdr.OperationBody(kinds.EXTEND_FOOTPRINT_TTL, extend_footprint_ttl_op=grammar.make("ExtendFootprintTTLOp")),
        xdr.OperationBody(kinds.RESTORE_FOOTPRINT, restore_footprint_op=grammar.make("RestoreFootprintOp"))])
    if rng.random() < 0.8:
        envelope.v1.tx.ext = xdr.TransactionExt(1, grammar.make("SorobanTransactionData"))
    return envelope


def bumped(envelope, signers=1):
    """The library's builder would want a fee that fits the resources."""
    inner = STELLAR.envelope(envelope.to_xdr())
    for place in range(signers):
        inner.sign(sdk.Keypair.from_raw_ed25519_seed(bytes([place]) * 32))
    return sdk.FeeBumpTransactionEnvelope(sdk.FeeBumpTransaction(STELLAR.address, 500, inner), STELLAR.network)


def is_unread(wallet, transaction):
    fee = STELLAR.envelope(transaction).transaction.fee
    return compare(wallet, STELLAR, transaction, {"from": STELLAR.address, "fee": fee, "actions": [UNREAD]})


@pytest.mark.random
def test_the_end_of_every_random_contract_and_of_its_fee_bump_is_found(wallet):
    chosen = {}
    for seed in range(max(COUNT // 2, 200)):
        rng = random.Random(seed)
        envelope = random_contract(rng, chosen)
        transaction = (bumped(envelope, rng.randrange(4)) if seed % 4 == 0 else envelope).to_xdr()
        assert is_unread(wallet, transaction)
        content = base64.b64decode(transaction)
        refuses(wallet, STELLAR, to_base64(content + bytes(4)), "trailing_bytes")
        refuses(wallet, STELLAR, to_base64(content[:rng.randrange(1, len(content))]), "bad_transaction", "is truncated")
    for kind in (xdr.SCValType, xdr.SCAddressType, xdr.HostFunctionType, xdr.SorobanCredentialsType,
                 xdr.SorobanAuthorizedFunctionType, xdr.ContractExecutableType, xdr.LedgerEntryType):
        assert chosen[kind] == {case.name for case in kind}


def test_a_fee_bump_of_a_contract_that_is_cut_anywhere_is_refused(wallet):
    envelope = STELLAR.builder().append_payment_to_contract_op(CONTRACT, ASSETS[1], "3").build()
    refuses_every_part(wallet, STELLAR, base64.b64decode(bumped(envelope).to_xdr()), to_base64)


def test_a_fee_bump_does_not_sign_the_hand_over_inside_it(wallet):
    transaction = bumped(STELLAR.envelope(STELLAR.handover(FRIEND)), signers=0).to_xdr()
    assert is_unread(wallet, transaction)
    signed = STELLAR.envelope(wallet.call("/sign", chain="stellar", transaction=transaction)["signed_transaction"])
    inner = signed.transaction.inner_transaction_envelope
    assert inner.signatures == []
    with pytest.raises(sdk.exceptions.BadSignatureError):
        STELLAR.key.verify(inner.hash(), signed.signatures[0].signature)


def nested(kind, depth):
    """A call with values, calls or delegates that are this deep."""
    void, no_call = scval.to_void().to_xdr_bytes(), bytes(4) + b"\0\0\0\1" + b"\5" * 32 + bytes(8)
    one, address = b"\0\0\0\1", sdk.Address(CONTRACT).to_xdr_sc_address().to_xdr_bytes()
    signer = b"\0\0\0\3" + address + bytes(12) + void
    arguments, entries = {
        "lists": (one + (b"\0\0\0\x10" + one + one) * (depth - 1) + void, bytes(4)),
        "maps": (one + (b"\0\0\0\x11" + one + one + void) * (depth - 1) + void, bytes(4)),
        "calls": (bytes(4), one + bytes(4) + one.join([no_call] * depth) + bytes(4)),
        "delegates": (bytes(4), one + signer + (one + address + void) * depth + bytes(4) + no_call + bytes(4))}[kind]
    return to_base64(replaced(base64.b64decode(call().to_xdr()), b"swap" + bytes(8), b"swap" + arguments + entries))


@pytest.mark.parametrize("kind", ["lists", "maps", "calls", "delegates"])
def test_the_depth_is_limited(wallet, kind):
    assert wallet.call("/sign", chain="stellar", transaction=nested(kind, DEEPEST))["signature"]
    refuses(wallet, STELLAR, nested(kind, DEEPEST + 1), "bad_transaction", "more than 64 levels deep")


def bad_transactions():
    content = base64.b64decode(call(scval.to_bool(True), scval.to_string("hello")).to_xdr())
    bump, truth = base64.b64decode(bumped(call()).to_xdr()), b"swap\0\0\0\2" + bytes(4) + b"\0\0\0\1"
    two = STELLAR.builder().append_payment_op(FRIEND, XLM, "5").append_operation(call().transaction.operations[0])
    return {
        "an unknown value": (replaced(content, b"\x0e\0\0\0\5hello", b"\x63\0\0\0\5hello"), "unknown", "operations[0]"),
        "a truth value of 2": (replaced(content, truth, truth[:-1] + b"\2"), "boolean value"),
        "padding that is not zero": (replaced(content, b"hello\0\0\0", b"hello\0\0\1"), "padding"),
        "four billion arguments": (replaced(content, b"swap\0\0\0\2", b"swap" + b"\xff" * 4), "is truncated"),
        "an unknown extension": (content[:-5] + b"\2" + bytes(4), "unknown extension", "in the resources"),
        "a payment beside a contract": (base64.b64decode(two.build().to_xdr()), "with other operations"),
        "a fee bump in a fee bump": (bump[:48] + bump + bytes(8), "envelope type", "the inner transaction"),
        "an unknown extension of a fee bump": (bump[:-5] + b"\1" + bytes(4), "unknown extension"),
        "21 inner signatures": (bump[:-84] + b"\0\0\0\x15" + bump[-80:-8] * 21 + bytes(8), "maximum length of 20")}


BAD = bad_transactions()


@pytest.mark.parametrize("name", BAD)
def test_bad_input_is_refused_by_name(wallet, name):
    content, *says = BAD[name]
    refuses(wallet, STELLAR, to_base64(content), "bad_transaction", *says)


@pytest.mark.parametrize("envelope", [call(), bumped(call())], ids=["a contract", "a fee bump"])
def test_a_signed_one_is_refused(wallet, envelope):
    refuses(wallet, STELLAR, STELLAR.answer(envelope.to_xdr())["signed_transaction"], "already_signed")
