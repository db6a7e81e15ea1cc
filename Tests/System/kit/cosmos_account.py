# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An account on the Cosmos Hub or on Osmosis, by cosmpy. chain_trial.py describes it."""

import base64
import hashlib

from chain_trial import secp256k1_secret, to_base64
from cosmpy.aerial.tx import SigningCfg, Transaction, TxFee
from cosmpy.crypto.address import Address
from cosmpy.crypto.keypairs import PrivateKey
from cosmpy.protos.cosmos.authz.v1beta1.authz_pb2 import GenericAuthorization
from cosmpy.protos.cosmos.authz.v1beta1.tx_pb2 import MsgGrant
from cosmpy.protos.cosmos.bank.v1beta1.tx_pb2 import MsgSend
from cosmpy.protos.cosmos.gov.v1beta1.tx_pb2 import MsgVote
from cosmpy.protos.cosmos.staking.v1beta1.tx_pb2 import MsgDelegate
from cosmpy.protos.cosmos.tx.v1beta1.tx_pb2 import SignDoc, TxRaw
from cosmpy.protos.ibc.applications.transfer.v1.tx_pb2 import MsgTransfer
from google.protobuf.any_pb2 import Any

USDC = "ibc/498A0751C798A0D9A389AA3691123DADA57DAA4FE165D5C75894505B876BA6E4"
NETWORKS = {"cosmos": ("cosmos", "ATOM", "cosmoshub-4"), "osmosis": ("osmo", "OSMO", "osmosis-1")}
ORDER = PrivateKey.curve.order


def packed(message):
    return Any(type_url=f"/{message.DESCRIPTOR.full_name}", value=message.SerializeToString())


class CosmosAccount:
    def __init__(self, chain="cosmos", other=None):
        """`other` is the prefix and the chain id of a chain without a name of its own."""
        self.prefix, symbol, self.chain_id = NETWORKS[chain]
        if other:
            self.prefix, self.chain_id = other
        self.chain, self.coin, self.denom = chain, (symbol, 6), f"u{symbol.lower()}"
        self.key = PrivateKey(secp256k1_secret(118))
        self.public_key = self.key.public_key
        self.address = str(Address(self.public_key, self.prefix))

    def stranger(self, rng):
        return str(Address(rng.randbytes(20), self.prefix))

    def validator(self, rng):
        return str(Address(rng.randbytes(20), f"{self.prefix}valoper"))

    def coins(self, amount, token=None):
        return {"denom": token or self.denom, "amount": str(amount)}

    def parts(self, *messages, sequence=0, fee=None, **options):
        """A Tx of the library, which a test can change. A message may be an Any."""
        signer = SigningCfg.direct(self.public_key, sequence)
        parts = Transaction().seal(signer, TxFee(fee or f"5000{self.denom}", 200_000), **options).complete().tx
        parts.body.messages.extend(message if isinstance(message, Any) else packed(message) for message in messages)
        return parts

    def document(self, parts, **fields):
        return to_base64(SignDoc(**{
            "body_bytes": parts.body.SerializeToString(), "auth_info_bytes": parts.auth_info.SerializeToString(),
            "chain_id": self.chain_id, "account_number": 4711} | fields).SerializeToString())

    def transaction(self, *messages, **options):
        return self.document(self.parts(*messages, **options))

    def send(self, to, amount, token=None):
        return MsgSend(from_address=self.address, to_address=to, amount=[self.coins(amount, token)])

    def transfer(self, to, amount, token=None, **fields):
        return MsgTransfer(**{
            "source_port": "transfer", "source_channel": "channel-1", "token": self.coins(amount, token),
            "sender": self.address, "receiver": to, "timeout_timestamp": 1_800_000_000 * 10**9} | fields)

    def grant(self, to):
        return MsgGrant(granter=self.address, grantee=to, grant={
            "authorization": packed(GenericAuthorization(msg="/cosmos.bank.v1beta1.MsgSend"))})

    def payment(self, to, amount, token=None, memo=None, sequence=0):
        return self.transaction(self.send(to, amount, token), memo=memo, sequence=sequence)

    def staking(self, to, amount):
        return self.transaction(MsgDelegate(delegator_address=self.address, validator_address=to,
                                            amount=self.coins(amount)))

    def unread(self):
        return self.transaction(MsgVote(proposal_id=848, voter=self.address, option=1))

    def handover(self, to):
        return self.transaction(self.grant(to))

    def answer_with(self, transaction, signature):
        document = SignDoc.FromString(base64.b64decode(transaction))
        raw = TxRaw(body_bytes=document.body_bytes, auth_info_bytes=document.auth_info_bytes,
                    signatures=[signature]).SerializeToString()
        return {"signature": signature.hex(), "transaction_id": hashlib.sha256(raw).hexdigest().upper(),
                "signed_transaction": to_base64(raw)}

    def answer(self, transaction):
        return self.answer_with(transaction, self.key.sign(base64.b64decode(transaction)))

    def verify(self, transaction, answer):
        signature, = TxRaw.FromString(base64.b64decode(answer["signed_transaction"])).signatures
        assert self.public_key.verify(base64.b64decode(transaction), signature)
        assert int.from_bytes(signature[32:]) <= ORDER // 2
        assert self.answer_with(transaction, signature).items() <= answer.items()
