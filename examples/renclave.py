# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A client of renclave's wallet calls, for the other examples in Python."""

import json
import os
import pathlib
import urllib.error
import urllib.request


def call(route: str, wallet_file: str, /, **fields: object) -> dict:
    """Make a call with the wallet in this file, and return the answer."""
    wallet = json.loads(pathlib.Path(wallet_file).read_text())["wallet"]
    body = json.dumps({"wallet": wallet, **fields}).encode()
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(os.environ.get("RENCLAVE_URL", "http://localhost:3000") + route, body, headers)
    try:
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as refusal:
        raise RuntimeError(refusal.read().decode()) from None
