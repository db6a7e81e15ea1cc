# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Transactions of Aptos, against aptos-sdk."""

import random

import pytest
from aptos_account import USDC, AptosAccount, entry, long_form, parsed, serialized
from aptos_sdk.account_address import AccountAddress
from aptos_sdk.bcs import Deserializer
from aptos_sdk.transactions import EntryFunction, RawTransaction, Script, ScriptArgument
from chain_trial import (
    UNREAD,
    action,
    compare_random,
    number,
    refuses,
    refuses_every_part,
    replaced,
)
from signer_process import run_example

APTOS = AptosAccount()
FRIEND, APT = APTOS.stranger(random.Random(0)), "0x1::aptos_coin::AptosCoin"
# What names the asset of each function: nothing, a type, or the first argument.
TRANSFERS = {
    "aptos_account::transfer": None, "aptos_account::batch_transfer": None, "coin::transfer": "type",
    "aptos_account::transfer_coins": "type", "aptos_account::batch_transfer_coins": "type",
    "aptos_account::transfer_fungible_assets": "object", "aptos_account::batch_transfer_fungible_assets": "object",
    "primary_fungible_store::transfer": "object"}
HANDOVERS = [
    "account::rotate_authentication_key", "account::rotate_authentication_key_call",
    "account::rotate_authentication_key_from_public_key", "account::rotate_authentication_key_with_rotation_capability",
    "account::offer_rotation_capability", "account::offer_signer_capability",
    "account::upsert_ed25519_backup_key_on_keyless_account", "account_abstraction::add_authentication_function",
    "multisig_account::create_with_existing_account", "multisig_account::create_with_existing_account_call",
    "multisig_account::create_with_existing_account_and_revoke_auth_key", "multisig_account::add_owners",
    "multisig_account::remove_owner", "multisig_account::swap_owners_and_update_signatures_required",
    "multisig_account::update_signatures_required"]


def finished(account, rng, payload):
    return rng.choice(["", "0x"]) + account.transaction(
        payload, number(rng, 64) - 1, number(rng, 64), number(rng, 64), number(rng, 64), rng.choice([1, 2, 200]))


def transfer(account, rng):
    name, stranger = rng.choice([*TRANSFERS]), account.stranger(rng)
    count = rng.randint(1, 5)
    receivers = [rng.choice([account.stranger(rng), f"{number(rng, 255):#x}"]) for _ in range(count)]
    arguments, types = [receivers, [number(rng, 64) for _ in receivers]], []
    if "batch" not in name:
        arguments = [each[0] for each in arguments]
    if TRANSFERS[name] == "type":
        types = [rng.choice([APT, APT, f"{stranger}::asset::USDT", "0x2::aptos_coin::AptosCoin"])]
    if TRANSFERS[name] == "object":
        arguments.insert(0, rng.choice(["0xa", "0xb", USDC, stranger]))
        types = ["0x1::fungible_asset::Metadata"] * name.startswith("primary")
    return finished(account, rng, entry(f"0x1::{name}", *arguments, types=types))


def handover(account, rng):
    return finished(account, rng, entry(f"0x1::{rng.choice(HANDOVERS)}", rng.randbytes(32)))


def other_function(account, rng):
    name = rng.choice(["0x1::delegation_pool::add_stake", "0x1::aptos_account::transfer_", "0x1::object::transfer",
                       "0x2::aptos_account::transfer", f"{account.stranger(rng)}::account::rotate_authentication_key"])
    types = rng.sample([APT, f"0x5::pool::Share<{APT}, 0x5::a::B<0x5::c::D>>"], rng.randrange(3))
    return finished(account, rng, entry(name, account.stranger(rng), number(rng), types=types))


def script(account, rng):
    values = [7, number(rng, 64), number(rng, 128), AccountAddress(rng.randbytes(32)), rng.randbytes(200), True]
    arguments = [ScriptArgument(*pair) for pair in rng.sample([*enumerate(values)], rng.randrange(7))]
    types = entry("0x1::a::b", types=[APT] * rng.randrange(3)).ty_args
    return finished(account, rng, Script(rng.randbytes(number(rng, 11)), types, arguments))


def payments(name, call):
    *first, receivers, amounts = map(Deserializer, call.args)
    asset = "coin"
    if TRANSFERS[name] == "type" and str(kind := call.ty_args[0].value) != APT:
        asset = f"{long_form(kind.address)}::{kind.module}::{kind.name}"
    if TRANSFERS[name] == "object" and str(metadata := AccountAddress.deserialize(*first)) != "0xa":
        asset = long_form(metadata)
    pairs = (zip(receivers.sequence(AccountAddress.deserialize), amounts.sequence(Deserializer.u64))
             if "batch" in name else [(AccountAddress.deserialize(receivers), amounts.u64())])
    return [action("pay", long_form(receiver), amount, asset) for receiver, amount in pairs]


def decode(_account, transaction):
    raw = parsed(RawTransaction, transaction)
    call = raw.payload.value
    name = isinstance(call, EntryFunction) and f"{call.module}::{call.function}".removeprefix("0x1::")
    actions = payments(name, call) if name in TRANSFERS else [action("delegate") if name in HANDOVERS else UNREAD]
    return {"from": long_form(raw.sender), "chain_id": raw.chain_id, "actions": actions,
            "fee": raw.max_gas_amount * raw.gas_unit_price}


@pytest.mark.random
def test_random_transactions_are_read_as_aptos_sdk_reads_them_and_it_accepts_their_signatures(wallet):
    kinds = {transfer: 14, handover: 2, other_function: 2, script: 2}
    assert compare_random(wallet, [APTOS], kinds, decode) == {"pay", "delegate", "unread"}


def actions(wallet, transaction):
    return wallet.call("/sign", chain="aptos", transaction=transaction, dry_run=True)["intent"]["actions"]


def test_a_transfer_of_a_multisig_account_is_unread(wallet):
    """The library has no such payload: it is the account, and an optional entry function."""
    call = serialized(entry("0x1::aptos_account::transfer", FRIEND, 5)).hex()
    for inner in "00", "0100" + call:
        transaction = replaced(APTOS.payment(FRIEND, 5), "02" + call, "03" + USDC[2:] + inner)
        assert [each["action"] for each in actions(wallet, transaction)] == ["unread"]


TRANSFER = serialized(entry("0x1::aptos_account::transfer", FRIEND, 5)).hex()
ADD_OWNER = serialized(entry("0x1::multisig_account::add_owner", FRIEND)).hex()
SWAP = serialized(entry("0x5::pool::swap")).hex()[:-4]
FACTORS = "00" + serialized(200).hex() * 2
SIGNED = "06" + "".join(f"{10 + place:02x}" + "ff" * 2**place for place in range(6))
# Payloads that the library lacks, and their actions.
NEWER = {
    "a nonce": ("040001" + TRANSFER + "000001" + "07" * 8, ["pay"]),
    "the second configuration": ("040001" + TRANSFER + "01000000", ["pay"]),
    "higher limits by its pool": ("040001" + TRANSFER + "0100000100" + FACTORS, ["pay", "unread"]),
    "higher limits by a named pool": ("040001" + TRANSFER + "0100000102" + USDC[2:] + FACTORS, ["pay", "unread"]),
    "the second configuration of a multisig account": ("040001" + TRANSFER + "0101" + USDC[2:] + "0000", ["unread"]),
    "a script of a multisig account": ("03" + USDC[2:] + "0101" + "01aa0000", ["unread"]),
    "a new owner of a multisig account": ("03" + USDC[2:] + "0100" + ADD_OWNER, ["delegate", "unread"]),
    "arguments with a sign": ("00" + "01aa00" + SIGNED, ["unread"]),
    "types with a sign": ("02" + SWAP + "060c0d0e0f1011" + "00", ["unread"]),
    "the type of a function": ("02" + SWAP + "01" + "0b" + "0200020104" + "01020c" + "03" + "00", ["unread"])}


def with_payload(payload):
    return replaced(APTOS.payment(FRIEND, 5), "02" + TRANSFER, payload)


@pytest.mark.parametrize("name", NEWER)
def test_payloads_that_are_newer_than_the_library_are_read(wallet, name):
    payload, words = NEWER[name]
    transaction = with_payload(payload)
    assert [each["action"] for each in actions(wallet, transaction)] == words
    refuses(wallet, APTOS, transaction + "0000", "trailing_bytes")
    refuses_every_part(wallet, APTOS, bytes.fromhex(transaction), bytes.hex)


def test_coins_that_differ_only_in_their_type_arguments_have_no_common_name(wallet):
    first, second = (actions(wallet, APTOS.transaction(entry(
        "0x1::coin::transfer", FRIEND, 5, types=[f"0x5::pool::Share<0x5::coins::{name}>"])))[0] for name in "AB")
    assert first.get("asset") in (None, "token") or first["asset"] != second["asset"]


def bad_transactions():
    good, bad = APTOS.payment(FRIEND, 5), "bad_transaction"
    name, amount = b"\x08transfer".hex(), "08" + serialized(5).hex()
    coins = APTOS.transaction(entry("0x1::coin::transfer", FRIEND, 5, types=[APT]))
    return {
        "an unknown payload": (good[:80] + "09" + good[82:], bad, "payload", "unknown"),
        "an unknown type": (replaced(coins, name + "0107", name + "0163"), bad, "unknown"),
        "types that nest without end": (replaced(coins, name + "0107", name + "01" + "06" * 5000 + "07"), bad),
        "functions that nest without end": (with_payload("02" + SWAP + "01" + "0b0102" * 5000), bad, "deep"),
        "an unknown parameter": (with_payload("02" + SWAP + "01" + "0b010302"), bad, "unknown", "parameter"),
        "an unknown configuration": (with_payload("040001" + TRANSFER + "02000000"), bad, "configuration"),
        "an unknown request": (with_payload("040001" + TRANSFER + "0100000103" + FACTORS), bad, "higher limits"),
        "a truth value of 2": (with_payload("00" + "01aa00" + "010502"), bad, "boolean value"),
        "an encrypted payload": (with_payload("0500" + "ab" * 200), "not_supported", "encrypted"),
        "an overlong payload number": (good[:80] + "8200" + good[82:], bad, "shortest"),
        "an overlong length": (replaced(good, name, "8800" + name[2:]), bad, "shortest"),
        "four billion arguments": (replaced(good, name + "0002", name + "00ffffffff0f"), bad),
        "a name that is no identifier": (replaced(good, name, b"\x08trans\nfe".hex()), bad),
        "a byte after the end": (good + "02", "trailing_bytes"),
        "a missing byte": (good[:-2], bad, "is truncated"),
        "no hexadecimal digits": ("xyz", "bad_encoding"),
        "another owner": (APTOS.transaction(entry("0x1::aptos_account::transfer", FRIEND, 5), sender=FRIEND),
                          "foreign_key"),
        "a signed transaction": (APTOS.answer(good)["signed_transaction"], "already_signed"),
        "an amount of 9 bytes": (replaced(good, amount, "09" + amount[2:] + "01"), "trailing_bytes"),
        "a third argument": (APTOS.transaction(entry("0x1::aptos_account::transfer", FRIEND, 5, 6)), bad,
                             "wrong number of arguments"),
        "more amounts than receivers": (
            APTOS.transaction(entry("0x1::aptos_account::batch_transfer", [FRIEND], [5, 6])), bad,
            "one amount for each recipient")}


BAD = bad_transactions()


@pytest.mark.parametrize("name", BAD)
def test_bad_input_is_refused_by_name(wallet, name):
    refuses(wallet, APTOS, *BAD[name])


def test_a_transfer_of_a_coin_without_its_type_is_unread(wallet):
    typeless = APTOS.transaction(entry("0x1::coin::transfer", FRIEND, 5))
    assert [each["action"] for each in actions(wallet, typeless)] == ["unread"]


def test_a_transaction_that_is_cut_anywhere_is_refused(wallet):
    refuses_every_part(wallet, APTOS, bytes.fromhex(APTOS.payment(FRIEND, 5)), bytes.hex)


def test_the_example_works(free):
    assert "pays" in run_example(free, free.instance.url, "send_aptos.py")
