# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Spend a made-up coin of the test network: python send_bitcoin.py

Needs embit and clients/python. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

from embit.descriptor import Descriptor
from embit.psbt import PSBT, DerivationPath
from embit.script import Script
from embit.transaction import Transaction, TransactionInput, TransactionOutput
from renclave_client import Signer

signer = Signer()
account = signer.call("derive-account", chain="bitcoin_testnet")
receiving, change = (Descriptor.from_string(account[name]).derive(0) for name in ("descriptor", "change_descriptor"))
friend = Script.from_address("tb1qw508d6qejxtdg4y5r3zarvary0c5xw7kxpjzsx")

# A node or an indexer gives you the transaction that paid you.
paid = Transaction(vin=[TransactionInput(bytes(32), 0)], vout=[TransactionOutput(100_000, receiving.script_pubkey())])

psbt = PSBT(Transaction(vin=[TransactionInput(paid.txid(), 0)], vout=[
    TransactionOutput(60_000, friend), TransactionOutput(39_000, change.script_pubkey())]))
psbt.inputs[0].non_witness_utxo = paid
for scope, key in (psbt.inputs[0], receiving.keys[0]), (psbt.outputs[1], change.keys[0]):
    scope.bip32_derivations[key.get_public_key()] = DerivationPath(key.fingerprint, key.derivation)

signed = signer.sign("bitcoin_testnet", transaction=psbt.to_string())
print(signed.signed_transaction)  # for sendrawtransaction
