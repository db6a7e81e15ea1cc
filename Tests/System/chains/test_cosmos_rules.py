# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules for Noble, IBC transfers and fees in a token."""

import json
import random

import pytest
from chain_company import Company
from cosmos_account import CosmosAccount
from instances import ROOT
from rules_trial import entries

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
def company(share, development_ceremony):
    return Company(share(development_ceremony))


def payment(to=ANN, amount=5, fee="20000uusdc", **options):
    return NOBLE.transaction(NOBLE.send(to, amount, "uusdc"), fee=fee, **options)


def transfer(to=FAR, amount=5, note=None, **fields):
    return NOBLE.transaction(NOBLE.transfer(to, amount, "uusdc", **fields), fee="20000uusdc", memo=note)


def objection(company, transaction):
    return company.refuses("cosmos", transaction)["error"]


def said(company, command, rule, code=0):
    members = company.shared.members
    members.trial.write("next.json", members.document(company.subjects | rule, version=members.version + 1, **NAMES))
    ran = members.trial.run(company.shared.instance.url, f"renclave rules {command}", code)
    return " ".join((ran.stdout + ran.stderr).split())


def test_a_chain_with_its_own_addresses_must_be_named(company):
    company.load_rules(ANYWHERE, **NAMES)
    assert "fails: chain_ids" in objection(company, payment())
    company.load_rules(OPEN, **NAMES)
    assert company.sign("cosmos", payment())["address"] == NOBLE.address
    company.load_rules({"name": "all", "chain": "cosmos", "allows": ["unread"], "approvals": 2})
    company.sign_approved("cosmos", transfer())


def test_beside_receivers_a_fee_in_a_token_needs_max_fee_and_counts_as_tokens(company):
    company.load_rules(NAMED, **NAMES)
    assert "max_fee" in objection(company, payment())
    company.load_rules(WITH_FEE, **NAMES)
    company.sign("cosmos", payment(amount=24_980_000))
    company.sign("cosmos", payment(EXCHANGE, memo="7"))
    assert "fails: max_amount" in objection(company, payment(amount=24_980_001))
    for fee in "20001uusdc", "1uatom", "1uatom,20000uusdc":
        assert "fails: max_fee" in objection(company, payment(fee=fee))
    for transaction in payment(fee="1ueure"), payment(THIEF), payment(EXCHANGE):
        company.refuses("cosmos", transaction)


def test_a_fee_in_a_token_is_shown_as_the_fee(company):
    company.load_rules(WITH_FEE, **NAMES)
    words = company.wallet.call("/sign", chain="cosmos", transaction=payment(), dry_run=True)["words"]
    assert [line for line in words if line.startswith(("Pay", "Fee"))] == [
        f"Pay: 0.000005 USDC to {ANN}", "Fee: 0.02 USDC"]


def test_the_refusal_of_an_ibc_transfer_that_forwards_names_its_memo(company):
    company.load_rules(WITH_CHANNEL, **NAMES)
    assert "whose memo can forward" in objection(company, transfer(memo='{"forward":{}}'))


def test_an_ibc_transfer_needs_its_channel_and_keeps_to_receivers_and_limits(company):
    company.load_rules(WITH_FEE, **NAMES)
    assert "fails: channels" in objection(company, transfer())
    company.load_rules(WITH_CHANNEL, **NAMES)
    company.sign("cosmos", transfer())
    assert entries(company.shared.instance)[-1]["intent"]["actions"][0]["channel"] == "channel-1"
    assert "fails: channels" in objection(company, transfer(source_channel="channel-2"))
    assert "fails: to" in objection(company, transfer(THIEF))
    assert "fails: max_amount" in objection(company, transfer(amount=25 * 10**6))
    assert "fails: memo" in objection(company, transfer(memo="hello"))
    assert "cannot read" in objection(company, transfer(memo='{"forward":{}}'))
    for memo in {"note": "7"}, {"memo": "7"}:
        company.refuses("cosmos", transfer(FAR_EXCHANGE, **memo))


@pytest.mark.parametrize(("before", "after"), [
    (ANYWHERE, OPEN), (NAMED, WITH_FEE), (WITH_FEE, WITH_CHANNEL), (WITH_FEE, WITH_FEE | {"max_fee": "0.03 USDC"}),
    (OPEN | {"max_fee": "0.02 USDC"}, OPEN)], ids=["a chain", "a fee", "a channel", "a higher fee", "any fee"])
def test_members_see_what_permits_more(company, before, after):
    company.load_rules(before, **NAMES)
    assert "PERMITS MORE" in said(company, "approve next.json --as carol", after, 2)


def test_a_narrower_rule_is_not_marked(company):
    company.load_rules(WITH_CHANNEL, **NAMES)
    shown = said(company, "approve next.json --as carol", WITH_FEE | {"max_fee": "0.01 USDC"}, 2)
    assert 'The rule "pay" changes' in shown and "PERMITS MORE" not in shown


def test_the_exposure_includes_the_fee(company):
    found, = json.loads(said(company, "exposure next.json --json", WITH_CHANNEL))["callers"][0]["requests"]
    assert found["most"] == "25000000"


@pytest.mark.parametrize(("rule", "words"), [
    (OPEN | {"channels": ["141"]}, "is not a channel"), (OPEN | {"max_fee": "1 EURE"}, "cannot move"),
    (ANYWHERE | {"to": [FAR]}, "begins with cosmos"),
    ({"name": "pay", "chain": "stellar", "approvals": 1, "channels": ["channel-1"]}, "does not apply")])
def test_a_field_that_would_mislead_is_refused(company, rule, words):
    assert words in said(company, "check next.json", rule, 1)


def test_a_budget_counts_the_fee(share, development_ceremony):
    company = Company(share(development_ceremony))
    members = company.shared.members
    members.trial.write("rules.json", members.document(
        company.subjects | WITH_CHANNEL | {"budgets": ["daily"]}, version=1,
        budgets=[{"name": "daily", "limit": "10 USDC", "window": "24h"}], **NAMES))
    members.trial.run(company.shared.instance.url, "for name in alice bob; do renclave rules approve rules.json "
                      "--as $name --yes; done; renclave rules load rules.json")
    company.sign("cosmos", transfer(amount=9 * 10**6))
    assert company.refuses("cosmos", payment(amount=970_000), "over_budget")["left"] == "0.98 USDC"


def test_rules_of_version_16_still_open(company):
    sample = ROOT / "Tests/Vectors/files/16/cosmos"
    checked = company.shared.trial.run("", f"cd '{sample}'; renclave rules check rules.json request.json "
                                           "--quorum ../../6/trial.quorum").stdout
    assert "payouts: permitted" in checked and "channel-1" in checked
