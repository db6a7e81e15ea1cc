# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Have a payment of XLM signed: python send_stellar.py

Needs stellar-sdk and clients/python, but no node. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

from renclave_client import Signer
from stellar_sdk import Account, Asset, Keypair, Network, TransactionBuilder, TransactionEnvelope

network, friend = Network.TESTNET_NETWORK_PASSPHRASE, Keypair.random().public_key
signer = Signer()
address = signer.address("stellar_testnet")
account = Account(address, sequence=7)  # with a node: Server.load_account

payment = (TransactionBuilder(account, network, base_fee=100).append_payment_op(friend, Asset.native(), "25")
           .add_text_memo("invoice 7").set_timeout(300).build())
signed = signer.sign("stellar_testnet", transaction=payment.to_xdr())
envelope = TransactionEnvelope.from_xdr(signed.signed_transaction, network)  # for Server.submit_transaction
Keypair.from_public_key(address).verify(envelope.hash(), envelope.signatures[0].signature)
print(f"{signed.transaction_id} pays {friend}")
