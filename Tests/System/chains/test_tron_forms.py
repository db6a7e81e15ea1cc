# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What tronpy, TronWeb and nodes print is signed as the bytes that it stands for."""

import hashlib
import random

import pytest
from chain_trial import COUNT, number, refuses, words
from tron_account import MESSAGES, USDT, Transaction, TronAccount, call_data
from tronpy import Tron
from tronpy.keys import to_base58check_address, to_hex_address
from tronpy.providers import HTTPProvider

TRON = TronAccount()
FRIEND = TRON.stranger(random.Random(0))
CHOICES = {"BANDWIDTH": 0, "ENERGY": 1, "TRON_POWER": 2, "Owner": 0, "Witness": 1, "Active": 2}


class Node(HTTPProvider):
    """Answers tronpy's two questions, with the id that protobuf gives."""

    def make_request(self, method, params=None):
        if method == "wallet/getsignweight":
            return {"transaction": {"transaction": {"txID": hashlib.sha256(encoded(params["raw_data"])).hexdigest()}},
                    "permission": {"keys": [{"address": to_hex_address(TRON.address), "weight": 1}]}}
        return {"solidityBlock": f"Num:7,ID:{bytes(range(32)).hex()}"}


TRX = Tron(Node("http://127.0.0.1:1")).trx


def plain(value, name=""):
    """A value of the JSON, as protobuf takes it."""
    if isinstance(value, dict):
        return {key: plain(part, key) for key, part in value.items()}
    if isinstance(value, list):
        return [*map(plain, value)]
    if not isinstance(value, str) or name == "permission_name":
        return value
    return CHOICES[value] if value in CHOICES else bytes.fromhex(value)


def encoded(raw):
    written, = raw["contract"]
    contract = Transaction.Contract(type=written["type"], Permission_id=written.get("Permission_id"))
    contract.parameter.type_url = written["parameter"]["type_url"]
    contract.parameter.value = MESSAGES[written["type"]](**plain(written["parameter"]["value"])).SerializeToString()
    others = {name: plain(value) for name, value in raw.items() if name != "contract"}
    return Transaction.raw(contract=[contract], **others).SerializeToString()


def call(rng):
    return TRX._build_transaction("TriggerSmartContract", {
        "owner_address": to_hex_address(TRON.address), "contract_address": to_hex_address(USDT),
        "data": call_data("transfer(address,uint256)", FRIEND, number(rng, 256)).hex(),
        "call_value": rng.choice([0, number(rng)]), "call_token_value": rng.choice([0, 5]),
        "token_id": rng.choice([0, 1_002_000])})


def builders(rng):
    own, other, resource = TRON.address, TRON.stranger(rng), rng.choice(["ENERGY", "BANDWIDTH"])

    def permission(**fields):
        return {"permission_name": words(rng, 20), "threshold": 1, "keys": [{"address": other, "weight": 2}]} | fields

    return [
        TRX.transfer(own, other, number(rng)), call(rng), TRX.freeze_balance(own, number(rng), resource),
        TRX.unfreeze_balance(own, resource, unfreeze_balance=number(rng)), TRX.withdraw_stake_balance(own),
        TRX.delegate_resource(own, other, number(rng), resource, rng.random() < 0.5, rng.choice([None, 9])),
        TRX.undelegate_resource(own, other, number(rng), resource), TRX.withdraw_rewards(own),
        TRX.account_permission_update(own, {
            "owner": permission(type=0), "witness": rng.choice([None, permission(type=1, id=1)]),
            "actives": [permission(type=rng.choice([2, "Active"]), id=2, operations=rng.randbytes(32).hex())]})]


def visible(value, name=""):
    """With the addresses of `"visible":true`."""
    if isinstance(value, dict):
        return {key: visible(part, key) for key, part in value.items()}
    if isinstance(value, list):
        return [*map(visible, value)]
    return to_base58check_address(value) if name.endswith("address") else value


def sign(wallet, transaction):
    return wallet.call("/sign", chain="tron", transaction=transaction)


@pytest.mark.random
def test_every_form_of_a_random_transaction_is_signed_as_its_bytes(wallet):
    for seed in range(max(9, COUNT // 4)):
        rng = random.Random(seed)
        builder = builders(rng)[seed % 9].permission_id(rng.choice([0, 2])).fee_limit(rng.choice([0, number(rng, 40)]))
        printed = builder.memo(rng.choice(["", words(rng, 200)])).build().to_json()
        raw = encoded(printed["raw_data"])
        # As createTransaction in TronWeb's TransactionBuilder/helper.ts, and as its triggerSmartContract.
        web = {"visible": False, "txID": printed["txID"], "raw_data_hex": raw.hex(), "raw_data": printed["raw_data"]}
        whole = Transaction(raw_data=Transaction.raw.FromString(raw)).SerializeToString().hex()
        for form in printed, web, {"result": {"result": True}, "transaction": visible(web) | {"visible": True}}, whole:
            TRON.verify(raw.hex(), sign(wallet, form))


def test_the_id_is_the_one_that_tronpy_computes_without_a_node(wallet):
    for builder in builders(random.Random(1))[:2]:
        built = builder.build(offline=True, ref_block_id="ab" * 32)
        assert sign(wallet, built.to_json())["transaction_id"] == built.txid


def test_a_type_that_is_not_read_is_signed_only_with_its_bytes(wallet):
    printed = TRX.asset_transfer(TRON.address, FRIEND, 5, 1_002_000).build().to_json()
    assert "raw_data_hex" in wallet.refuses("not_supported", "/sign", chain="tron", transaction=printed)["hint"]
    raw = encoded(printed["raw_data"]).hex()
    TRON.verify(raw, sign(wallet, printed | {"raw_data_hex": raw}))


def bad_forms():
    def payment(raw=(), contract=(), **value):
        printed = TRX.transfer(TRON.address, FRIEND, 5).build().to_json()["raw_data"]
        printed["contract"][0]["parameter"]["value"].update(value)
        printed["contract"][0].update(contract)
        return {"raw_data": printed | dict(raw)}

    bad, good = "bad_transaction", payment()
    raw = encoded(good["raw_data"])
    whole = Transaction(raw_data=Transaction.raw.FromString(raw)).SerializeToString().hex()
    with_memo = TRX.transfer(TRON.address, FRIEND, 5).memo("7").build(offline=True, ref_block_id="ab" * 32)
    return {
        "another id": (good | {"txID": "00" * 32}, bad, "txID"),
        "an id without the memo": (with_memo.to_json(), bad, "txID"),
        "other bytes": (payment(amount=6) | {"raw_data_hex": raw.hex()}, bad, "raw_data_hex"),
        "a payment with unread bytes": (good | {"raw_data_hex": TRON.unread()}, bad, "raw_data_hex"),
        "an unread type with a payment's bytes": (
            payment(contract={"type": "VoteWitnessContract"}) | {"raw_data_hex": raw.hex()}, bad, "raw_data_hex"),
        "a field beside raw_data": (good | {"fee_limit": 5}, "unknown_field", "transaction.fee_limit"),
        "a field of raw_data": (payment({"scripts": "00"}), "unknown_field", "raw_data.scripts"),
        "a field of the contract": (payment(contract={"provider": "00"}), "unknown_field", "contract[0].provider"),
        "a field of another type": (payment(call_value=1), "unknown_field", "value.call_value"),
        "a negative amount": (payment(amount=-5), "out_of_range", "amount"),
        "an amount of 64 bits": (payment(amount=2**63), "out_of_range", "amount"),
        "a short address": (payment(to_address="11" * 20), bad, "to_address"),
        "two contracts": (payment({"contract": good["raw_data"]["contract"] * 2}), "out_of_range", "contract"),
        "no contract": (payment({"contract": []}), bad, "contract"),
        "no raw_data": ({"visible": True}, "missing_field", "raw_data"),
        "a whole transaction with a result": (whole + "2a00", bad, "unknown field in Transaction")}


def test_a_bad_form_is_refused_by_name(wallet, subtests):
    for name, row in bad_forms().items():
        with subtests.test(name):
            refuses(wallet, TRON, *row)
