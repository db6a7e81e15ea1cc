# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Make wallet calls at the gateway as a caller, without a signer. Needs cryptography."""

import base64
import functools
import hashlib
import json
import os
import pathlib
import struct
import time
import urllib.error
import urllib.request

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils


@functools.cache
def private_key(pem: bytes) -> ec.EllipticCurvePrivateKey:
    """Reading a key takes longer than signing with it."""
    return serialization.load_pem_private_key(pem, None)


def authorization(key_file: pathlib.Path, quorum_key: str, route: str, body: bytes, milliseconds: int) -> str:
    """The header by which the enclave knows a caller."""
    target = f"POST {route}".encode()
    message = (b"renclave/call/v1\0" + bytes.fromhex(quorum_key) + struct.pack("<H", len(target)) + target
               + struct.pack("<Q", milliseconds) + hashlib.sha256(body).digest())
    key = private_key(key_file.read_bytes())
    r, s = utils.decode_dss_signature(key.sign(message, ec.ECDSA(hashes.SHA256())))
    signature = base64.urlsafe_b64encode(r.to_bytes(32, "big") + s.to_bytes(32, "big")).decode().rstrip("=")
    return f"Renclave caller={key_file.stem},time={milliseconds},signature={signature}"


def call(route: str, wallet_file: str, /, **fields: object) -> dict:
    """Make a call with the wallet in this file, and return the answer."""
    wallet = json.loads(pathlib.Path(wallet_file).read_text())["wallet"]
    body = json.dumps({"wallet": wallet, **fields}).encode()
    headers = {"Content-Type": "application/json"}
    if caller := os.environ.get("RENCLAVE_CALLER"):
        headers["Authorization"] = authorization(
            pathlib.Path(caller), os.environ["RENCLAVE_QUORUM_KEY"], route, body, time.time_ns() // 10**6)
    request = urllib.request.Request(os.environ.get("RENCLAVE_URL", "http://localhost:3000") + route, body, headers)
    try:
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as refusal:
        raise RuntimeError(refusal.read().decode()) from None
