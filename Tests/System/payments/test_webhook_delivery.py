# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The signer's webhook, with a backend that fails or responds with a whole page."""

import re

from http_double import JSONServer
from standardwebhooks import Webhook

SECRETS = [f"whsec_{letter * 44}" for letter in "AB"]


def test_each_new_cause_is_logged_a_long_response_acknowledges_and_both_secrets_verify(payer, folder, stack):
    def answer(_method, _path, headers, body):
        received.append((body, dict(headers)))
        return next(failures, 200), b"x" * 1_100_000

    received, failures, backend = [], iter([500, 500, 401]), stack.enter_context(JSONServer().running())
    backend.answer = answer
    (secret := folder / "secret").touch(0o600)
    secret.write_text("".join(f"{each}\r\n" for each in SECRETS))
    payer.start("--webhook", backend.url, "--webhook-secret-file", str(secret)).pay("first", 1)
    payer.until("all is delivered", lambda: payer.metric("undelivered_events") == 0)
    assert re.findall(r"HTTP status (\d+)", payer.log()) == ["500", "401"]
    assert [Webhook(each).verify(*received[-1])["data"]["id"] for each in SECRETS] == ["first", "first"]
