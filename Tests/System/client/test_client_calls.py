# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Both clients have the same calls, which send the same requests."""

import re

import pytest
import renclave_client as client
from client_trial import DEPOSIT
from payer import ANN

TERMS = {"id": "a", "to": "Acme", "amount": "1 USDC", "note": "März", "chain": "base", "list": "May"}
MINED = {"state": "mined", "final": True, "chain_id": "1", "from": "A", "confirmations": 2}
ANY_RESPONSE = DEPOSIT | MINED | {
    "deposits": [DEPOSIT], "highest": 7,
    "address": "A", "jsonrpc": "2.0", "result": ["A"], "totals": [], "budgets": [], "balances": [],
    "payments": [MINED | TERMS | {"outcome": "too_late"}],
    "events": [{"id": "2", "type": "payment.mined", "timestamp": "", "data": MINED}]}
# Each call's arguments and options, as Python names them.
CALLS = {
    "address": (["solana"], {"path": "m/1"}),
    "balances": ([], {}),
    "budgets": ([], {}),
    "call": (["/derive-account"], {"chain": "bitcoin"}),
    "cancel": (["a"], {}),
    "cancel_list": ([], {"list": "May", "payments": [{"id": "a", "to": "Acme", "amount": "1 USDC"}]}),
    "check": ([], TERMS),
    "credit": (["dep_1"], {}),
    "deposit": (["dep_1"], {}),
    "deposit_address": (["42"], {"chain": "tron", "type": "customer"}),
    "deposits": ([], {"state": "received", "highest": 0, "number": 4, "transaction_id": "0x1"}),
    "events": ([], {"after": "1", "limit": 5}),
    "follow_events": ([], {"after": "1"}),
    "highest_watched": ([], {}),
    "hold": (["dep_1"], {}),
    "pay": ([], TERMS),
    "payment": (["ü/"], {}),
    "payments": ([], {"state": "sent", "before": 9, "limit": 5}),
    "senders": (["base"], {}),
    "sign": ([], {"chain": "ethereum", "typed_data": {}, "path": "m/1", "note": "March", "payment_id": "a",
                  "replaces_expired": "AA=="}),
    "wait": (["a"], {"confirmations": 2, "final": True}),
    "watched_address": ([42], {"chain": "base"}),
}
FOR_JAVASCRIPT_LIBRARIES = {"provider", "solanaSigner"}


def camel_case(name):
    return re.sub("_(.)", lambda match: match[1].upper(), name)


def test_both_clients_have_the_same_calls(typescript):
    assert {name for name in vars(client.Signer) if not name.startswith("_")} == set(CALLS)
    methods = set(typescript.run("return Object.getOwnPropertyNames(client.Signer.prototype);")) - {"constructor"}
    assert methods == set(map(camel_case, CALLS)) | FOR_JAVASCRIPT_LIBRARIES
    assert all(getattr(client.Signer, name).__doc__ for name in CALLS), "the guide refers to help(Signer)"


@pytest.mark.parametrize("wallet", [None, "refunds"])
def test_each_call_sends_the_same_requests_in_both_clients(typescript, scripted, wallet):
    python, node = scripted((200, ANY_RESPONSE)), scripted((200, ANY_RESPONSE))
    for name, (arguments, options) in CALLS.items():
        result = getattr(client.Signer(python.url, wallet=wallet), name)(*arguments, **options)
        if name in ("deposits", "follow_events"):
            next(result)
    calls = [[camel_case(name), *arguments, {camel_case(key): value for key, value in options.items()}]
             for name, (arguments, options) in CALLS.items()]
    typescript.run("""
        const named = new client.Signer(given.url, { wallet: given.wallet });
        for (const [name, ...values] of given.calls) await (await named[name](...values)).next?.();
        """, url=node.url, wallet=wallet, calls=calls)
    assert python.calls == node.calls


@pytest.mark.parametrize("data", [None, "", " ", 42])
def test_a_deposit_address_requires_its_customer_as_a_string(typescript, scripted, data):
    server = scripted((200, ANY_RESPONSE))
    with pytest.raises(TypeError):
        client.Signer(server.url).deposit_address(data)
    error = typescript.run("return failure(() => signer.depositAddress(given.data));", url=server.url, data=data)
    assert (error["name"], server.calls) == ("TypeError", [])


def test_a_deposit_address_is_the_one_that_the_tool_shows_whichever_wallet_pays(typescript, payer, office, stack):
    stack.callback(office.load)
    office.load({"name": "deposits", "callers": ["payouts"], "seed_types": ["deposit"], "chain": "solana",
                 "to_seed_types": ["hot"], "max_value": "1 SOL", "max_fee": "0.001 SOL"})
    address = client.Signer(payer.signer.url, wallet="refunds").deposit_address("42", chain="solana")
    assert address == typescript.run('return signer.depositAddress("42", { chain: "solana" });', url=payer.signer.url)
    command = "renclave wallet address --type deposit --data 42 --chain solana --caller payouts.pem"
    assert address == office.trial.run(payer.gateway.url, command).stdout.strip()


def test_a_waiting_payment_is_cancelled_and_a_mined_one_is_never_called_closed(typescript, payer):
    signer = client.Signer(payer.signer.url)
    signer.pay("1 USDC", to=ANN, id="paid")
    payer.settle()
    signer.wait("paid")
    with pytest.raises(client.CannotCancel):
        signer.cancel("paid")
    error = typescript.run('return failure(() => signer.cancel("paid"));', url=payer.signer.url)
    assert error["name"] == "CannotCancel"
    signer.pay("2000 USDC", to=ANN, id="..")
    assert signer.cancel("..").state == "cancelled"
    assert [(each.id, each.state) for each in signer.payments()] == [("..", "cancelled"), ("paid", "mined")]
