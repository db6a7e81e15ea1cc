# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Receive and send SOL on a chain in memory: python send_sol.py WALLET.

Needs solders and cryptography.
"""

import base64
import sys

from renclave import call
from solders.litesvm import LiteSVM
from solders.message import Message
from solders.pubkey import Pubkey
from solders.system_program import transfer
from solders.transaction import VersionedTransaction

chain = LiteSVM()  # a real node has getLatestBlockhash and sendTransaction
friend = Pubkey.new_unique()

address = Pubkey.from_string(call("/derive-address", sys.argv[1], chain="solana")["address"])
chain.airdrop(address, 10**9)

payment = transfer({"from_pubkey": address, "to_pubkey": friend, "lamports": 10**8})
message = Message.new_with_blockhash([payment], address, chain.latest_blockhash())
signed = call("/sign", sys.argv[1], chain="solana", transaction=base64.b64encode(bytes(message)).decode())
chain.send_transaction(VersionedTransaction.from_bytes(base64.b64decode(signed["signed_transaction"])))
assert chain.get_balance(friend) == 10**8
print(f"{signed['transaction_id']} has paid {friend}")
