# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What the tool says about rules is what the enclave does with them."""

import json

from calls import SMALL

SUBJECTS = {name: SMALL[name] for name in ("name", "callers", "seed_types", "chain")} | {"chain_ids": [1]}
SAFE, POOL, DOLLAR = ("0x" + byte * 20 for byte in ("11", "22", "33"))
ETHER = {"name": "ether", "limit": "10 ETH", "window": "24h"}


def coin(symbol, chain_id):
    return {"symbol": symbol, "chain": "ethereum", "chain_id": chain_id}


def said(trial, command, code=0, url=""):
    ran = trial.run(url, f"renclave rules {command}", code)
    return " ".join((ran.stdout + ran.stderr).split())


def load(members, instance, document):
    members.company.write("rules.json", document | {"version": 1})
    members.company.run(instance.url, "for name in alice bob; do renclave rules approve rules.json --as $name --yes; "
                      "done; renclave rules load rules.json")
    return members.caller(instance)


def test_a_budget_is_open_if_a_higher_fee_leads_past_the_rule_with_approvals(trial, instance, members):
    guard = SUBJECTS | {"name": "guard", "approvals": 2, "max_fee": "0.01 ETH"}
    wallet = load(members, instance, members.document(
        guard, SUBJECTS | {"budgets": ["ether"]}, assets=[coin("ETH", 1)], budgets=[ETHER]))
    found = json.loads(trial.run("", "renclave rules exposure rules.json --json").stdout)["callers"][0]
    request, = found["requests"]
    assert found["total"] == 'at most 10 ETH per 24h ("ether")' and request["most"] == str(10**19)
    assert wallet.call("/sign", **request["request"])["signature"]
    assert "in short On Ethereum, payouts may pay coins to ANYONE, within 10 ETH per 24h." in said(
        trial, "show", url=instance.url)


def test_tokens_have_an_example_if_an_earlier_rule_protects_only_the_coins(trial, instance, members):
    guard = SUBJECTS | {"name": "guard", "approvals": 2}
    tokens = SUBJECTS | {"contract": DOLLAR, "method": "transfer(address,uint256)", "max_amount": "500",
                         "max_value": "1 ETH", "max_fee": "0.01 ETH"}
    wallet = load(members, instance, members.document(guard, tokens, assets=[coin("ETH", 1)]))
    found = json.loads(trial.run("", "renclave rules exposure rules.json --json").stdout)["callers"][0]
    of_coins, of_tokens = found["requests"]
    assert of_coins.get("request") is None and of_tokens["most"] == "500"
    assert wallet.call("/sign", **of_tokens["request"])["signature"]
    shown = said(trial, "exposure rules.json")
    assert of_tokens["request"]["transaction"]["data"] in shown
    assert "upper bound no example found that reaches the amount for ETH on Ethereum" in shown


def test_the_example_for_a_safe_with_protected_coins_transfers_a_token(trial, members):
    safe = SUBJECTS | {"allows": ["typed_data"], "primary_type": "SafeTx", "contract": SAFE}
    guard = safe | {"name": "guard", "approvals": 2, "arguments": {"value": {"min": "1"}}}
    trial.write("rules.json", members.document(guard, safe | {"to": [POOL]}) | {"version": 1})
    assert f"0xa9059cbb{POOL[2:]:0>64}" in said(trial, "exposure rules.json")


def test_a_rule_that_pays_deposit_wallets_does_not_show_a_cancellation_as_its_example(trial, members):
    rule = SMALL | {"to_seed_types": ["deposit"], "also": ["cancel"]}
    trial.write("rules.json", members.document(rule) | {"version": 1})
    assert "request no example, because only the enclave knows these addresses" in said(trial, "exposure rules.json")
    assert 'can be hidden a thief can pay any wallet of the type "deposit"' in said(trial, "exposure rules.json")


def test_a_method_of_a_safe_and_staking_are_listed_as_not_counted(trial, instance, members):
    withdraw = SUBJECTS | {
        "allows": ["typed_data"], "primary_type": "SafeTx", "contract": SAFE, "to": [POOL],
        "method": "withdraw(address asset,uint256 amount,address to)",
        "arguments": {"asset": "any", "amount": "any", "to": "any"}}
    staking = SMALL | {"name": "staking", "chain": "tron", "also": ["staking"], "max_value": "0", "max_fee": "2 TRX"}
    wallet = load(members, instance, members.document(withdraw, staking))
    shown = said(trial, "exposure rules.json")
    assert "not counted anything else that the contract does in withdraw(address,uint256,address)" in shown
    assert "not counted staking, which can lock any amount" in shown
    found = json.loads(trial.run("", "renclave rules exposure rules.json --json").stdout)["callers"][0]
    assert found["total"] == "no limit" and wallet.call("/sign", **found["requests"][0]["request"])["signature"]


def test_a_change_of_a_budgets_assets_is_marked_on_the_chains_of_its_rules(trial, instance, members):
    token = {"symbol": "USD", "chain": "ethereum", "chain_id": 1, "contract": DOLLAR, "decimals": 6}
    budgets = [ETHER, {"name": "pol", "limit": "100000 POL", "window": "24h"},
               {"name": "dollars", "limit": "5 USD", "window": "24h"}]
    others = [coin("ETH", 10), coin("POL", 137), token]
    rule = SUBJECTS | {"chain_ids": [1, 10], "budgets": ["ether", "pol", "dollars"]}
    document = members.document(rule, budgets=budgets)
    load(members, instance, document | {"assets": [coin("ETH", 1), *others]})
    for assets, budget in ([coin("POL", 1)], "pol"), ([coin("ETH", 1), token | {"chain_id": 10}], "dollars"):
        trial.write("next.json", document | {"assets": assets + others, "version": 2})
        shown = said(trial, "approve next.json --as carol", 2, instance.url)
        assert f'PERMITS MORE The budget "{budget}" now covers DIFFERENT ASSETS' in shown
