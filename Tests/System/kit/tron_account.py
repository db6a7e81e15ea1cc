# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An account on Tron, by tronpy. chain_trial.py describes it."""

import hashlib

from chain_trial import secp256k1_secret
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from tronpy.abi import trx_abi
from tronpy.keys import PrivateKey, Signature, keccak256, to_base58check_address, to_raw_address
from tronpy.proto import tron_pb2

Transaction, USDT = tron_pb2.Transaction, "TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t"
# tronpy leaves these to a node. Their fields are numbered from 1, as in core/contract of tronprotocol/protocol.
MORE_MESSAGES = {
    "FreezeBalanceV2Contract": "bytes owner_address, int64 frozen_balance, int32 resource",
    "UnfreezeBalanceV2Contract": "bytes owner_address, int64 unfreeze_balance, int32 resource",
    "DelegateResourceContract":
        "bytes owner_address, int32 resource, int64 balance, bytes receiver_address, bool lock, int64 lock_period",
    "UnDelegateResourceContract": "bytes owner_address, int32 resource, int64 balance, bytes receiver_address",
    "WithdrawExpireUnfreezeContract": "bytes owner_address",
    "WithdrawBalanceContract": "bytes owner_address",
    "Key": "bytes address, int64 weight",
    "Permission":
        "int32 type, int32 id, string permission_name, int64 threshold, int32 parent_id, bytes operations, Key keys",
    "AccountPermissionUpdateContract": "bytes owner_address, Permission owner, Permission witness, Permission actives",
    "Vote": "bytes vote_address, int64 vote_count",
    "VoteWitnessContract": "bytes owner_address, Vote votes",
    "WitnessCreateContract": "bytes owner_address, bytes url",
    "AssetIssueContract": "bytes owner_address, bytes name",
    "ExchangeCreateContract": "bytes owner_address, bytes first_token_id",
    "ExchangeTransactionContract":
        "bytes owner_address, int64 exchange_id, bytes token_id, int64 quant, int64 expected"}


def message_classes():
    file, Field = descriptor_pb2.FileDescriptorProto(name="more", syntax="proto3"), descriptor_pb2.FieldDescriptorProto
    for name, fields in MORE_MESSAGES.items():
        message = file.message_type.add(name=name)
        for place, (kind, field) in enumerate(map(str.split, fields.split(", ")), 1):
            form = {"type_name": kind} if kind in MORE_MESSAGES else {"type": f"TYPE_{kind.upper()}"}
            message.field.append(Field(name=field, number=place, label="LABEL_REPEATED" if field in (
                "keys", "actives", "votes") else "LABEL_OPTIONAL", **form))
    return message_factory.GetMessages([file], descriptor_pool.DescriptorPool()) | {
        name: getattr(tron_pb2, name) for name in tron_pb2.DESCRIPTOR.message_types_by_name}


MESSAGES = message_classes()


def call_data(method, *arguments):
    return keccak256(method.encode())[:4] + trx_abi.encode_single(method[method.index("("):], arguments)


class TronAccount:
    chain, coin = "tron", ("TRX", 6)

    def __init__(self):
        self.key = PrivateKey(secp256k1_secret(195))
        self.address = self.key.public_key.to_base58check_address()

    def stranger(self, rng):
        return to_base58check_address(b"\x41" + rng.randbytes(20))

    def contract(self, kind, **fields):
        """Fields that end in `address` take the form T…."""
        fields = {name: to_raw_address(value) if name.endswith("address") else value
                  for name, value in ({"owner_address": self.address} | fields).items()}
        contract = Transaction.Contract(type=kind)
        contract.parameter.type_url = f"type.googleapis.com/protocol.{kind}"
        contract.parameter.value = MESSAGES[kind](**fields).SerializeToString()
        return contract

    def transaction(self, *contracts, sequence=0, **fields):
        return Transaction.raw(contract=contracts, **{
            "ref_block_bytes": b"\x12\x34", "ref_block_hash": bytes(range(8)), "expiration": 1_800_000_060_000,
            "timestamp": 1_800_000_000_000 + sequence} | fields).SerializeToString().hex()

    def payment(self, to, amount, token=None, memo="", sequence=0):
        if token:
            contract = self.contract("TriggerSmartContract", contract_address=token,
                                     data=call_data("transfer(address,uint256)", to, amount))
        else:
            contract = self.contract("TransferContract", to_address=to, amount=amount)
        return self.transaction(contract, sequence=sequence, data=memo.encode(), fee_limit=10**7 if token else 0)

    def staking(self, to, amount):
        return self.transaction(self.contract("DelegateResourceContract", receiver_address=to, balance=amount,
                                              resource=1))

    def unread(self):
        return self.transaction(self.contract("TransferAssetContract", asset_name=b"1002000", to_address=USDT,
                                              amount=5))

    def permissions(self, to):
        keys = [{"address": to_raw_address(to), "weight": 1}]
        return self.contract(
            "AccountPermissionUpdateContract", owner={"permission_name": "owner", "threshold": 1, "keys": keys},
            actives=[{"type": 2, "id": 2, "permission_name": "active", "threshold": 1, "keys": keys,
                      "operations": b"\x7f\xff\x1f\xc0\x03\x3e".ljust(32, b"\0")}])

    def handover(self, to):
        return self.transaction(self.permissions(to))

    def whole(self, transaction, signature):
        raw = Transaction.raw.FromString(bytes.fromhex(transaction))
        return Transaction(raw_data=raw, signature=[signature]).SerializeToString()

    def answer(self, transaction):
        digest = hashlib.sha256(bytes.fromhex(transaction)).digest()
        signature = self.key.sign_msg_hash(digest)
        return {"signature": signature.hex(), "transaction_id": digest.hex(),
                "signed_transaction": self.whole(transaction, signature.to_bytes()).hex()}

    def verify(self, transaction, answer):
        signed = Transaction.FromString(bytes.fromhex(answer["signed_transaction"]))
        raw, (signature,) = signed.raw_data.SerializeToString(), signed.signature
        assert (raw.hex(), signature.hex()) == (transaction, answer["signature"]) and signature[64] in (0, 1)
        assert answer["transaction_id"] == hashlib.sha256(raw).hexdigest()
        signer = Signature(signature).recover_public_key_from_msg_hash(bytes.fromhex(answer["transaction_id"]))
        assert signer.to_base58check_address() == self.address
