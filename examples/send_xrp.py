# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Have a payment of XRP signed: python send_xrp.py

Needs xrpl-py and clients/python, but no node. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

from renclave_client import Signer
from xrpl.core.binarycodec import encode
from xrpl.models import Payment
from xrpl.utils import xrp_to_drops

friend = "rhub8VRN55s94qWKDv6jmDy1pUykJzF3wq"
signer = Signer()
address = signer.address("xrp")

payment = Payment(account=address, destination=friend, destination_tag=104577, amount=xrp_to_drops(25),
                  sequence=7, fee="12", last_ledger_sequence=90_000_020)  # with a node, autofill sets these three
signed = signer.sign("xrp", transaction=encode(payment.to_xrpl()))
assert Payment.from_blob(signed.signed_transaction).get_hash() == signed.transaction_id  # the blob for submit
print(f"{signed.transaction_id} pays {friend}")
