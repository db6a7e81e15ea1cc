# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Have a payment of SUI signed: python send_sui.py

Needs pysui and clients/python, but no node. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

import base64

from pysui.sui.sui_bcs import bcs
from pysui.sui.sui_common.txn_transaction_builder import ProgrammableTransactionBuilder
from renclave_client import Signer

friend = bcs.Address([5] * 32)
signer = Signer()
address = signer.address("sui")
sender = bcs.Address.from_str(address)
# A node tells the price of gas, and the id, version and digest of the sender's coins.
price, coin = 1000, bcs.ObjectReference(bcs.Address([6] * 32), 7, bcs.Digest([8] * 32))

builder = ProgrammableTransactionBuilder()
part = builder.split_coin(bcs.Argument("GasCoin"), [bcs.BuilderArg("Pure", [*bcs.U64.encode(25 * 10**9)])])
builder.transfer_objects(bcs.BuilderArg("Pure", [*friend.serialize()]), [part])
gas = bcs.GasData([coin], sender, price, 5_000_000)
data = bcs.TransactionDataV1(builder.finish_for_inspect(), sender, gas, bcs.TransactionExpiration("None"))
transaction = base64.b64encode(bcs.TransactionData("V1", data).serialize()).decode()
signed = signer.sign("sui", transaction=transaction)
# A node executes `transaction` with signed.signature, both as they are.
print(f"{signed.transaction_id} pays {friend.to_address_str()}")
