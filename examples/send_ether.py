# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Receive and send ether on a chain in memory: python send_ether.py WALLET. Needs web3[tester]."""

import sys

from eth_account import Account
from renclave import call
from web3 import EthereumTesterProvider, Web3

chain = Web3(EthereumTesterProvider()).eth  # for a real one: Web3(HTTPProvider(URL))
friend = chain.accounts[0]

address = call("/derive-address", sys.argv[1], chain="ethereum")["address"]
chain.send_transaction({"from": friend, "to": address, "value": Web3.to_wei(1, "ether")})

signed = call("/sign", sys.argv[1], chain="ethereum", transaction={
    "chainId": chain.chain_id, "nonce": chain.get_transaction_count(address), "to": friend,
    "value": Web3.to_wei("0.1", "ether"), "gas": 21000,
    "maxFeePerGas": Web3.to_wei(30, "gwei"), "maxPriorityFeePerGas": Web3.to_wei(1, "gwei")})
assert Account.recover_transaction(signed["signed_transaction"]) == address
receipt = chain.wait_for_transaction_receipt(chain.send_raw_transaction(signed["signed_transaction"]))
assert receipt["status"] == 1
print(f"{signed['transaction_id']} is in block {receipt['blockNumber']}")
