# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Payments as the chains' libraries write them, under the rule that a company would write for each."""

import base64
import json

import pytest
from chain_office import ChainOffice
from instances import ROOT

CASES = {path.stem: json.loads(path.read_text()) for path in sorted((ROOT / "Tests/Fixtures/requests").glob("*.json"))}
# Without these fields, the rule of the case refuses it.
OPT_INS = {
    "safe-batch-141": {"also": ["batches"]},
    "cosmos-ibc-atom": {"channels": ["channel-141"], "to": ["osmo1q5zs2pg9q5zs2pg9q5zs2pg9q5zs2pg9tunwhy"]},
    "tron-usdt-active-permission": {"from": ["TB8JBJdVX7FSU9WsGPyvQ1i6gGWAhut65r"]}}


@pytest.fixture(scope="module")
def office(share, development_ceremony):
    return ChainOffice(share(development_ceremony))


def expecting(*fields):
    return pytest.mark.parametrize("name", [name for name, case in CASES.items() if set(fields) & set(case["expect"])])


def load(office, name, change=None):
    """Return the request of the case."""
    case = CASES[name]
    office.load_rules({"name": "pay"} | case["rule"] | (change or {}), **case.get("document", {}))
    return case["request"]


@expecting("answer", "psbt_has")
def test_the_response_is_the_one_that_the_chains_library_computes(office, name):
    expected, answer = CASES[name]["expect"], office.wallet.call("/sign", **load(office, name))
    assert {field: answer[field] for field in expected.get("answer", {})} == expected.get("answer", {})
    for pair in expected.get("psbt_has", []):
        assert any(bytes.fromhex(signature) in base64.b64decode(answer["psbt"]) for signature in pair)


@expecting("pays")
def test_a_dry_run_shows_each_payment(office, name):
    expected = CASES[name]["expect"]
    intent = office.wallet.call("/sign", dry_run=True, **load(office, name))["intent"]
    payments = [action for action in intent["actions"] if action["action"] == "pay"]
    for payment in expected["pays"]:
        assert any(payment.items() <= action.items() for action in payments), intent
    assert intent["from"] == expected.get("from", intent["from"])
    assert "unread" not in [action["action"] for action in intent["actions"]]


@expecting("refused_under")
def test_a_tighter_rule_refuses_it(office, name):
    for change in CASES[name]["expect"]["refused_under"]:
        office.wallet.refuses("not_permitted", "/sign", **load(office, name, change))


@expecting("never_signed")
def test_what_only_looks_like_the_payment_is_refused(office, name):
    is_batch = "typed_data" in CASES[name]["request"]
    for change in [{}, OPT_INS["safe-batch-141"]] if is_batch else [{}]:
        office.wallet.refuses("not_permitted", "/sign", **load(office, name, change))


@pytest.mark.parametrize("name", OPT_INS)
def test_a_new_kind_of_payment_is_signed_only_if_the_rule_opts_in(office, name):
    office.wallet.refuses("not_permitted", "/sign", **load(office, name))
    assert office.wallet.call("/sign", **load(office, name, OPT_INS[name]))["signature"]
