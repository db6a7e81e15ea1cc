# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Calls to an instance: with a wallet through its gateway, and on the enclave's socket like a hostile gateway."""

import functools
import io
import json
import pathlib
import socket
import struct

from embit import bip32, bip39
from instances import PATIENCE, ask

SMALL = {"name": "small", "callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum",
         "max_value": "100", "max_fee": str(10**16)}
LARGE = {"name": "large", "callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum", "chain_ids": [1],
         "approvals": 2}


def payment(value=1, **fields):
    return {"chain": "ethereum", "transaction": {
        "chainId": 1, "nonce": 0, "to": "0x" + "11" * 20, "value": value, "gas": 21000, "gasPrice": 1} | fields}


def information(instance):
    return json.loads(ask(instance.port, "GET", "/enclave/info")[2] or "{}")


def entries(instance):
    """The complete lines of its audit log."""
    return [*map(json.loads, pathlib.Path(instance.settings["AUDIT_FILE"]).read_text().split("\n")[:-1])]


class Wallet:
    """Calls with one source of a wallet. With its phrase, it also has its keys, as embit derives them."""

    def __init__(self, instance, phrase=None, **source):
        self.instance, self.source = instance, source
        if phrase:
            self.seed = bip39.mnemonic_to_seed(phrase, source.get("passphrase", ""))
            root = bip32.HDKey.from_seed(self.seed)
            self.fingerprint = root.my_fingerprint
            self.key = functools.cache(root.derive)
            self.public_key = functools.cache(lambda path: self.key(path).get_public_key())

    def headers(self, _route, _body):
        return {}

    def ask(self, route, fields):
        body = json.dumps(self.source | fields)
        status, _, answer = ask(self.instance.port, "POST", route, body, self.headers(route, body))
        return status, json.loads(answer or "{}")

    def call(self, route, **fields):
        status, answer = self.ask(route, fields)
        assert status == 200, (answer, str(fields)[:2000])
        return answer

    def refuses(self, reason, route, **fields):
        _, answer = self.ask(route, fields)
        assert answer.get("reason") == reason, (reason, answer, str(fields)[:2000])
        return answer


def sized(content):
    content = content.encode() if isinstance(content, str) else content
    return struct.pack("<I", len(content)) + content


def on_socket(instance, route, body, header, target=None, has_context=True):
    """Make a wallet call on the enclave's socket, as docs/architecture.md says. Return its answer or its reason.

    A batch must be one that is refused whole.
    """
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile("rb") as incoming:
        def exchange(message):
            connection.sendall(struct.pack(">I", 4 + len(message)) + sized(message))
            return io.BytesIO(incoming.read(int.from_bytes(incoming.read(4), "big"))[4:])

        connection.settimeout(PATIENCE)
        connection.connect(instance.settings["ENCLAVE_SOCKET"])
        exchange(b"\1RNCL\2\0\2\0")
        context = (b"\1" + sized(header) if header else b"\0") + sized(f"POST {target or route}")
        context = b"\1" + sized(context + b"\0\1" + sized(bytes(32))) if has_context else b""
        is_batch = route == "/sign/batch"
        if is_batch:
            request = b"\x19\0\1" + sized(body) + (context or b"\0") + b"\0"
        else:
            request = b"\x11" + sized(route) + b"\0\1" + sized(body) + context
        reply = exchange(struct.pack("<BQI", 3, 1, 30_000) + sized("test") + request)
    assert reply.read(10)[9] == request[0], reply.getvalue()
    if answer := reply.read(int.from_bytes(reply.read(4), "little")):
        return json.loads(answer)
    reply.read(5 if is_batch else 6)
    return reply.read(int.from_bytes(reply.read(4), "little")).decode()
