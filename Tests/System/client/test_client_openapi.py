# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Both clients agree with the signer's own description, GET openapi.json."""

import contextlib
import dataclasses
import re
import urllib.parse

import pytest
import renclave_client as client
from payer import ANN, Payer, PayoutOffice
from renclave_client.deposits import DepositState
from renclave_client.errors import KINDS
from renclave_client.results import State

TERMS = {"id": "a", "to": ANN, "amount": "1 USDC", "note": "March", "chain": "base", "list": "May"}
PATHS = {"/", "/derive-address", "/sign", "/budgets", "/balances", "/events", "/payments", "/payments/check",
         "/payments/{}", "/payments/{}/cancel", "/lists/cancel", "/deposit_addresses/{}", "/deposit_watch", "/deposits",
         "/deposits/{}", "/deposits/{}/credit", "/deposits/{}/hold"}


@pytest.fixture(scope="module")
def document(share, ceremony, shared_folder):
    shared = share(ceremony)
    office = PayoutOffice(shared.members, shared.instance)
    with contextlib.ExitStack() as stack:
        status, document = Payer(office, shared_folder, stack).start().signer.ask("openapi.json")
    assert status == 200
    return document


def resolved(document, node):
    while "$ref" in node:
        path, node = node["$ref"].split("/")[1:], document
        for step in path:
            node = node[step]
    return node


def schema(document, name):
    return document["components"]["schemas"][name]


def values(document, name, field):
    return set(resolved(document, schema(document, name)["properties"][field])["enum"])


def require_described(document, calls):
    """Each call's path, method, query and body fields are in the document. Return the paths."""
    paths = set()
    for method, target, body in calls:
        parts = urllib.parse.urlsplit(target)
        path = re.sub(r"(%\w\w)+|\d+$", "{}", parts.path)
        item = {re.sub(r"\{\w+\}", "{}", name): each for name, each in document["paths"].items()}[path]
        operation = item[method.lower()]
        parameters = [resolved(document, each) for each in item.get("parameters", []) + operation.get("parameters", [])]
        assert set(urllib.parse.parse_qs(parts.query)) <= {each["name"] for each in parameters}, target
        if body and path != "/":
            content = resolved(document, operation["requestBody"])["content"]["application/json"]
            # The wallet calls may be described only as objects, since the gateway's document has their fields.
            fields = resolved(document, content["schema"]).get("properties")
            assert set(body) <= set(fields or ()) or not (fields or path.startswith(("/payments", "/lists"))), target
        paths.add(path)
    return paths


def test_every_call_of_the_python_client_is_described(document, payer, front):
    signer, terms = client.Signer(front.url), TERMS | {
        "sender": payer.address, "require_approvals": True, "send_again": True, "correct": True}
    for call in (signer.address, signer.senders, signer.budgets, signer.balances, lambda: signer.check(**terms),
                 lambda: signer.pay(**terms), lambda: signer.payment("a"), lambda: signer.events(after="1"),
                 lambda: signer.cancel("a"), lambda: signer.payments(state="sent", before=9, limit=1),
                 lambda: signer.cancel_list(list="May", payments=[TERMS]),
                 lambda: signer.watched_address(42, chain="base"), signer.highest_watched, lambda: signer.deposit("a"),
                 lambda: [*signer.deposits(state="received", highest=9, number=1, transaction_id="0x1")],
                 lambda: signer.credit("a"), lambda: signer.hold("a"),
                 lambda: signer.sign("ethereum", message="Hello", note="March", payment_id="b")):
        with contextlib.suppress(client.RenclaveError):
            call()
    assert sum(bool(body and body.get("correct") and body["send_again"] and body["require_approvals"])
               for *_, body in front.calls) == 1
    assert require_described(document, front.calls) == PATHS


def test_every_call_of_the_typescript_client_is_described(document, typescript, payer, front):
    typescript.run("""
        for (const call of [
          () => signer.address(), () => signer.budgets(), () => signer.balances(), () => signer.check(given.terms),
          () => signer.pay(given.terms), () => signer.payment("a"), () => signer.cancel("a"),
          () => signer.payments({ state: "sent", before: 9, limit: 1 }), () => signer.events({ after: "1", limit: 1 }),
          () => signer.sign({ chain: "ethereum", message: "Hello", note: "March", paymentId: "b" }),
          () => signer.cancelList({ list: "May", payments: [{ id: "c", to: "Ann", amount: "1 ETH" }] }),
          () => signer.watchedAddress(42, { chain: "base" }), () => signer.highestWatched(), () => signer.deposit("a"),
          () => signer.deposits({ state: "received", highest: 9, number: 1, transactionId: "0x1" }).next(),
          () => signer.credit("a"), () => signer.hold("a"),
          () => signer.provider().request({ method: "eth_accounts" }),
        ]) await failure(call);""", url=front.url,
                   terms=TERMS | {"from": payer.address, "requireApprovals": True, "sendAgain": True, "correct": True})
    assert sum(bool(body and body.get("correct") and body["send_again"] and body["require_approvals"])
               for *_, body in front.calls) == 1
    assert require_described(document, front.calls) == PATHS


def declarations(typescript):
    return "".join((typescript.package / f"dist/{name}.d.ts").read_text() for name in ("results", "deposits"))


@pytest.mark.parametrize(("name", "kind", "interface"), [
    ("Payment", client.Payment, "Payment"), ("Event", client.Event, "PaymentEvent"),
    ("Deposit", client.Deposit, "Deposit"), ("DepositAddress", client.WatchedAddress, "WatchedAddress")])
def test_the_types_have_exactly_the_described_fields(document, typescript, name, kind, interface):
    described, fields = schema(document, name), dataclasses.fields(kind)
    python = {re.sub("senders?", "from", field.name): field.default is dataclasses.MISSING for field in fields}
    source = re.search(rf"(?ms)^export interface {interface} .*?^}}", declarations(typescript))[0]
    declared = re.findall(r"(?m)^ {4}(\w+)(\??):", source)
    assert set(python) == set(dict(declared)) == set(described["properties"])
    assert {field for field, is_required in python.items() if is_required} <= set(described["required"])
    assert {field for field, optional in declared if not optional} <= set(described["required"])


@pytest.mark.parametrize(("name", "states", "alias"), [
    ("Payment", State, "State"), ("Deposit", DepositState, "DepositState")])
def test_the_types_have_exactly_the_described_states(document, typescript, name, states, alias):
    declared = re.search(rf"type {alias} =([^;]*)", declarations(typescript))[1]
    assert set(states.__args__) == set(re.findall(r"\w+", declared)) == values(document, name, "state")


def test_every_described_reason_has_its_own_error_in_both_clients(document, typescript):
    reasons = sorted(values(document, "Error", "reason"))
    assert set(reasons) <= set(KINDS)
    assert typescript.run("return given.reasons.map((reason) => client.refusal({ reason }).name);",
                          reasons=reasons) == [KINDS[reason].__name__ for reason in reasons]
