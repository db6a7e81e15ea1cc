# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Tron's transactions and messages, against tronpy."""

import random

import pytest
from chain_trial import (
    UNREAD,
    action,
    compare_random,
    if_known,
    memo,
    number,
    refuses,
    replaced,
    words,
)
from signer_process import run_example
from tron_account import MESSAGES, USDT, Transaction, TronAccount, call_data
from tronpy.abi import trx_abi
from tronpy.keys import Signature, keccak256, to_base58check_address, to_raw_address

TRON, TRX = TronAccount(), 10**6
FRIEND = TRON.stranger(random.Random(0))
TOKEN_METHODS = {"transfer(address,uint256)": "pay", "approve(address,uint256)": "allow",
                 "transferFrom(address,address,uint256)": "pay"}
PRICES = {"Transfer": 1_100_000, "TransferAsset": 1_100_000, "AccountCreate": 1_100_000, "WitnessCreate": 9999 * TRX,
          "AssetIssue": 1024 * TRX, "ExchangeCreate": 1024 * TRX, "AccountPermissionUpdate": 100 * TRX}
SELECTORS = {keccak256(method.encode())[:4]: method for method in TOKEN_METHODS}


def finished(account, rng, contract):
    contract.Permission_id = rng.choice([0, 0, 0, 2, 9])
    return account.transaction(
        contract, ref_block_bytes=rng.randbytes(2), ref_block_hash=rng.randbytes(8), expiration=number(rng, 42),
        timestamp=rng.choice([0, number(rng, 42)]), fee_limit=rng.choice([0, number(rng, 40)]),
        data=rng.choice([b"", b"", words(rng, 200).encode(), rng.randbytes(9)]))


def transfer(account, rng):
    return finished(account, rng, account.contract("TransferContract", to_address=account.stranger(rng),
                                                   amount=number(rng)))


def token_call(account, rng):
    method = rng.choice([*TOKEN_METHODS])
    receivers = [account.stranger(rng) for _ in range(method.count("address"))]
    data = bytearray(call_data(method, *receivers, number(rng, 256)))
    for place in range(len(receivers)):
        data[4 + 32 * place + 11] = rng.choice([0, 0x41])
    return finished(account, rng, account.contract("TriggerSmartContract", data=bytes(data),
                                                   contract_address=rng.choice([USDT, account.stranger(rng)])))


def other_call(account, rng):
    trc10 = rng.choice([{}, {}, {"call_token_value": number(rng), "token_id": 1_002_000}])
    return finished(account, rng, account.contract(
        "TriggerSmartContract", contract_address=account.stranger(rng), call_value=rng.choice([0, number(rng)]),
        data=rng.choice([b"", rng.randbytes(4 + 32 * rng.randrange(5))]), **trc10))


def staking(account, rng):
    resource = {"resource": rng.randrange(2)}
    lending = resource | {"receiver_address": account.stranger(rng), "balance": number(rng)}
    kind, fields = rng.choice([
        ("FreezeBalanceV2", resource | {"frozen_balance": number(rng)}), ("DelegateResource", lending),
        ("DelegateResource", lending | {"lock": True, "lock_period": number(rng, 20)}),
        ("UnfreezeBalanceV2", resource | {"unfreeze_balance": number(rng)}), ("UnDelegateResource", lending),
        ("WithdrawExpireUnfreeze", {}), ("WithdrawBalance", {})])
    return finished(account, rng, account.contract(f"{kind}Contract", **fields))


def permissions(account, rng):
    return finished(account, rng, account.permissions(account.stranger(rng)))


def other_contract(account, rng):
    stranger = account.stranger(rng)
    kind, fields = rng.choice([
        ("AccountCreate", {"account_address": stranger}), ("WitnessCreate", {"url": b"witness"}),
        ("TransferAsset", {"asset_name": b"1002000", "to_address": stranger, "amount": number(rng)}),
        ("VoteWitness", {"votes": [{"vote_address": to_raw_address(stranger), "vote_count": number(rng)}] * 2}),
        ("ExchangeTransaction", {"exchange_id": 1, "token_id": b"_", "quant": number(rng), "expected": 1})])
    return finished(account, rng, account.contract(f"{kind}Contract", **fields))


def actions_of_call(call):
    contract = to_base58check_address(call.contract_address)
    actions = [action("call", contract, call.call_value or None) if call.data else
               action("pay", contract, call.call_value)]
    if method := SELECTORS.get(call.data[:4]):
        *_, receiver, amount = trx_abi.decode_single(method[method.index("("):], call.data[4:])
        actions.append(action(TOKEN_METHODS[method], receiver, amount, contract))
    return actions + [UNREAD] * bool(call.call_token_value)


def actions_of(kind, fields, owner):
    match kind.removesuffix("Contract"):
        case "Transfer":
            return [action("pay", to_base58check_address(fields.to_address), fields.amount)]
        case "TriggerSmart":
            return actions_of_call(fields)
        case "FreezeBalanceV2":
            return [action("stake", owner, fields.frozen_balance)]
        case "DelegateResource":
            return [action("stake", to_base58check_address(fields.receiver_address), fields.balance)]
        case "UnfreezeBalanceV2":
            return [action("unstake", if_known(owner), fields.unfreeze_balance)]
        case "UnDelegateResource":
            return [action("unstake", if_known(to_base58check_address(fields.receiver_address)), fields.balance)]
        case "WithdrawExpireUnfreeze" | "WithdrawBalance":
            return [action("unstake", if_known(owner))]
        case "AccountPermissionUpdate":
            return [action("delegate", if_known(to_base58check_address(fields.owner.keys[0].address)))]
    return [UNREAD]


def decode(account, transaction):
    raw = Transaction.raw.FromString(bytes.fromhex(transaction))
    contract, = raw.contract
    kind = Transaction.Contract.ContractType.Name(contract.type)
    fields = MESSAGES[kind].FromString(contract.parameter.value)
    owner = to_base58check_address(fields.owner_address)
    fee = (raw.fee_limit + 1000 * (len(account.whole(transaction, bytes(68))) + 64)
           + PRICES.get(kind.removesuffix("Contract"), 0)
           + TRX * bool(raw.data) + TRX * bool(contract.Permission_id))
    return {"from": owner, "fee": fee, "actions": actions_of(kind, fields, owner) + [memo(raw.data)] * bool(raw.data)}


@pytest.mark.random
def test_random_transactions_are_read_as_tronpy_reads_them_and_it_accepts_their_signatures(wallet):
    kinds = {transfer: 4, token_call: 5, other_call: 3, staking: 5, permissions: 1, other_contract: 2}
    assert compare_random(wallet, [TRON], kinds, decode) == {
        "pay", "allow", "call", "stake", "unstake", "delegate", "unread", "memo"}


@pytest.mark.parametrize("kind", ["AccountCreate", "TransferAsset", "WitnessCreate", "AssetIssue", "ExchangeCreate"])
def test_the_fee_of_an_unread_contract_has_the_price_of_its_type(wallet, kind):
    transaction = TRON.transaction(TRON.contract(f"{kind}Contract"), fee_limit=0)
    fee = wallet.call("/sign", chain="tron", transaction=transaction, dry_run=True)["intent"]["fee"]
    assert PRICES[kind] < int(fee["amount"]) < PRICES[kind] + TRX


def transfer_with(change=bytes, **fields):
    """A payment of 5 sun, with changed bytes in its TransferContract."""
    contract = TRON.contract("TransferContract", **{"to_address": FRIEND, "amount": 5} | fields)
    contract.parameter.value = change(contract.parameter.value)
    return contract


def bad_transactions():
    good, bad = TRON.payment(FRIEND, 5), "bad_transaction"
    mislabelled, with_provider = transfer_with(), transfer_with()
    mislabelled.type, with_provider.provider = "FreezeBalanceV2Contract", b"x"

    def inside(change):
        return TRON.transaction(transfer_with(change))

    def changed(contract, old, new):
        contract.parameter.value = replaced(contract.parameter.value, old, new)
        return TRON.transaction(contract)

    locked = TRON.contract("DelegateResourceContract", balance=5, receiver_address=FRIEND, lock=True)
    return {
        "a truth value of 2": (changed(locked, b"\x28\1", b"\x28\2"), bad, "lock", "non-canonical"),
        "an unknown type of permission": (changed(TRON.permissions(FRIEND), b"\x08\2\x10\2", b"\x08\3\x10\2"), bad,
                                          "permission type"),
        "an unknown field of a permission": (changed(TRON.permissions(FRIEND), b"owner\x20", b"owner\x40"), bad,
                                             "Permission"),
        "an unknown field": (good + "f80101", bad, "unknown"),
        "scripts": (TRON.transaction(transfer_with(), scripts=b"x"), bad, "unknown"),
        "a provider": (TRON.transaction(with_provider), bad, "unknown"),
        "an unknown field of the contract": (inside(lambda value: value + b"\x20\1"), bad, "unknown"),
        "two timestamps": (good + "7001", bad, "timestamp", "twice"),
        "two amounts": (inside(lambda value: value + b"\x18\6"), bad, "amount", "twice"),
        "two contracts": (TRON.transaction(transfer_with(), transfer_with()), bad, "contract"),
        "no contract": (TRON.transaction(), bad, "contract"),
        "the first field last": (good[8:] + good[:8], bad, "ref_block_bytes", "order"),
        "the amount first": (inside(lambda value: value[-2:] + value[:-2]), bad, "order"),
        "an overlong amount": (inside(lambda value: value[:-1] + b"\x85\0"), bad, "amount", "non-canonical"),
        "an overlong length": (replaced(good, "0a021234", "0a82001234"), bad, "non-canonical"),
        "an overlong tag": (replaced(good, "0a021234", "8a00021234"), bad, "shortest"),
        "a zero that is written": (good + "900100", bad, "fee_limit"),
        "a negative amount": (TRON.transaction(transfer_with(amount=-5)), bad, "amount"),
        "a receiver without 41": (inside(lambda value: replaced(value, b"\x12\x15\x41", b"\x12\x15\xa0")), bad,
                                  "to_address"),
        "a type that is not the parameter's": (TRON.transaction(mislabelled), bad, "type"),
        "a byte after the end": (good + "00", "trailing_bytes"),
        "a missing byte": (good[:-2], bad, "is truncated"),
        "no hexadecimal digits": ("xyz", "bad_encoding"),
        "another owner": (TRON.transaction(transfer_with(owner_address=FRIEND)), "foreign_key"),
        "another owner of an unread contract": (TRON.transaction(TRON.contract(
            "TransferAssetContract", asset_name=b"1002000", owner_address=FRIEND, to_address=TRON.address, amount=5)),
            "foreign_key"),
        "a signed transaction": (TRON.answer(good)["signed_transaction"], "already_signed"),
        "signed JSON": ({"raw_data_hex": good, "signature": [TRON.answer(good)["signature"]]}, "already_signed")}


BAD = bad_transactions()


@pytest.mark.parametrize("name", BAD)
def test_bad_input_is_refused_by_name(wallet, name):
    refuses(wallet, TRON, *BAD[name])


@pytest.mark.parametrize("message", ["hello", "0x6869", "Grüße\n" * 30])
def test_a_message_is_signed_as_tronweb_signs_it(wallet, message):
    signature = bytes.fromhex(wallet.call("/sign", chain="tron", message=message)["signature"].removeprefix("0x"))
    assert signature[64] in (27, 28)
    assert Signature(signature).recover_public_key_from_msg(message.encode()) == TRON.key.public_key


def test_the_example_works(free):
    assert "pays" in run_example(free, free.instance.url, "send_tron.py")
