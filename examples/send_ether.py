# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Send 0.001 ether with web3.py, which knows nothing of renclave: python send_ether.py URL RECEIVER

URL is what the signer prints. This one serves the derived wallet of the customer 42:

    renclave signer --type customer --data 42 --node http://127.0.0.1:8545
"""

import sys

from web3 import HTTPProvider, Web3

eth = Web3(HTTPProvider(sys.argv[1])).eth
sent = eth.send_transaction({"from": eth.accounts[0], "to": sys.argv[2], "value": Web3.to_wei("0.001", "ether")})
print(f"{sent.to_0x_hex()} is in block {eth.wait_for_transaction_receipt(sent).blockNumber}")
