# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Have a payment of USDT on Tron signed: python send_tron.py

Needs tronpy, protobuf and clients/python, but no node. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

from renclave_client import Signer
from tronpy.abi import trx_abi
from tronpy.keys import to_raw_address
from tronpy.proto.tron_pb2 import Transaction, TriggerSmartContract

usdt, friend = "TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t", "TBXSw8fM4jpQkGc6zZjsVABFpVN7UvXPdV"
signer = Signer()
address = signer.address("tron")
block, now = bytes(range(32)), 1_800_000_000_000  # a node's getnowblock has the id and the time

data = bytes.fromhex("a9059cbb") + trx_abi.encode_single("(address,uint256)", (friend, 25 * 10**6))
contract = Transaction.Contract(type="TriggerSmartContract")
contract.parameter.Pack(TriggerSmartContract(
    owner_address=to_raw_address(address), contract_address=to_raw_address(usdt), data=data))
raw = Transaction.raw(contract=[contract], ref_block_bytes=block[6:8], ref_block_hash=block[8:16], timestamp=now,
                      expiration=now + 60_000, fee_limit=30 * 10**6)
# If a node has built the transaction, pass its JSON as it is.
signed = signer.sign("tron", transaction=raw.SerializeToString().hex())
assert Transaction.FromString(bytes.fromhex(signed.signed_transaction)).raw_data == raw  # for broadcasthex
print(f"{signed.transaction_id} pays {friend}")
