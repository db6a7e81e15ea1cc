# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Callers, their rules, and a gateway that was taken over, for the tests of rules."""

import hashlib
import io
import json
import pathlib
import socket
import struct
import sys
import time

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from instances import PATIENCE, ROOT, ask
from wallet_trial import Wallet

sys.path.append(str(ROOT / "examples"))
from renclave import authorization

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


class Members:
    """They write and approve the rules of a trial."""

    def __init__(self, trial, instance):
        self.trial, self.version = trial, 0
        self.quorum_key = information(instance)["quorum_key_fingerprint"]
        self.callers = [json.loads(trial.run("", f"renclave caller create {name}").stdout)
                        for name in ("payouts", "slow")]
        self.callers[1]["calls_per_minute"] = 1

    def document(self, *rules, **names):
        return {"format": "renclave/rules/v1", "quorum_key": self.quorum_key, "namespace": "trial",
                "version": self.version, "valid_until": "2100-01-01T00:00:00Z", "callers": self.callers,
                "rules": rules} | names

    def approve(self, *rules, **names):
        """Return the body of POST /rules."""
        self.version += 1
        self.trial.write("rules.json", self.document(*rules, **names))
        self.trial.run("", "for name in alice bob; do renclave rules approve rules.json --as $name --yes; done")
        lines = (self.trial.folder / "rules.json.approvals").read_text().splitlines()
        return {"document": json.dumps(self.document(*rules, **names)), "approvals": [*map(json.loads, lines)]}

    def approved(self, document, lifts_freeze=None):
        """As GET /rules has it, with approvals that the tool would not give; with `lifts_freeze`, of a proposal."""
        text, approvals, terms = json.dumps(document), [], {}
        digest = hashlib.sha256(text.encode()).digest()
        message = b"renclave/rules/v1\0" + digest
        if lifts_freeze is not None:
            message = b"renclave/rules-proposal/v1\0" + digest + struct.pack("<Q", lifts_freeze)
            terms = {"lifts_freeze": lifts_freeze}
        for name in "alice", "bob":
            seed = bytes.fromhex((self.trial.folder / f"keys/renclave/trial/{name}.secret").read_text())
            scalar = int.from_bytes(HKDF(hashes.SHA512(), 32, b"qos_p256_sign", b"").derive(seed))
            signature = ec.derive_private_key(scalar, ec.SECP256R1()).sign(message, ec.ECDSA(hashes.SHA256()))
            halves = utils.decode_dss_signature(signature)
            approvals.append({"member_alias": name, "signature": "".join(f"{half:064x}" for half in halves)} | terms)
        return {"document": text, "approvals": approvals}

    def load(self, instance, *rules, **names):
        body = self.approve(*rules, **names)
        Wallet(instance).call("/rules", **body)
        return body

    def approvals(self, answer, options=""):
        """The fields that a request needs after this answer."""
        self.trial.write("wanted.json", answer)
        return {"valid_until_ms": answer["valid_until_ms"], "approvals": [
            json.loads(self.trial.run("", f"renclave approve-operation wanted.json --as {name} --yes {options}").stdout)
            for name in ("alice", "bob")]}

    def header(self, route, body, name="payouts", skew=0, quorum_key=None):
        return authorization(self.trial.folder / f"{name}.pem", quorum_key or self.quorum_key, route, body.encode(),
                             int((time.time() + skew) * 1000))

    def caller(self, instance, name="payouts", **source):
        wallet = Wallet(instance, **source or {"seed_type": "hot", "seed_data": "1"})
        wallet.headers = lambda route, body: {"Authorization": self.header(route, body, name)}
        return wallet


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
