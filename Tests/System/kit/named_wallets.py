# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Wallets for the list `wallets` of rules. Keys are imported through the API, in envelopes from `cryptography`."""

import base64
import json

import cbor2
from calls import entries
from member_keys import envelope


def caller(shared):
    """Signs its calls, and names no wallet."""
    wallet = shared.members.caller(shared.instance)
    wallet.source = {}
    return wallet


def create(shared, name, **fields):
    """Write NAME.wallet, and return its entry. The instance must have rules."""
    answer = caller(shared).call("/wallets", **fields)
    shared.write(f"{name}.wallet", answer)
    return {"name": name, "wallet": answer["wallet"], "wallet_id": answer["wallet_id"]}


def import_key(shared, name, key, chain):
    """The same for the 32 bytes of a key. The instance must also have an audit log, which tells its live key."""
    document = next(entry["document"] for entry in entries(shared.instance) if "document" in entry)
    live_key = cbor2.loads(cbor2.loads(base64.b64decode(document))[2])["public_key"]
    text = json.dumps({"private_key": key.hex(), "chain": chain}, separators=(",", ":"))
    return create(shared, name, sealed_key=envelope(text.encode(), live_key).hex())
