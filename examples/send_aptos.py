# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Have a payment of APT signed: python send_aptos.py

Needs aptos-sdk and clients/python, but no node. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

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
from renclave_client import Signer

friend = AccountAddress(b"\5" * 32)
signer = Signer()
address = signer.address("aptos")
sequence, chain_id = 7, 1  # with a node: RestClient's account_sequence_number and chain_id

payment = EntryFunction.natural("0x1::aptos_account", "transfer", [], [
    TransactionArgument(friend, Serializer.struct), TransactionArgument(25 * 10**8, Serializer.u64)])
raw = RawTransaction(AccountAddress.from_str(address), sequence, TransactionPayload(payment), max_gas_amount=2000,
                     gas_unit_price=100, expiration_timestamps_secs=int(time.time()) + 600, chain_id=chain_id)
signed = signer.sign("aptos", transaction=raw.to_bytes().hex())
whole = SignedTransaction.deserialize(Deserializer(bytes.fromhex(signed.signed_transaction)))
assert whole.verify()  # for RestClient.submit_bcs_transaction
print(f"{signed.transaction_id} pays {friend}")
