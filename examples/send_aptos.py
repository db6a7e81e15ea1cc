# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Have a payment of APT signed: python send_aptos.py WALLET.

Needs aptos-sdk and cryptography, but no node.
"""

import sys
import time

from aptos_sdk.account_address import AccountAddress
from aptos_sdk.bcs import Deserializer, Serializer
from aptos_sdk.transactions import (
    EntryFunction,
    RawTransaction,
    SignedTransaction,
    TransactionArgument,
    TransactionPayload,
)
from renclave import call

friend = AccountAddress(b"\5" * 32)
address: str = call("/derive-address", sys.argv[1], chain="aptos")["address"]
sequence, chain_id = 7, 1  # with a node: RestClient's account_sequence_number and chain_id

payment = EntryFunction.natural("0x1::aptos_account", "transfer", [], [
    TransactionArgument(friend, Serializer.struct), TransactionArgument(25 * 10**8, Serializer.u64)])
raw = RawTransaction(AccountAddress.from_str(address), sequence, TransactionPayload(payment), max_gas_amount=2000,
                     gas_unit_price=100, expiration_timestamps_secs=int(time.time()) + 600, chain_id=chain_id)
signed = call("/sign", sys.argv[1], chain="aptos", transaction=raw.to_bytes().hex())
whole = SignedTransaction.deserialize(Deserializer(bytes.fromhex(signed["signed_transaction"])))
assert whole.verify()  # for RestClient.submit_bcs_transaction
print(f"{signed['transaction_id']} pays {friend}")
