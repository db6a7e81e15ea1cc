# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Verifies an audit log as docs/internals/formats.md describes it, with the libraries `cryptography` and `cbor2`."""

import base64
import hashlib
import json
import pathlib
import re

import cbor2
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, utils


def verified_entries(file):
    """Its entries. Each follows the one before it in its run, and the last of each run is signed."""
    entries, keys, last = [], {}, {}
    for line in pathlib.Path(file).read_bytes().splitlines():
        entry = json.loads(line)
        run, content = entry["run"], re.fullmatch(rb'(.*),"hash":"\w+"(,"signature":"\w+")?}', line)[1] + b"}"
        assert hashlib.sha256(content).hexdigest() == entry["hash"], line
        if run in last:
            assert (entry["number"], entry["previous"]) == (last[run]["number"] + 1, last[run]["hash"]), line
        else:
            live_key = cbor2.loads(cbor2.loads(base64.b64decode(entry["document"]))[2])["public_key"]
            keys[run] = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), live_key[65:])
        if "signature" in entry:
            r, s = (int(digits, 16) for digits in (entry["signature"][:64], entry["signature"][64:]))
            message = bytes.fromhex(run) + entry["number"].to_bytes(8, "little") + bytes.fromhex(entry["hash"])
            keys[run].verify(utils.encode_dss_signature(r, s), b"renclave/audit/v1\0" + message,
                             ec.ECDSA(hashes.SHA256()))
        last[run] = entry
        entries.append(entry)
    assert all("signature" in entry for entry in last.values())
    return entries
