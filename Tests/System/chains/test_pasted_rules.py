# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules take tokens and addresses of XRP and Tron as people write them."""

import random

import pytest
from chain_office import ACCOUNTS, ANN, EXCHANGE, NAMES, THIEF, ChainOffice, limits
from cosmos_account import CosmosAccount
from tron_account import USDT, call_data
from xrp_account import ISSUER
from xrpl.core.addresscodec import classic_address_to_xaddress

XRP, TRON = ACCOUNTS["xrp"], ACCOUNTS["tron"]


@pytest.fixture(scope="module")
def office(share, development_ceremony):
    return ChainOffice(share(development_ceremony))


def complaint(office, rule, **names):
    members = office.members
    members.version += 1
    members.company.write("bad.json", members.document(office.subjects | {"name": "bad"} | rule, **names))
    return members.company.run("", "! renclave rules check bad.json 2>&1").stdout


def tagged(tag, is_test=False):
    return classic_address_to_xaddress(EXCHANGE["xrp"], tag, is_test)


def test_a_long_code_is_the_token_of_its_digits(office):
    def token(name):
        return f"{name.encode().hex().upper():0<40}.{ISSUER}"

    office.load_rules({"name": "a", "chain": "xrp", "max_amount": "5 RLUSD", "max_fee": "100"},
                       assets=[{"symbol": "RLUSD", "chain": "xrp", "contract": f"RLUSD.{ISSUER}"}])
    office.sign("xrp", XRP.payment(ANN["xrp"], 1, token("RLUSD")))
    for other in "rlusd", "RLUSDX":
        office.refuses("xrp", XRP.payment(ANN["xrp"], 1, token(other)))


@pytest.mark.parametrize(("to", "tag"), [(tagged(None), None), (tagged(0), "0"), (tagged(2**32 - 2), str(2**32 - 2)),
                                         ("Exchange", "104577")])
def test_an_x_address_demands_its_tag(office, to, tag):
    office.load_rules(limits("xrp", name="a", to=[to]),
                       addresses=[{"name": "Exchange", "chain": "xrp", "address": tagged(104577)}])
    office.sign("xrp", XRP.payment(EXCHANGE["xrp"], 5, memo=tag))
    for other in {None, "0", "7"} - {tag}:
        office.refuses("xrp", XRP.payment(EXCHANGE["xrp"], 5, memo=other))


def test_an_x_address_is_refused_where_its_tag_or_its_network_would_be_lost(office):
    assert "mainnet X-address" in complaint(office, limits("xrp", to=[tagged(7, is_test=True)]))
    assert "with a memo" in complaint(office, limits("xrp", **{"from": [tagged(7)]}))
    assert "doesn't match the tag" in complaint(office, limits("xrp"), addresses=[
        {"name": "Exchange", "chain": "xrp", "address": tagged(7), "memo": "8"}])


@pytest.mark.parametrize("token", [{"max_amount": "50 USD"}, {"contract": USDT, "max_amount": "50000000"}])
def test_a_token_without_a_method_permits_only_its_transfer(office, token):
    def call(method, *arguments, **fields):
        return TRON.transaction(TRON.contract(
            "TriggerSmartContract", contract_address=USDT, data=call_data(method, *arguments), **fields))

    ann = ANN["tron"]
    office.load_rules({"name": "a", "chain": "tron", "to": [ann], "max_fee": "20 TRX"} | token, **NAMES)
    office.sign("tron", TRON.payment(ann, 50 * 10**6, USDT))
    for other in (TRON.payment(ann, 50 * 10**6 + 1, USDT), TRON.payment(THIEF["tron"], 1, USDT),
                  TRON.payment(ann, 1, THIEF["tron"]), TRON.payment(ann, 1), call("approve(address,uint256)", ann, 1),
                  call("transferFrom(address,address,uint256)", ann, ann, 1),
                  call("transfer(address,uint256)", ann, 1, call_value=1)):
        office.refuses("tron", other)


@pytest.mark.parametrize("amount", ["5", "5 TRX"])
def test_a_limit_for_tokens_must_name_its_token(office, amount):
    assert "include a token symbol" in complaint(office, {"chain": "tron", "max_amount": amount, "max_fee": "20 TRX"})


def test_the_tool_adds_and_removes_receivers_in_the_forms_that_rules_take(office):
    noble = CosmosAccount(other=("noble", "noble-1")).stranger(random.Random(0))
    rules = limits("xrp", name="a", to=[ANN["xrp"]]), {
        "name": "b", "chain": "cosmos", "chain_ids": ["noble-1"], "to": [ANN["cosmos"]], "max_value": "1",
        "max_fee": "1"}
    members = office.members
    office.trial.write("rules.json", members.document(*(office.subjects | rule for rule in rules)) | {"version": 999})
    for address, chain in (tagged(7), "xrp"), (noble, "cosmos"):
        members.company.run("", f"renclave rules add recipient New {address} --chain {chain}")
        assert address in members.company.run("", "cat rules.json").stdout
        members.company.run("", f"renclave rules remove recipient {address} --chain {chain}")
        assert address not in members.company.run("", "cat rules.json").stdout
