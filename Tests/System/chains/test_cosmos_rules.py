# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules for Noble, IBC transfers and fees in a token."""

import json
import random

import pytest
from calls import entries
from chain_office import ChainOffice
from cosmos_account import CosmosAccount
from instances import ROOT

NOBLE = CosmosAccount(other=("noble", "noble-1"))
ANN, EXCHANGE, THIEF = (NOBLE.stranger(random.Random(seed)) for seed in range(3))
FAR, FAR_EXCHANGE = (CosmosAccount("osmosis").stranger(random.Random(seed)) for seed in range(2))
NAMES = {
    "assets": [{"symbol": symbol, "chain": "cosmos", "contract": f"u{symbol.lower()}", "decimals": 6}
               for symbol in ("USDC", "EURE")],
    "addresses": [{"name": name, "chain": "cosmos", "address": address, "memo": "7"}
                  for name, address in [("Exchange", EXCHANGE), ("Far exchange", FAR_EXCHANGE)]]}
ANYWHERE = {"name": "pay", "chain": "cosmos", "max_amount": "25 USDC", "max_fee": "0"}
OPEN = ANYWHERE | {"chain_ids": ["noble-1"]}
NAMED = OPEN | {"to": [ANN, FAR, "Exchange", "Far exchange"]}
WITH_FEE = NAMED | {"max_fee": "0.02 USDC"}
WITH_CHANNEL = WITH_FEE | {"channels": ["channel-1"]}


@pytest.fixture(scope="module")
def office(share, development_ceremony):
    return ChainOffice(share(development_ceremony))


def payment(to=ANN, amount=5, fee="20000uusdc", **options):
    return NOBLE.transaction(NOBLE.send(to, amount, "uusdc"), fee=fee, **options)


def transfer(to=FAR, amount=5, note=None, **fields):
    return NOBLE.transaction(NOBLE.transfer(to, amount, "uusdc", **fields), fee="20000uusdc", memo=note)


def objection(office, transaction):
    return office.refuses("cosmos", transaction)["error"]


def said(office, command, rule, code=0):
    members = office.members
    members.company.write("next.json", members.document(office.subjects | rule, version=members.version + 1, **NAMES))
    ran = members.company.run(office.instance.url, f"renclave rules {command}", code)
    return " ".join((ran.stdout + ran.stderr).split())


def test_a_chain_with_its_own_addresses_must_be_named(office):
    office.load_rules(ANYWHERE, **NAMES)
    assert '"chain_ids" field' in objection(office, payment())
    office.load_rules(OPEN, **NAMES)
    assert office.sign("cosmos", payment())["address"] == NOBLE.address
    office.load_rules({"name": "all", "chain": "cosmos", "allows": ["unread"], "approvals": 2})
    office.sign_approved("cosmos", transfer())


def test_beside_receivers_a_fee_in_a_token_needs_max_fee_and_counts_as_tokens(office):
    office.load_rules(NAMED, **NAMES)
    assert "max_fee" in objection(office, payment())
    office.load_rules(WITH_FEE, **NAMES)
    office.sign("cosmos", payment(amount=24_980_000))
    office.sign("cosmos", payment(EXCHANGE, memo="7"))
    assert '"max_amount" field' in objection(office, payment(amount=24_980_001))
    for fee in "20001uusdc", "1uatom", "1uatom,20000uusdc":
        assert '"max_fee" field' in objection(office, payment(fee=fee))
    for transaction in payment(fee="1ueure"), payment(THIEF), payment(EXCHANGE):
        office.refuses("cosmos", transaction)


def test_a_fee_in_a_token_is_shown_as_the_fee(office):
    office.load_rules(WITH_FEE, **NAMES)
    words = office.wallet.call("/sign", chain="cosmos", transaction=payment(), dry_run=True)["words"]
    assert [line for line in words if line.startswith(("Pay", "Fee"))] == [
        f"Pay: 0.000005 USDC to {ANN}", "Fee: 0.02 USDC"]


def test_the_refusal_of_an_ibc_transfer_that_forwards_names_its_memo(office):
    office.load_rules(WITH_CHANNEL, **NAMES)
    assert "whose memo can forward" in objection(office, transfer(memo='{"forward":{}}'))


def test_an_ibc_transfer_needs_its_channel_and_keeps_to_receivers_and_limits(office):
    office.load_rules(WITH_FEE, **NAMES)
    assert '"channels" field' in objection(office, transfer())
    office.load_rules(WITH_CHANNEL, **NAMES)
    office.sign("cosmos", transfer())
    assert entries(office.instance)[-1]["intent"]["actions"][0]["channel"] == "channel-1"
    assert '"channels" field' in objection(office, transfer(source_channel="channel-2"))
    assert '"to" field' in objection(office, transfer(THIEF))
    assert '"max_amount" field' in objection(office, transfer(amount=25 * 10**6))
    assert '"memo" field' in objection(office, transfer(memo="hello"))
    assert "can't read" in objection(office, transfer(memo='{"forward":{}}'))
    for memo in {"note": "7"}, {"memo": "7"}:
        office.refuses("cosmos", transfer(FAR_EXCHANGE, **memo))


@pytest.mark.parametrize(("before", "after"), [
    (ANYWHERE, OPEN), (NAMED, WITH_FEE), (WITH_FEE, WITH_CHANNEL), (WITH_FEE, WITH_FEE | {"max_fee": "0.03 USDC"}),
    (OPEN | {"max_fee": "0.02 USDC"}, OPEN)], ids=["a chain", "a fee", "a channel", "a higher fee", "any fee"])
def test_members_see_what_permits_more(office, before, after):
    office.load_rules(before, **NAMES)
    assert "PERMITS MORE" in said(office, "approve next.json --as carol", after, 2)


def test_a_narrower_rule_is_not_marked(office):
    office.load_rules(WITH_CHANNEL, **NAMES)
    shown = said(office, "approve next.json --as carol", WITH_FEE | {"max_fee": "0.01 USDC"}, 2)
    assert 'The rule "pay" changes' in shown and "PERMITS MORE" not in shown


def test_the_exposure_includes_the_fee(office):
    found, = json.loads(said(office, "exposure next.json --json", WITH_CHANNEL))["callers"][0]["requests"]
    assert found["most"] == "25000000"


@pytest.mark.parametrize(("rule", "words"), [
    (OPEN | {"channels": ["141"]}, "must be a channel ID"), (OPEN | {"max_fee": "1 EURE"}, "cannot move"),
    (ANYWHERE | {"to": [FAR]}, "starts with cosmos"),
    ({"name": "pay", "chain": "stellar", "approvals": 1, "channels": ["channel-1"]}, "does not apply")])
def test_a_field_that_would_mislead_is_refused(office, rule, words):
    assert words in said(office, "check next.json", rule, 1)


def test_a_budget_counts_the_fee(share, development_ceremony):
    office = ChainOffice(share(development_ceremony))
    members = office.members
    members.company.write("rules.json", members.document(
        office.subjects | WITH_CHANNEL | {"budgets": ["daily"]}, version=1,
        budgets=[{"name": "daily", "limit": "10 USDC", "window": "24h"}], **NAMES))
    members.load_file(office.instance)
    office.sign("cosmos", transfer(amount=9 * 10**6))
    assert office.refuses("cosmos", payment(amount=970_000), "over_budget")["left"] == "0.98 USDC"


def test_rules_of_version_16_still_open(office):
    sample = ROOT / "Tests/Vectors/files/16/cosmos"
    checked = office.trial.run("", f"cd '{sample}'; renclave rules check rules.json request.json "
                                           "--quorum ../../6/trial.quorum").stdout
    assert "payouts: permitted" in checked and "channel-1" in checked
