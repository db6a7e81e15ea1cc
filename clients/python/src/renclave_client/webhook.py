# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Verify the events that a signer posts with --webhook."""

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable
from typing import Protocol

from .results import Event


class InvalidWebhook(Exception):
    """A request isn't the signer's, or is too old. Respond with 400, and don't act on it."""


class Headers(Protocol):
    """A dictionary, or the headers of any web framework."""

    def items(self) -> Iterable[tuple[str, str]]: ...


def verify_webhook(body: str | bytes, headers: Headers, secret: str, *, tolerance: float = 300) -> Event:
    """Verify a request by Standard Webhooks, and return its event. An event can arrive more than once.

    `body` is the raw body. `secret` is the text of the signer's --webhook-secret-file, any line of which may match.
    `tolerance` is how many seconds the request's timestamp may be from this machine's clock.
    """
    keys = _keys(secret)
    if not isinstance(body, str | bytes | bytearray):
        raise TypeError("The body must be the request's raw string or bytes, not parsed JSON.")
    id, timestamp = _header(headers, "webhook-id"), _header(headers, "webhook-timestamp")
    if not (re.fullmatch("[0-9]{1,20}", timestamp) and abs(time.time() - int(timestamp)) <= tolerance):
        raise InvalidWebhook(f"The webhook's timestamp isn't within {tolerance} seconds of this clock.")
    content = body.encode(errors="surrogatepass") if isinstance(body, str) else body
    signed = f"{id}.{timestamp}.".encode(errors="surrogatepass") + content
    expected = [hmac.digest(key, signed, "sha256") for key in keys]
    entries = _header(headers, "webhook-signature").split()
    signatures = [_from_base64(entry.removeprefix("v1,")) for entry in entries if entry.startswith("v1,")]
    if not any(hmac.compare_digest(signature, each) for signature in signatures for each in expected):
        raise InvalidWebhook("The webhook's signature doesn't match. Check the secret, and pass the raw body.")
    return Event.read(json.loads(content))


def _keys(secret: object) -> list[bytes]:
    lines = secret.removeprefix("\ufeff").split() if isinstance(secret, str) else []
    keys = [_from_base64(line.removeprefix("whsec_")) for line in lines]
    # The signer requires 24 bytes too. A stray word in the file must not become a key that anyone can guess.
    if not keys or any(len(key) < 24 for key in keys):
        raise TypeError("Each line of the webhook secret must be whsec_ followed by at least 24 bytes in base64.")
    return keys


def _header(headers: Headers, name: str) -> str:
    text = " ".join(value for key, value in headers.items() if key.lower() == name and value)
    if not text:
        raise InvalidWebhook(f"The request has no {name} header.")
    return text


def _from_base64(text: str) -> bytes:
    """Empty if the text is invalid."""
    try:
        return base64.b64decode(text + "=" * (-len(text) % 4), validate=True)
    except ValueError:
        return b""
