# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Have a payment of ATOM signed: python send_cosmos.py

Needs cosmpy and clients/python, but no node. Set RENCLAVE_SIGNER to the URL of a running signer.
"""

import base64

from cosmpy.aerial.tx import SigningCfg, Transaction, TxFee
from cosmpy.crypto.keypairs import PublicKey
from cosmpy.protos.cosmos.bank.v1beta1.tx_pb2 import MsgSend
from cosmpy.protos.cosmos.tx.v1beta1.tx_pb2 import SignDoc, TxRaw
from renclave_client import Signer

friend = "cosmos19rl4cm2hmr8afy4kldpxz3fka4jguq0auqdal4"
signer = Signer()
own: dict[str, str] = signer.call("derive-address", chain="cosmos")
key = PublicKey(bytes.fromhex(own["public_key"]))
account_number, sequence = 4711, 7  # with a node: LedgerClient.query_account

payment = MsgSend(from_address=own["address"], to_address=friend, amount=[{"denom": "uatom", "amount": "25000000"}])
parts = Transaction().add_message(payment).seal(
    SigningCfg.direct(key, sequence), TxFee("5000uatom", gas_limit=200_000), memo="invoice 7").complete().tx
document = SignDoc(body_bytes=parts.body.SerializeToString(), auth_info_bytes=parts.auth_info.SerializeToString(),
                   chain_id="cosmoshub-4", account_number=account_number).SerializeToString()
signed = signer.sign("cosmos", transaction=base64.b64encode(document).decode())
raw = TxRaw.FromString(base64.b64decode(signed.signed_transaction))  # tx_bytes of POST /cosmos/tx/v1beta1/txs
assert key.verify(document, raw.signatures[0])
print(f"{signed.transaction_id} pays {friend}")
