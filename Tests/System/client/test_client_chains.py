# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Both clients pass on a payment's chain, and read the states that only Solana and Tron have."""

import json

import pytest
import renclave_client as client
from client_trial import Canned
from http_double import JSONServer

SENT = {"state": "sent", "chain": "solana", "chain_id": "solana", "from": "So1", "confirmations": 0, "final": False}


class Refusing(JSONServer):
    """Refuses each payment, and has this one in its journal."""

    def __init__(self, payment):
        super().__init__()
        self.payment = payment

    def answer(self, method, *_):
        status, body = (200, self.payment) if method == "GET" else (403, {"error": "No.", "reason": "not_permitted"})
        return status, json.dumps(body).encode()


@pytest.mark.parametrize(("chain", "family"), [("8453", "ethereum"), ("solana-devnet", "solana"), ("tron", "tron")])
def test_a_named_wallet_pays_from_its_address_on_the_payments_chain(typescript, stack, chain, family):
    server = stack.enter_context(Canned(200, SENT | {"address": "A"}).running())
    terms = {"id": "a", "to": "Acme", "amount": "1 USDC", "chain": chain}
    payment = client.Signer(server.url, wallet="hot").pay(**terms)
    assert (payment.chain, payment.sender, payment.nonce) == ("solana", "So1", None)
    typescript.run('await new client.Signer(given.url, { wallet: "hot" }).pay(given.terms);',
                   url=server.url, terms=terms)
    assert server.bodies == 2 * [{"wallet_name": "hot", "chain": family}, terms | {"from": "A"}]


@pytest.mark.parametrize(("fields", "kind"), [
    ({}, "NotPermitted"), ({"transaction_id": "5x"}, "OutcomeUnknown"), ({"goes_on": True}, "OutcomeUnknown"),
    ({"reason": "frozen"}, "OutcomeUnknown"), ({"chain": "base", "chain_id": "8453"}, "OutcomeUnknown"),
], ids=["awaits expiry", "signed before", "continues", "another cause", "on an EVM chain"])
def test_a_refusal_keeps_its_error_only_while_the_payment_just_awaits_expiry(typescript, stack, fields, kind):
    server = stack.enter_context(Refusing(SENT | {"state": "waiting", "reason": "not_permitted"} | fields).running())
    terms = {"id": "a", "to": "Acme", "amount": "1 USDC"}
    with pytest.raises(getattr(client, kind)):
        client.Signer(server.url).pay(**terms)
    assert typescript.run("return failure(() => signer.pay(given.terms));", url=server.url, terms=terms)["name"] == kind


def test_a_rebuilt_transaction_names_the_expired_one(stack):
    server = stack.enter_context(Canned(200, {"signature": "00"}).running())
    assert client.Signer(server.url).sign("solana", transaction="AA==", payment_id="a", replaces_expired="AQ==")
    assert server.bodies == [{"chain": "solana", "transaction": "AA==", "payment_id": "a", "replaces_expired": "AQ=="}]
