# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What helps members to write rules and to judge them: examples, a schema, a first document, changes and exposure."""

import json
import re

import jsonschema
import pytest
from instances import ROOT
from rules_trial import LARGE, SMALL, payment

SCHEMA = json.loads((ROOT / "docs/rules.schema.json").read_text())
EXAMPLES = {path.stem: json.loads(path.read_text()) for path in sorted((ROOT / "examples/rules").glob("*.json"))}


def exposure(trial, file):
    return json.loads(trial.run("", f"renclave rules exposure {file} --json").stdout)["callers"][0]


@pytest.mark.parametrize("name,costs", [
    ("payment-service", ["510000000000000000", "2000000000", "2050000", "5000000", "2000000000"]),
    ("safe-treasury", ["5000000000000000000", "50000000000", "100000000000"]), ("x402-agent", ["250000"]),
    ("rollup-batcher", ["200000000000000000", "no limit"])])
def test_an_example_loads_and_the_enclave_signs_the_requests_of_its_exposure(ruled, name, costs):
    example, members, trial = EXAMPLES[name], ruled.members, ruled.trial
    jsonschema.validate(example, SCHEMA)
    trial.run("", f"renclave rules exposure '{ROOT}/examples/rules/{name}.json'")
    members.load(ruled.instance, *(rule | {"callers": ["payouts"]} for rule in example["rules"]),
                 **{field: example[field] for field in ("assets", "addresses") if field in example})
    trial.run("", "renclave rules check rules.json")
    found = exposure(trial, "rules.json")
    assert [each["most"] for each in found["requests"]] == costs and found["total"] == "no limit"
    for each in found["requests"]:
        trial.write("request.json", each["request"])
        assert "payouts: permitted\n" in trial.run("", "renclave rules check rules.json request.json").stdout
        if each["chain"] == "ethereum":  # the coins and signers of the other samples are made up
            assert ruled.wallet.call("/sign", **each["request"])["signature"]


def test_the_schema_has_the_fields_that_the_enclave_reads(ruled):
    for kind, field in ("rule", "rules"), ("asset", "assets"), ("address", "addresses"), ("caller", "callers"):
        document = EXAMPLES["safe-treasury"] | {field: [{"?": 1}]}
        ruled.trial.write("wrong.json", document)
        said = ruled.trial.run("", "renclave rules exposure wrong.json", 1).stderr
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
    trial, members = ruled.trial, ruled.members
    trial.write("both.json",
                members.document(SMALL | {"chain_ids": [1], "max_value": str(10**17)}, LARGE) | {"version": 1})
    shown = " ".join(trial.run("", "renclave rules exposure both.json").stdout.split())
    assert shown.startswith("Caller payouts One request at most 0.11 ETH (110000000000000000 wei) on ethereum 1, "
                            'by the rule "small"')
    assert "In total no limit" in shown and "Caller slow In total nothing" in shown
    trial.write("guarded.json", members.document(LARGE, SMALL | {"chain_ids": [1]}) | {"version": 1})
    assert exposure(trial, "guarded.json") == {"name": "payouts", "total": "0", "requests": []}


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
    ruled.trial.write("one.json", ruled.members.document(rule, assets=assets) | {"version": 1})
    found, = exposure(ruled.trial, "one.json")["requests"]
    assert (found["asset"], found["most"]) == (DOLLAR["contract"], most) and found["request"]


def changes(trial, members, *rules, url="", **fields):
    """The marks and sentences that a member sees first."""
    trial.write("next.json", members.document(*rules) | {"version": members.version + 1} | fields)
    shown = trial.run(url, "renclave rules approve next.json --as carol", 2).stderr
    return [" ".join(line.split()) for line in shown.split("\n\n")[0].splitlines()]


def test_a_member_first_sees_what_changes_and_what_permits_more(trial, instance, members):
    guard = LARGE | {"name": "guard", "to": ["0x" + "11" * 20]}
    assert "no earlier version" in changes(trial, members, SMALL, version=1)[0]
    members.load(instance, guard, SMALL)
    assert changes(trial, members, guard, SMALL)[0].startswith("Nothing changes against version 1")
    assert changes(trial, members, guard, SMALL | {"max_value": "99"})[1] == 'The rule "small" changes'
    assert changes(trial, members, guard, SMALL | {"max_value": "101"})[1:] == [
        'PERMITS MORE The rule "small" changes', "- value: at most 0.0000000000000001 ETH, or the chain's coin",
        "+ value: at most 0.000000000000000101 ETH, or the chain's coin"]
    for rules in [SMALL], [SMALL, guard]:
        assert any(line.startswith('PERMITS MORE The rule "small" reads the same')
                   for line in changes(trial, members, *rules))
    stolen = [members.callers[0] | {"public_key": members.callers[1]["public_key"]}]
    assert "PERMITS MORE The caller payouts has ANOTHER KEY" in changes(trial, members, guard, SMALL, callers=stolen)


def test_a_member_also_compares_with_a_version_that_another_may_have_loaded(trial, instance, members):
    members.load(instance, SMALL)
    trial.run(instance.url, "renclave rules show")
    members.approve(SMALL | {"max_value": "1"})
    assert changes(trial, members, SMALL)[:3] == [
        "Nothing changes against version 1, which is or was in force.",
        "Changes against version 2, the last that you approved:", 'PERMITS MORE The rule "small" changes']


def test_a_member_who_never_saw_the_rules_compares_with_those_of_the_gateway(trial, instance, members):
    members.load(instance, SMALL)
    trial.run("", "rm -r state/renclave/rules-*")
    assert "no earlier version" in changes(trial, members, SMALL, LARGE)[0]
    assert changes(trial, members, SMALL, LARGE, url=instance.url)[:2] == [
        "Changes against version 1, which is or was in force:", 'PERMITS MORE The rule "large" is new']


def test_a_refusal_names_only_the_nearest_rule_of_the_caller(ruled):
    ruled.members.load(ruled.instance, SMALL | {"name": "of another", "callers": ["slow"], "max_value": "1000"},
                       SMALL | {"name": "other chain", "chain_ids": [5]}, SMALL,
                       SMALL | {"name": "coins", "chain": "bitcoin"})
    said = ruled.wallet.refuses("not_permitted", "/sign", **payment(101))["error"]
    assert re.findall('"(.*?)"', said) == ["small"] and "(101 wei); the limit is" in said and "(100 wei)" in said
    assert "no rule for solana" in ruled.wallet.refuses("not_permitted", "/sign", chain="solana", message="hi")["error"]
