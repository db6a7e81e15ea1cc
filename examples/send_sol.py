# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Receive and send SOL on a chain in memory: python send_sol.py

Needs solders and clients/python. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

import base64

from renclave_client import Signer
from solders.litesvm import LiteSVM
from solders.message import Message
from solders.pubkey import Pubkey
from solders.system_program import transfer
from solders.transaction import VersionedTransaction

chain = LiteSVM()  # a real node has getLatestBlockhash and sendTransaction
friend = Pubkey.new_unique()

signer = Signer()
address = Pubkey.from_string(signer.address("solana"))
chain.airdrop(address, 10**9)

payment = transfer({"from_pubkey": address, "to_pubkey": friend, "lamports": 10**8})
message = Message.new_with_blockhash([payment], address, chain.latest_blockhash())
signed = signer.sign("solana", transaction=base64.b64encode(bytes(message)).decode())
chain.send_transaction(VersionedTransaction.from_bytes(base64.b64decode(signed.signed_transaction)))
assert chain.get_balance(friend) == 10**8
print(f"{signed.transaction_id} has paid {friend}")
