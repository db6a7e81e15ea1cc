# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Prints ids.json from the formula in docs/internals/formats.md, without any of the project's code."""

import hashlib
import json
import struct

BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"


def base58(data: bytes) -> str:
    number, text = int.from_bytes(data, "big"), ""
    while number:
        number, digit = divmod(number, 58)
        text = BASE58[digit] + text
    return "1" * (len(data) - len(data.lstrip(b"\0"))) + text


def tron(address: bytes) -> str:
    prefixed = b"\x41" + address
    return base58(prefixed + hashlib.sha256(hashlib.sha256(prefixed).digest()).digest()[:4])


def vector(chain: str) -> dict[str, str]:
    """The address begins with a zero byte, which must not be dropped."""
    is_solana = chain.startswith("solana")
    size = 32 if is_solana else 20
    transaction = bytes(range(1, 65 if is_solana else 33))
    address, token = bytes(range(size)), bytes(range(200, 200 + size))
    fields = b"".join(struct.pack("<I", len(field)) + field for field in (chain.encode(), transaction, address, token))
    if is_solana:
        texts = [base58(each) for each in (transaction, address, token)]
    elif chain.startswith("tron"):
        texts = [transaction.hex(), tron(address), tron(token)]
    else:
        texts = ["0x" + each.hex() for each in (transaction, address, token)]
    digest = hashlib.sha256(b"renclave/deposit/v1\0" + fields).hexdigest()
    return {"chain": chain, "transaction": texts[0], "address": texts[1], "token": texts[2], "id": "dep_" + digest}


if __name__ == "__main__":
    chains = ("1", "8453", "solana", "solana-devnet", "tron", "tron-nile")
    print(json.dumps([vector(chain) for chain in chains], indent=2))
