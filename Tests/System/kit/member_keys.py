# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Members' keys, envelopes and shares without the tool. They follow docs/internals/formats.md, with `cryptography`."""

import hashlib
import hmac
import json
import os

from calls import Wallet, sized
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF


def point(key, form=serialization.PublicFormat.UncompressedPoint):
    return key.public_key().public_bytes(serialization.Encoding.X962, form)


def signature(key, message):
    """r and s, in 64 bytes."""
    halves = utils.decode_dss_signature(key.sign(message, ec.ECDSA(hashes.SHA256())))
    return b"".join(half.to_bytes(32) for half in halves)


def derived_key(key_file, purpose):
    scalar = HKDF(hashes.SHA512(), 32, purpose, b"").derive(bytes.fromhex(key_file.read_text()))
    return ec.derive_private_key(int.from_bytes(scalar), ec.SECP256R1())


def member_signature(key_file, message):
    return signature(derived_key(key_file, b"qos_p256_sign"), message)


def envelope_cipher(own, other, sender, recipient):
    """The cipher of a QuorumOS envelope, and the data that it authenticates."""
    shared = own.exchange(ec.ECDH(), ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), other))
    key = hmac.digest(sender + recipient + shared, b"qos_encryption_hmac_message", "sha512")[:32]
    return AESGCM(key), sender + b"A" + recipient + b"A"


def envelope(content, public_key):
    own, nonce, recipient = ec.generate_private_key(ec.SECP256R1()), os.urandom(12), public_key[:65]
    cipher, context = envelope_cipher(own, recipient, point(own), recipient)
    return nonce + point(own) + sized(cipher.encrypt(nonce, content, context))


def open_envelope(sealed, key_file):
    own, sender = derived_key(key_file, b"qos_p256_encrypt"), sealed[12:77]
    cipher, context = envelope_cipher(own, sender, sender, point(own))
    return cipher.decrypt(sealed[:12], sealed[81:], context)


def genesis_share(quorum, key_file):
    """The share of the member whose key is in NAME.secret."""
    sealed, = (each["encrypted_quorum_key_share"] for each in quorum["genesis"]["encrypted_shares"]
               if each["share_set_member"]["alias"] == key_file.stem)
    return open_envelope(bytes(sealed), key_file)


def send_shares(instance, quorum_file, *key_files):
    """Boot an empty enclave, and load the key as members do who have seen no rules and no freeze since the ceremony."""
    gateway, quorum = Wallet(instance), json.loads(quorum_file.read_text())
    (manifest,), commitments = quorum["manifests"], quorum["genesis"]["share_commitments"]
    boot = gateway.call("/enclave/boot-standard", manifest_envelope=manifest, share_commitments=commitments)
    setup_key, rules_version, shares = bytes(boot["ephemeral_key"]), bytes(8), []
    for file in key_files:
        sealed = envelope(genesis_share(quorum, file), setup_key)
        message = (b"renclave/share-approval/v2\0" + bytes(boot["manifest_hash"]) + hashlib.sha256(setup_key).digest()
                   + hashlib.sha256(sealed).digest() + rules_version)
        shares.append({"member_alias": file.stem, "sealed_share": [*sealed],
                       "approval": {"signature": [*member_signature(file, message)]}})
    namespace = {name: commitments[name] for name in ("namespace_name", "namespace_nonce")}
    assert gateway.call("/enclave/inject-shares", shares=shares, **namespace)["success"]
