# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Sui's transactions, against pysui."""

import base64
import random

import pytest
from chain_trial import (
    UNREAD,
    action,
    compare,
    compare_random,
    number,
    refuses,
    refuses_every_part,
    replaced,
    to_base64,
)
from pysui.sui.sui_bcs import bcs
from pysui.sui.sui_common.txn_transaction_builder import ProgrammableTransactionBuilder as Builder
from signer_process import run_example
from sui_account import GAS, SuiAccount, move_call, owned, pay, pure, reference, shared

SUI = SuiAccount()
FRIEND, FRAMEWORK = SUI.stranger(random.Random(0)), bcs.Address.from_str("0x2")
TYPES = ["0x2::coin::Coin<0x2::sui::SUI>", "bool", "u8", "u16", "u32", "u64", "u128", "u256", "0x1"]
WITHDRAWAL = bcs.FundsWithdrawal(bcs.Reservation("Amount", 5), bcs.WithdrawalType("Balance", bcs.StructTag.sui_coin()),
                                 bcs.WithdrawFrom("SENDER"))
OTHERS = {
    "the whole gas coin": lambda builder: builder.transfer_objects(pure(FRIEND), [GAS]),
    "an object": lambda builder: builder.transfer_objects(pure(FRIEND), [owned(builder, 1)]),
    "a part of a shared coin": lambda builder: pay(builder, FRIEND, 5, coin=shared(builder, "0x5")),
    "a part of a part": lambda builder: pay(builder, FRIEND, 5, coin=builder.split_coin(GAS, [pure(9)])),
    "a part and an object": lambda builder: builder.transfer_objects(
        pure(FRIEND), [builder.split_coin(GAS, [pure(9)]), owned(builder, 1)]),
    "a merge into a shared coin": lambda builder: builder.merge_coins(shared(builder, "0x5"), [owned(builder, 1)]),
    "a call": lambda builder: move_call(builder, "0x3::pool::swap", shared(builder, "0x5"), pure(9), GAS, types=TYPES),
    "a namesake of aliases": lambda builder: move_call(builder, "0x3::address_alias::add", pure(FRIEND)),
    "a received object": lambda builder: move_call(builder, "0x3::inbox::take", builder.input_obj_from_objarg(
        bcs.ObjectArg("Receiving", reference(3)))),
    "a withdrawal": lambda builder: move_call(builder, "0x2::coin::redeem_funds",
                                              builder.input_obj_from_withdrawal(WITHDRAWAL)),
    "a vector": lambda builder: builder.make_move_vector(bcs.OptionalTypeTag(None), [owned(builder, 1)]),
    "a vector with its type": lambda builder: builder.make_move_vector(bcs.OptionalTypeTag(bcs.TypeTag("U64")), []),
    "a new package": lambda builder: builder.publish([[1] * 130, [2]], [FRAMEWORK]),
    "an upgrade": lambda builder: builder.publish_upgrade([[1, 2]], [FRAMEWORK], FRAMEWORK, owned(builder, 1))}


def finished(account, rng, builder):
    during = bcs.ValidDuring(bcs.O64(900), bcs.O64(901), bcs.O64(None), bcs.O64(rng.choice([None, 5])),
                             bcs.Digest([9] * 32), number(rng, 32))
    expiry = rng.choice([("None",), ("Epoch", number(rng, 64)), ("ValidDuring", during)])
    return account.transaction(builder, number(rng), rng.choice([1, 1, 2, int(expiry[0] != "ValidDuring")]),
                               number(rng, 20), number(rng, 64), expiry)


def with_payments(account, rng, count):
    builder = Builder(compress_inputs=rng.random() < 0.5)
    for _ in range(count):
        pay(builder, account.stranger(rng), *(rng.choice([5, number(rng, 64)]) for _ in range(rng.choice([1, 1, 3]))))
    return builder


def payments(account, rng):
    return finished(account, rng, with_payments(account, rng, rng.choice([1, 1, 2, 3])))


def one_split(account, rng):
    builder, count = Builder(), rng.randint(2, 4)
    for part in rng.sample(builder.split_coin(GAS, [pure(number(rng, 64)) for _ in range(count)]), count):
        builder.transfer_objects(pure(rng.choice([account.stranger(rng), "0x" + "00" * 31 + "05"])), [part])
    return finished(account, rng, builder)


def other(account, rng):
    builder = with_payments(account, rng, rng.randrange(2))
    rng.choice([*OTHERS.values()])(builder)
    return finished(account, rng, builder)


def alias(account, rng):
    builder, function = with_payments(account, rng, rng.randrange(2)), rng.choice(["enable", "add", "replace_all"])
    return finished(account, rng, move_call(builder, f"0x2::address_alias::{function}", shared(builder, "0xa11a5")))


def actions_of(program):
    def constant(argument):
        return bytes(program.Inputs[argument.value].value)

    of_aliases = [command.enum_name == "MoveCall" and (command.value.Package, command.value.Module) == (
        FRAMEWORK, "address_alias") for command in program.Command]
    if any(of_aliases):
        return [action("delegate")] + [UNREAD] * (not all(of_aliases))
    parts, actions = {}, []
    for place, command in enumerate(program.Command):
        if command.enum_name == "SplitCoin" and command.value.FromCoin.enum_name == "GasCoin":
            parts |= {(place, index): bcs.U64.decode_bytes(constant(amount))
                      for index, amount in enumerate(command.value.Amount)}
            continue
        if command.enum_name != "TransferObjects":
            return [UNREAD]
        for each in command.value.Objects:
            if (part := (each.value, 0) if each.enum_name == "Result" else each.value) not in parts:
                return [UNREAD]
            actions.append(action("pay", f"0x{constant(command.value.Address).hex()}", parts[part]))
    return actions


def decode(_account, transaction):
    data = bcs.TransactionData.deserialize(base64.b64decode(transaction)).value
    return {"from": data.Sender.to_address_str(), "fee": data.GasData.Budget,
            "actions": actions_of(data.TransactionKind.value)}


@pytest.mark.random
def test_random_transactions_are_read_as_pysui_reads_them_and_it_accepts_their_signatures(wallet):
    kinds = {payments: 10, one_split: 4, other: 5, alias: 1}
    assert compare_random(wallet, [SUI], kinds, decode) == {"pay", "delegate", "unread"}


@pytest.mark.parametrize("name", OTHERS)
def test_any_other_command_makes_all_unread(wallet, name):
    builder = pay(Builder(), FRIEND, 5)
    OTHERS[name](builder)
    transaction = SUI.transaction(builder)
    assert compare(wallet, SUI, transaction, decode(SUI, transaction)) == {"unread"}


def with_proposers(*places):
    """The library lacks this expiry. It is `ValidDuring`, and then perhaps an epoch and places in its committee."""
    bounds = bcs.ValidDuring(bcs.O64(900), bcs.O64(901), bcs.O64(None), bcs.O64(None), bcs.Digest([9] * 32), 7)
    proposers = b"\1" + bcs.U64.encode(900) + bytes([len(places)]) + b"".join(map(bcs.U32.encode, places))
    return base64.b64decode(SUI.payment(FRIEND, 5))[:-1] + b"\3" + bounds.serialize() + proposers


def withdrawal(source):
    builder = Builder()
    OTHERS["a withdrawal"](builder)
    own = WITHDRAWAL.serialize()
    return replaced(base64.b64decode(SUI.transaction(builder)), own, own[:-1] + source)


NEWER = {"two proposers": (with_proposers(3, 8), "pay"), "any proposer": (with_proposers()[:-10] + b"\0", "pay"),
         "a withdrawal under an allowance": (withdrawal(b"\2" + b"\7" * 32 + b"\x08" * 32), "unread")}


@pytest.mark.parametrize("name", NEWER)
def test_forms_that_are_newer_than_the_library_are_signed(wallet, name):
    content, word = NEWER[name]
    request = {"chain": "sui", "transaction": to_base64(content)}
    assert [each["action"] for each in wallet.call("/sign", dry_run=True, **request)["intent"]["actions"]] == [word]
    assert wallet.call("/sign", **request)["signature"] == SUI.key.new_sign_secure(to_base64(content))
    refuses(wallet, SUI, to_base64(content + b"\0"), "trailing_bytes")
    refuses_every_part(wallet, SUI, content, to_base64)


def bad_transactions():
    content, bad = base64.b64decode(SUI.payment(FRIEND, 5)), "bad_transaction"
    amount, split = b"\0\x08" + bcs.U64.encode(5), b"\2\2\0\1\1\0\0"
    call = base64.b64decode(SUI.transaction(move_call(Builder(), "0x3::pool::swap", types=["u64"])))
    builder = Builder()
    with_shared = base64.b64decode(SUI.transaction(move_call(builder, "0x3::pool::swap", shared(builder, "0x5"))))

    def changed(old, new, content=content):
        return to_base64(replaced(content, old, new))

    return {
        "an unknown version": (to_base64(b"\1" + content[1:]), bad, "unknown"),
        "an unknown kind": (to_base64(b"\0\x63" + content[2:]), bad, "unknown"),
        "an unknown input": (changed(amount, b"\x09" + amount[1:]), bad, "unknown"),
        "an unknown command": (changed(split, b"\2\x09" + split[2:]), bad, "unknown"),
        "an unknown argument": (changed(split, b"\2\2\x09" + split[3:]), bad, "unknown"),
        "an unknown expiry": (to_base64(content[:-1] + b"\x09"), bad, "unknown"),
        "an unknown type": (changed(b"swap\1\2", b"swap\1\x63", call), bad, "unknown"),
        "a type of Aptos": (changed(b"swap\1\2", b"swap\1\x0c", call), bad, "unknown"),
        "an unknown source of a withdrawal": (to_base64(withdrawal(b"\3")), bad, "withdrawal"),
        "an unknown access to an object": (to_base64(with_shared[:45] + b"\3" + with_shared[46:]), bad, "access"),
        "an empty list of proposers": (to_base64(with_proposers()), bad, "proposers"),
        "proposers out of order": (to_base64(with_proposers(8, 3)), bad, "proposers"),
        "types that nest without end": (changed(b"swap\1\2", b"swap\1" + b"\6" * 5000 + b"\2", call), bad),
        "an overlong length": (changed(amount, b"\0\x88\0" + amount[2:]), bad, "shortest"),
        "an overlong version": (to_base64(b"\x80\0" + content[1:]), bad, "shortest"),
        "four billion inputs": (to_base64(b"\0\0\xff\xff\xff\xff\x0f" + content[3:]), bad),
        "a byte after the end": (to_base64(content + b"\0"), "trailing_bytes"),
        "a missing byte": (to_base64(content[:-1]), bad, "is truncated"),
        "no base64": ("?!", "bad_encoding"),
        "another owner": (SUI.transaction(pay(Builder(), FRIEND, 5), sender=FRIEND), "foreign_key")}, {
        "an amount of 9 bytes": changed(amount, b"\0\x09" + amount[2:] + b"\1"),
        "an input that is not there": changed(split, split[:-2] + b"\x09\0"),
        "an address as the amount": changed(split, split[:-2] + b"\1\0")}


BAD, MISFITS = bad_transactions()


@pytest.mark.parametrize("name", BAD)
def test_bad_input_is_refused_by_name(wallet, name):
    refuses(wallet, SUI, *BAD[name])


@pytest.mark.parametrize("name", MISFITS)
def test_a_split_whose_arguments_do_not_fit_is_no_payment(wallet, name):
    answer = wallet.call("/sign", chain="sui", transaction=MISFITS[name], dry_run=True)
    assert [each["action"] for each in answer["intent"]["actions"]] == ["unread"]


def test_a_transaction_that_is_cut_anywhere_is_refused(wallet):
    refuses_every_part(wallet, SUI, base64.b64decode(SUI.payment(FRIEND, 5)), to_base64)


def test_the_example_works(free):
    assert "pays" in run_example(free, free.instance.url, "send_sui.py")
