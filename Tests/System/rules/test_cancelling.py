# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A rule with "also":["cancel"] permits a wallet to pay nothing to itself, and nothing more."""

import json

import pytest
from budget_trial import ASSETS, PAYOUTS, SUBJECTS, TOKEN, ether, left, load
from calls import payment

ANN = "0x" + "11" * 20
CANCEL = {"also": ["cancel"]}
DOLLARS = SUBJECTS | {"name": "dollars", "contract": "USD", "method": "transfer(address,uint256)", "to": [ANN],
                      "max_amount": "100 USD", "max_fee": "42000"}
COINS = SUBJECTS | {"name": "coins", "to": [ANN], "max_value": "100", "max_fee": "42000"}
METHOD = SUBJECTS | {"name": "method", "contract": TOKEN, "method": "mint(uint256)", "arguments": {"0": {"max": "5"}},
                     "max_fee": "42000"}
LARGE_LIST = [{"address": ANN, "storageKeys": [f"0x{key:064x}" for key in range(40)]}]


def cancellation(wallet, **fields):
    own = wallet.call("/derive-address", chain="ethereum")["address"]
    return payment(**{"value": 0, "to": own, "gasPrice": 2} | fields)


@pytest.mark.parametrize("rule", [DOLLARS, COINS, METHOD], ids=lambda rule: rule["name"])
def test_only_the_word_permits_a_cancellation_and_the_refusal_names_it(ruled, rule):
    request = cancellation(ruled.wallet)
    ruled.members.load(ruled.instance, rule, assets=ASSETS)
    assert '"also":["cancel"]' in ruled.wallet.refuses("not_permitted", "/sign", **request)["hint"]
    ruled.members.load(ruled.instance, rule | CANCEL, assets=ASSETS)
    assert ruled.wallet.call("/sign", **request)["signed_transaction"]


def test_a_cancellation_has_nothing_else_and_stays_within_the_fee_and_the_chains_of_the_rule(ruled):
    wallet, other = ruled.wallet, "0x" + "33" * 20
    ruled.members.load(ruled.instance, DOLLARS | {"also": ["cancel", "large_access_lists"]}, assets=ASSETS)
    for change in ({"value": 1}, {"data": "0x00"}, {"to": other}, {"to": ANN}, {"chainId": 10},
                   {"type": 1, "accessList": LARGE_LIST}):
        wallet.refuses("not_permitted", "/sign", **cancellation(wallet, **change))
    dear = wallet.refuses("not_permitted", "/sign", **cancellation(wallet, gasPrice=3))
    assert '"max_fee" field' in dear["error"] and "hint" not in dear
    for dry_run in True, False:
        wallet.refuses("foreign_key", "/sign", dry_run=dry_run, **payment(0, **{"to": other, "from": other}))


def test_its_fee_counts_against_the_budget_like_that_of_a_replacement(instance, members):
    load(members, instance, PAYOUTS | {"to": [ANN]} | CANCEL)
    wallet = members.caller(instance)
    wallet.call("/sign", **ether(6, 0))
    for nonce, rest in (0, "4 ETH"), (1, "3 ETH"):
        wallet.call("/sign", **cancellation(wallet, nonce=nonce, gas=10**6, gasPrice=10**12))
        assert left(instance) == [rest]
    wallet.refuses("over_budget", "/sign", **cancellation(wallet, nonce=2, gas=10**6, gasPrice=4 * 10**12))


def test_a_rule_with_approvals_demands_them_and_approvers_read_that_it_cancels(ruled):
    ruled.members.load(ruled.instance, DOLLARS | CANCEL | {"approvals": 2}, assets=ASSETS)
    waiting = ruled.wallet.refuses("approval_required", "/sign", **cancellation(ruled.wallet, nonce=7))
    assert "Cancel: the wallet's pending transaction with nonce 7" in waiting["operation"]["words"]
    listed = " ".join(ruled.run(ruled.instance.url, "renclave inbox list").stdout.split())
    assert "Cancel the wallet's pending transaction with nonce 7 Fee" in listed


def test_exposure_tells_the_fee_of_a_cancellation_that_an_earlier_rule_does_not_take(ruled):
    guard = DOLLARS | {"name": "guard", "approvals": 2, "chain_ids": [1]}
    rules = guard, DOLLARS | CANCEL | {"chain_ids": [1]}
    ruled.members.load(ruled.instance, *rules, assets=ASSETS)
    ruled.write("one.json", ruled.members.document(*rules, assets=ASSETS))
    told = json.loads(ruled.run("", "renclave rules exposure one.json --json").stdout)
    (found,) = told["callers"][0]["requests"]
    assert found["most"] == "42000"
    assert found["request"]["transaction"]["to"] == found["request"]["transaction"]["from"]
