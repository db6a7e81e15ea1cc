# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""An account on the XRP Ledger, by xrpl-py. chain_trial.py describes it."""

import decimal
import hashlib

import coincurve
from chain_trial import secp256k1_secret
from xrpl.core import keypairs
from xrpl.core.addresscodec import encode_classic_address
from xrpl.core.binarycodec import decode, encode, encode_for_signing

ISSUER = "rhub8VRN55s94qWKDv6jmDy1pUykJzF3wq"


def issued(token, value):
    currency, issuer = token.split(".")
    return {"currency": currency, "issuer": issuer, "value": str(value)}


def identifier(blob):
    return hashlib.sha512(b"TXN\0" + bytes.fromhex(blob)).hexdigest()[:64].upper()


class XRPAccount:
    chain, coin = "xrp", ("XRP", 6)

    def __init__(self):
        self.secret = secp256k1_secret(144)
        self.public_key = coincurve.PrivateKey(self.secret).public_key.format().hex().upper()
        self.address = keypairs.derive_classic_address(self.public_key)

    def stranger(self, rng):
        return encode_classic_address(rng.randbytes(20))

    def transaction(self, kind, **fields):
        """A field that is None is left out."""
        fields = {"TransactionType": kind, "Account": self.address, "Fee": "12", "Sequence": 7,
                  "SigningPubKey": self.public_key} | fields
        return encode({name: value for name, value in fields.items() if value is not None})

    def payment(self, to, amount, token=None, memo=None, sequence=0, **fields):
        amount = issued(token, f"{decimal.Decimal(amount).scaleb(-15):f}") if token else str(amount)
        return self.transaction("Payment", Destination=to, Amount=amount, Sequence=7 + sequence,
                                DestinationTag=memo and int(memo), **fields)

    def trust_line(self, token):
        return self.transaction("TrustSet", LimitAmount=issued(token, 1000), Flags=0x20000)

    def trade(self, to, amount, token):
        return self.payment(to, 10**15, token, SendMax=str(amount))

    def unread(self):
        return self.transaction("OfferCreate", TakerGets="5000000", TakerPays=issued(f"USD.{ISSUER}", "2.5"))

    def handover(self, to):
        return self.transaction("SetRegularKey", RegularKey=to)

    def answer(self, transaction):
        fields = decode(transaction) | {"SigningPubKey": self.public_key}
        signature = keypairs.sign(bytes.fromhex(encode_for_signing(fields)), f"00{self.secret.hex()}")
        blob = encode(fields | {"TxnSignature": signature})
        return {"signature": signature.lower(), "transaction_id": identifier(blob), "signed_transaction": blob}

    def verify(self, transaction, answer):
        fields = decode(blob := answer["signed_transaction"])
        assert fields == decode(transaction) | {"SigningPubKey": self.public_key,
                                                "TxnSignature": answer["signature"].upper()}
        assert (blob, answer["transaction_id"]) == (encode(fields), identifier(blob))
        message, signature = bytes.fromhex(encode_for_signing(fields)), bytes.fromhex(answer["signature"])
        assert keypairs.is_valid_message(message, signature, self.public_key)
        # The ledger also demands strict DER and a low s, which only this one checks.
        assert coincurve.verify_signature(signature, hashlib.sha512(message).digest()[:32],
                                          bytes.fromhex(self.public_key), hasher=None)
