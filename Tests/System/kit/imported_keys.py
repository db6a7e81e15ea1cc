# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Single keys of other libraries, their import, and their formats as docs/internals/formats.md describes them."""

import base64
import hashlib
import itertools
import json

from calls import sized
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from eth_account import Account
from eth_keys import keys
from member_keys import genesis_share
from solders.keypair import Keypair
from tronpy.keys import PrivateKey

SECRET = hashlib.sha256(b"an old key").digest()
ETHEREUM, TRON, SOLANA = Account.from_key(SECRET), PrivateKey(SECRET), Keypair.from_seed(SECRET)
ADDRESSES = {"ethereum": ETHEREUM.address, "tron": TRON.public_key.to_base58check_address(),
             "solana": str(SOLANA.pubkey())}
# As each library writes its key.
WRITTEN = {"ethereum": ETHEREUM.key.to_0x_hex(), "tron": TRON.hex(), "solana": SOLANA.to_json()}
NUMBERS = itertools.count()


def key_id(chain, secret=SECRET):
    public = bytes(Keypair.from_seed(secret).pubkey()) if chain == "solana" else \
        keys.PrivateKey(secret).public_key.to_compressed_bytes()
    return hashlib.sha256(b"renclave/key-id/v1\0" + sized(chain) + public).hexdigest()


def traces(secret=SECRET):
    """Parts of a key, in each form that it can take."""
    pair = Keypair.from_seed(secret)
    texts = (secret.hex(), secret.hex().upper(), str(pair), pair.to_json()[1:], str([*secret])[1:],
             base64.b64encode(secret).decode())
    return [secret[:16], secret[16:], *(text[start:start + 16].encode() for text in texts for start in (0, 24))]


class Importer:
    """Runs `renclave wallet import` with new files."""

    def __init__(self, trial, url):
        self.trial, self.url = trial, url

    def write(self, content):
        path = self.trial.folder / f"input{next(NUMBERS)}"
        text = json.dumps(content) if isinstance(content, dict) else content
        path.write_bytes(text.encode() if isinstance(text, str) else text)
        path.chmod(0o600)
        return path.name

    def run(self, content, chain="ethereum", password=None, options="", code=0):
        """Return the run, and the path of the wallet's file."""
        file = self.trial.folder / f"key{next(NUMBERS)}.wallet"
        if password is not None:
            options += f" --password-file {self.write(password)}"
        return self.trial.run(self.url, f"renclave wallet import {file.name} --key-file {self.write(content)} "
                                        f"--chain {chain} {options}", code), file

    def wallet(self, *arguments, **more):
        """The content of the wallet's file, and its name as `file`."""
        file = self.run(*arguments, **more)[1]
        return json.loads(file.read_text()) | {"file": file.name}

    def refusal(self, *arguments, code=1, **more):
        ran, file = self.run(*arguments, code=code, **more)
        assert not ran.stdout and not file.exists()
        assert not [each for each in traces() if each in ran.stderr.encode()]
        return ran.stderr


def times(one, other):
    """In GF(256)."""
    product = 0
    for bit in range(8):
        product ^= one * (other >> bit & 1)
        one = one << 1 ^ 0x11B * (one >> 7)
    return product


def quorum_seed(quorum_file, *key_files):
    """From the shares of two members, whose keys are in NAME.secret."""
    quorum = json.loads(quorum_file.read_text())
    (x1, *first), (x2, *second) = (genesis_share(quorum, file) for file in key_files)
    inverse = next(each for each in range(256) if times(each, x1 ^ x2) == 1)
    return bytes(times(times(y1, x2) ^ times(y2, x1), inverse) for y1, y2 in zip(first, second, strict=True))


def open_sealed_key(text, seed, namespace):
    """Return the chain, the key and the label."""
    mark, chain, digits = text.split("_", 2)
    sealed = base64.urlsafe_b64decode(digits + "==")
    derived = HKDF(hashes.SHA512(), 44, b"renclave_key_v1", sized(namespace) + sealed[:16]).derive(seed)
    plain = AESGCM(derived[:32]).decrypt(derived[32:], sealed[16:], b"renclave/key/v1\0" + chain.encode())
    assert mark == "rk1" and plain[40:] == sized(plain[44:])
    return chain, plain[:32], plain[44:].decode()
