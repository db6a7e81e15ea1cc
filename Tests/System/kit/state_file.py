# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Changes the state file of a server whose enclave is stopped."""

import json

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
import os


class StateFile:
    def __init__(self, instance):
        self.path = instance.state_file
        scalar = bytes.fromhex(instance.identity_file.read_text().splitlines()[1])
        self.cipher = AESGCM(HKDF(hashes.SHA512(), 32, None, b"renclave/server/state-key/v1").derive(scalar))

    def age(self, seconds):
        with self.path.open("r+b") as file:
            for offset in 0, 8 << 20:
                file.seek(offset)
                head = file.read(60)
                sealed = file.read(int.from_bytes(head[56:], "little"))
                record = json.loads(self.cipher.decrypt(sealed[:12], sealed[12:], head + b"\0"))
                record["time_ms"] -= seconds * 1000
                text, nonce = json.dumps(record).encode(), os.urandom(12)
                head = head[:56] + (len(text) + 28).to_bytes(4, "little")
                file.seek(offset)
                file.write(head + nonce + self.cipher.encrypt(nonce, text, head + b"\0"))

    def tear(self, copy):
        with self.path.open("r+b") as file:
            file.seek(copy * (8 << 20) + 80)
            file.write(bytes(16))
