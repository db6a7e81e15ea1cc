# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What helps members to write rules and to judge them: examples, a schema, a first document, changes and exposure."""

import json
import re

import jsonschema
import pytest
from calls import LARGE, SMALL, payment
from instances import ROOT

SCHEMA = json.loads((ROOT / "docs/rules.schema.json").read_text())
EXAMPLES = {path.stem: json.loads(path.read_text()) for path in sorted((ROOT / "examples/rules").glob("*.json"))}


def exposure(trial, file):
    return json.loads(trial.run("", f"renclave rules exposure {file} --json").stdout)["callers"][0]


def load_example(members, instance, example):
    """With the grant for its budgets. Return the caller."""
    members.company.write("rules.json", members.document(
        *(rule | {"callers": ["payouts"]} for rule in example["rules"]), version=1,
        **{field: example.get(field, []) for field in ("assets", "addresses", "budgets")}))
    members.company.run(instance.url, "for name in alice bob; do renclave rules approve rules.json --as $name --yes; "
                      "done; renclave rules load rules.json")
    return members.caller(instance)


@pytest.mark.parametrize("name,costs", [
    ("payment-service", ["510000000000000000", "10000000000000000", "2000000000"]), ("bitcoin", ["2050000"]),
    ("solana", ["2005000000", "5000000", "2000000000"]),
    ("safe-treasury", ["5000000000000000000", "50000000000", "100000000000"]), ("x402-agent", ["250000"] * 2),
    ("rollup-batcher", ["200000000000000000"])])
def test_an_example_has_budgets_for_all_and_the_enclave_signs_its_exposure(trial, instance, members, name, costs):
    jsonschema.validate(EXAMPLES[name], SCHEMA)
    trial.run("", f"renclave rules exposure '{ROOT}/examples/rules/{name}.json'")
    wallet = load_example(members, instance, EXAMPLES[name])
    assert "doesn't count toward any budget" not in trial.run("", "renclave rules check rules.json").stderr
    found = exposure(trial, "rules.json")
    assert [each["most"] for each in found["requests"]] == costs and found["total"].startswith("at most")
    for each in found["requests"]:
        if each["rule"] == "pay by Permit2":  # the tool finds no example for this rule
            continue
        trial.write("request.json", each["request"])
        assert "payouts: permitted" in trial.run("", "renclave rules check rules.json request.json").stdout
        if each["chain"] == "ethereum":  # the coins and signers of the other samples are made up
            assert wallet.call("/sign", **each["request"])["signature"]


def test_a_safe_with_budgets_moves_no_other_token_not_even_the_one_with_the_id_zero(trial, instance, members):
    example = EXAMPLES["safe-treasury"]
    rule = {name: value for name, value in example["rules"][0].items() if name not in ("to", "max_amount")}
    wallet = load_example(members, instance, example | {"rules": [rule]})
    request = exposure(trial, "rules.json")["requests"][0]["request"]
    message, safe, thief = request["typed_data"]["message"], ("11" * 20).zfill(64), ("66" * 20).zfill(64)
    for call in "0x23b872dd" + safe + thief, "0x095ea7b3" + thief:  # transferFrom and approve
        message |= {"to": example["assets"][1]["contract"], "value": 0, "data": call + "00" * 32}
        assert wallet.call("/sign", **request)["signature"]
        message["to"] = "0x" + "77" * 20
        error = wallet.refuses("not_permitted", "/sign", **request)["error"]
        assert re.search('None of the budgets of the rule ".*?" covers 0', error)


def test_zero_of_a_token_does_not_lead_past_a_rule_with_budgets(trial, instance, members):
    example = EXAMPLES["safe-treasury"]
    rule = {name: value for name, value in example["rules"][0].items() if name not in ("to", "max_amount", "also")}
    free = {name: value for name, value in rule.items() if name not in ("budgets", "max_value")} | {"name": "free"}
    wallet = load_example(members, instance, example | {"rules": [rule, free]})
    request = exposure(trial, "rules.json")["requests"][0]["request"]
    request["typed_data"]["message"] |= {
        "to": "0x" + "77" * 20, "value": 1, "data": "0x095ea7b3" + ("66" * 20).zfill(64) + "00" * 32}
    error = wallet.refuses("not_permitted", "/sign", **request)["error"]
    assert "\"free\" matches, but can't apply because it's less strict" in error


def test_a_large_access_list_does_not_lead_past_a_rule_with_budgets(trial, instance, members):
    counted, large = SMALL | {"chain_ids": [1], "budgets": ["ether"]}, {"also": ["large_access_lists"]}
    rules = [counted | large | {"name": "tiny", "max_value": "1"}, counted,
             SMALL | large | {"name": "free"}, SUBJECTS | {"name": "members", "approvals": 2}]
    budgets = [{"name": "ether", "limit": "0.000000000000000001 ETH", "window": "24h"}]
    wallet = load_example(members, instance, {"rules": rules, "assets": ASSETS, "budgets": budgets})
    accesses = [{"address": PROXY, "storageKeys": []}] * 33
    wallet.refuses("approval_required", "/sign", **payment(1, accessList=accesses))  # "tiny" matches, and is short
    request = payment(2, accessList=accesses)
    way_out = 'Move it before "small", or make it require budgets or approvals'
    assert way_out in wallet.refuses("not_permitted", "/sign", **request)["error"]
    trial.write("request.json", request | {"seed_type": "hot", "seed_data": "1"})
    assert way_out in " ".join(trial.run("", "renclave rules check rules.json request.json", 1).stdout.split())


def test_rules_and_a_log_of_version_9_still_open(ruled):
    def run(command):
        old = ROOT / "Tests/Vectors/files/9/rules"
        return ruled.run("", f"cd '{old}'; renclave {command} --quorum trial.quorum").stdout

    assert "payouts: permitted" in run("rules check rules.json request.json")  # with a large access list
    assert "All " in run("audit verify audit.jsonl --receipt answer.json")
    assert 'of LbUiWL3xVV8hTFYBVdbTNrpDo41NKS6o3LHHuDzjfcY ("Ann")' in " ".join(run("audit show audit.jsonl").split())


def test_the_schema_has_the_fields_that_the_enclave_reads(ruled):
    for kind, field in ("rule", "rules"), ("asset", "assets"), ("address", "addresses"), ("caller", "callers"):
        document = EXAMPLES["safe-treasury"] | {field: [{"?": 1}]}
        ruled.write("wrong.json", document)
        said = ruled.run("", "renclave rules exposure wrong.json", 1).stderr
        known = set(re.findall(r"\w+", said.split("fields are")[1])) - {"and"}
        assert known == SCHEMA["$defs"][kind]["properties"].keys()
        with pytest.raises(jsonschema.ValidationError):
            jsonschema.validate(document, SCHEMA)


@pytest.mark.parametrize("chain", ["ethereum", "bitcoin", "bitcoin_regtest", "solana"])
def test_a_first_document_can_be_approved_and_loaded_as_it_is(trial, instance, chain):
    trial.run(instance.url, f"""renclave rules new --chain {chain}; renclave rules check rules.json
        for name in alice bob; do renclave rules approve rules.json --as $name --yes; done
        renclave rules load rules.json""")
    jsonschema.validate(json.loads((trial.folder / "rules.json").read_text()), SCHEMA)
    assert "already exists" in trial.run("", "renclave rules new", 1).stderr
    assert "payouts.pem" not in trial.run("", "renclave rules new next.json").stdout
    assert json.loads((trial.folder / "next.json").read_text())["version"] == 2


def test_exposure_names_the_most_for_one_request_and_that_the_total_has_no_limit(ruled):
    trial, members = ruled, ruled.members
    trial.write("both.json",
                members.document(SMALL | {"chain_ids": [1], "max_value": str(10**17)}, LARGE) | {"version": 1})
    shown = " ".join(trial.run("", "renclave rules exposure both.json").stdout.split())
    assert shown.startswith("Caller payouts One request at most 0.11 ETH (110000000000000000 wei) on Ethereum, "
                            'under the rule "small"')
    assert "In total no limit" in shown and "Caller slow In total nothing" in shown
    trial.write("guarded.json", members.document(LARGE, SMALL | {"chain_ids": [1]}) | {"version": 1})
    guarded = exposure(trial, "guarded.json")
    assert guarded.pop("with_approvals")["total"] == "no limit"
    assert guarded == {"name": "payouts", "total": "0", "requests": []}


DOLLAR = {"symbol": "USD", "chain": "ethereum", "chain_id": 1, "contract": "0x" + "22" * 20, "decimals": 6}
CALL = {"contract": "0x" + "33" * 20, "chain_ids": [1], "max_fee": "0"}


@pytest.mark.parametrize("fields,most", [
    (CALL | {"method": "f(uint256 a)", "arguments": {"a": {"spends": "USD"}}}, "no limit"),
    (CALL | {"method": "f(uint256 a)", "arguments": {"a": {"spends": "USD"}}, "max_amount": "7 USD"}, "7000000"),
    (CALL | {"method": "f(uint256[] a)", "arguments": {"a": {"each": {"max": "2", "spends": "USD"}}}}, "no limit"),
    (CALL | {"method": "f(uint256[3] a)", "arguments": {"a": {"each": {"max": "2", "spends": "USD"}}}}, "6"),
    ({"allows": ["typed_data"], "primary_type": "Permit", "max_amount": "5 USD",
      "domain": {"chainId": 1, "verifyingContract": DOLLAR["contract"]}}, "5000000")])
def test_exposure_counts_every_token_that_arguments_or_a_domain_name(ruled, fields, most):
    rule = {name: SMALL[name] for name in ("name", "callers", "seed_types", "chain")} | fields
    assets = [DOLLAR | {"chain_id": 56, "contract": "0x" + "44" * 20, "decimals": 18}, DOLLAR]
    ruled.write("one.json", ruled.members.document(rule, assets=assets) | {"version": 1})
    found, = exposure(ruled, "one.json")["requests"]
    assert (found["asset"], found["most"]) == (DOLLAR["contract"], most) and found["request"]


def changes(trial, members, *rules, url="", **fields):
    """The marks and sentences that a member sees first."""
    trial.write("next.json", members.document(*rules) | {"version": members.version + 1} | fields)
    shown = trial.run(url, "renclave rules approve next.json --as carol", 2).stderr
    return [" ".join(line.split()) for line in shown.split("\n\n")[0].splitlines()]


def test_a_member_first_sees_what_changes_and_what_permits_more(trial, instance, members):
    guard = LARGE | {"name": "guard", "to": ["0x" + "11" * 20]}
    assert "haven't seen an earlier version" in changes(trial, members, SMALL, version=1)[0]
    members.load(instance, guard, SMALL)
    assert changes(trial, members, guard, SMALL)[0].startswith("No changes from version 1")
    assert changes(trial, members, guard, SMALL | {"max_value": "99"})[1] == 'The rule "small" changes'
    assert changes(trial, members, guard, SMALL | {"max_value": "101"})[1:] == [
        'PERMITS MORE The rule "small" changes', "- value: at most 0.0000000000000001 ETH, or the chain's coin",
        "+ value: at most 0.000000000000000101 ETH, or the chain's coin"]
    for rules in [SMALL], [SMALL, guard]:
        assert any(line.startswith('PERMITS MORE The rule "small" is unchanged, but')
                   for line in changes(trial, members, *rules))
    stolen = [members.callers[0] | {"public_key": members.callers[1]["public_key"]}]
    assert "PERMITS MORE The caller payouts has a DIFFERENT KEY" in changes(
        trial, members, guard, SMALL, callers=stolen)


def test_a_member_also_compares_with_a_version_that_another_may_have_loaded(trial, instance, members):
    members.load(instance, SMALL)
    trial.run(instance.url, "renclave rules show")
    members.approve(SMALL | {"max_value": "1"})
    assert changes(trial, members, SMALL)[:3] == [
        "No changes from version 1.",
        "Changes from version 2, the last one that you approved:", 'PERMITS MORE The rule "small" changes']


def test_a_member_who_never_saw_the_rules_compares_with_those_of_the_gateway(trial, instance, members):
    members.load(instance, SMALL)
    trial.run("", "rm -rf state/renclave/rules-* keys/renclave/*/rules-*")
    assert "haven't seen an earlier version" in changes(trial, members, SMALL, LARGE)[0]
    assert changes(trial, members, SMALL, LARGE, url=instance.url)[:2] == [
        "Changes from version 1:", 'PERMITS MORE The rule "large" is new']


def test_a_refusal_names_only_the_nearest_rule_of_the_caller(ruled):
    ruled.members.load(ruled.instance, SMALL | {"name": "of another", "callers": ["slow"], "max_value": "1000"},
                       SMALL | {"name": "other chain", "chain_ids": [5]}, SMALL,
                       SMALL | {"name": "coins", "chain": "bitcoin"})
    said = ruled.wallet.refuses("not_permitted", "/sign", **payment(101))["error"]
    assert re.findall('"(.*?)"', said) == ["small", "max_value"]
    assert "(101 wei), but the limit is" in said and "(100 wei)" in said
    said = ruled.wallet.refuses("not_permitted", "/sign", chain="solana", message="hi")["error"]
    assert "No rule permits this caller to sign on solana" in said


SUBJECTS = {name: SMALL[name] for name in ("name", "callers", "seed_types", "chain")}
ASSETS = EXAMPLES["payment-service"]["assets"] + EXAMPLES["solana"]["assets"]
DAILY = {"name": "daily", "limit": "20000 USDC", "window": "24h"}
USDC = {"chain_ids": [1], "contract": "USDC", "method": "transfer(address,uint256)", "max_fee": "0.01 ETH"}
PROXY = "0x" + "33" * 20
WITNESS = {"allows": ["typed_data"], "chain_ids": [1], "contract": "0x" + "22" * 20, "to": [PROXY],
           "primary_type": "PermitWitnessTransferFrom", "max_amount": "100 USDC"}
PERMIT2 = {"permitted": "any", "spender": {"in": [PROXY]}, "nonce": "any", "deadline": "any"}

SELLER, X402_PROXY = WITNESS | {"to": ["0x" + "44" * 20]}, "0x402085c248EeA27D92E8b30b2C58ed07f9E20001"
OWNERSHIP = {"contract": "0x" + "22" * 20, "method": "transferOwnership(address to)", "arguments": {"to": "any"},
             "max_fee": "1"}


def said_of(ruled, command, rule, code=0, **fields):
    """All that a command of `renclave rules` prints about a document with one rule."""
    document = ruled.members.document(SUBJECTS | rule, assets=ASSETS, version=ruled.members.version + 1, **fields)
    ruled.write("one.json", document)
    ran = ruled.run("", f"renclave rules {command} one.json", code)
    return " ".join((ran.stdout + ran.stderr).split())


@pytest.mark.parametrize("warning,risky,safe", [
    ("passkeys alone", {"approvals": 2, "passkeys": 2}, {"approvals": 2, "passkeys": 1}),
    ("GIVES CONTROL of the contract", OWNERSHIP, OWNERSHIP | {"approvals": 2}),
    ("A rollup's fee", SMALL | {"also": ["large_access_lists"]}, {"allows": ["unread"], "approvals": 2}),
    ("can make it pay anyone", WITNESS, WITNESS | {"approvals": 2}),
    ("as spenders", SELLER, SELLER | {"arguments": PERMIT2 | {"spender": {"in": [X402_PROXY]}, "witness": "any"}}),
    ("can make it pay anyone", WITNESS | {"arguments": PERMIT2 | {"witness": "any"}},
     WITNESS | {"arguments": PERMIT2 | {"witness.to": {"in": ["0x" + "44" * 20]}}})])
def test_authors_and_members_are_warned_of_a_rule_that_limits_less_than_it_seems(ruled, warning, risky, safe):
    assert warning in said_of(ruled, "check", risky) and warning in said_of(ruled, "approve --as carol", risky, 2)
    assert warning not in said_of(ruled, "check", safe)


@pytest.mark.parametrize("rule,words", [
    (WITNESS | {"max_lifetime": "0s"}, "must be a duration greater than 0"),
    (WITNESS | {"max_lifetime": "10"}, "s, m, h or d"),
    (WITNESS | {"max_lifetime": "10m", "allows": ["typed_data", "message"]}, "applies only to typed data"),
    (WITNESS | {"max_lifetime": "10m", "primary_type": "SafeTx"}, "does not apply"),
    (SMALL | {"max_lifetime": "10m"}, "does not apply")])
def test_a_lifetime_that_could_not_hold_is_refused(ruled, rule, words):
    assert words in said_of(ruled, "check", rule, 1)


def test_a_longer_lifetime_permits_more(ruled):
    ruled.members.load(ruled.instance, SUBJECTS | WITNESS | {"max_lifetime": "10m"}, assets=ASSETS)
    for rule, permits_more in ({"max_lifetime": "600s"}, False), ({"max_lifetime": "601s"}, True), ({}, True):
        assert ("PERMITS MORE" in said_of(ruled, "approve --as carol", WITNESS | rule, 2)) == permits_more


@pytest.mark.parametrize("most,shown", [("5000 USDC", "USDC only"), ("5000", "ANY token")])
def test_members_see_whether_the_limit_names_the_token(ruled, most, shown):
    rule = {"chain": "solana", "max_amount": most, "max_fee": "0.01 SOL"}
    assert f"contract {shown}" in said_of(ruled, "approve --as carol", rule, 2)


def test_exposure_names_the_asset_that_no_budget_counts(ruled):
    assert ('In total no limit for fees in ETH on Ethereum, which no budget covers under the rule "small" '
            'for everything else, at most 20,000 USDC per 24h ("daily")') in said_of(
                ruled, "exposure", USDC | {"budgets": ["daily"]}, budgets=[DAILY])


@pytest.mark.parametrize("rule,fields,says", [
    (USDC | {"max_amount": "20,000 USDC"}, {}, "must not contain a comma"),
    (SMALL, {"budgets": [DAILY | {"limit": "20,000 USDC"}]}, "must not contain a comma"),
    (USDC | {"max_amount": "20k USDC"}, {}, "only digits and a decimal point"),
    (SMALL | {"wallets": ["hot.wallet"]}, {}, "use the wallet_id")])
def test_a_usual_mistake_is_called_by_its_name(ruled, rule, fields, says):
    assert says in said_of(ruled, "check", rule, 1, **fields)


def test_the_help_names_the_default_chain(ruled):
    assert "default: ethereum" in " ".join(ruled.run("", "renclave rules new --help").stdout.split())
