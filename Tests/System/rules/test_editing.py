# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Commands change a file of rules, and `rules check` lists all its mistakes."""

import json
import re

import pytest
from approvers import KeyHolder, PasskeyHolder
from calls import LARGE, SMALL

ANN, BEN, TOKEN = ("0x" + digits * 20 for digits in ("11", "22", "33"))
ASSETS = [{"symbol": "ETH", "chain": "ethereum", "chain_id": 1},
          {"symbol": "USD", "chain": "ethereum", "chain_id": 1, "contract": TOKEN, "decimals": 6}]
NAMED = [{"name": "Ann", "chain": "ethereum", "address": ANN}]
COINS = SMALL | {"chain_ids": [1]}
DOLLARS = {name: value for name, value in COINS.items() if name != "max_value"} | {
    "name": "dollars", "contract": "USD", "method": "transfer(address,uint256)", "max_amount": "5 USD"}
ONE, TWO = ({"name": name, "seed_type": "hot", "seed_data": data} for name, data in (("one", "1"), ("two", "2")))


def by_name(rule, *wallets):
    return {name: value for name, value in rule.items() if name != "seed_types"} | {"wallets": wallets}


class Desk:
    """The file rules.json, and the commands for it."""

    def __init__(self, shared):
        self.trial, self.members, self.url = shared, shared.members, shared.instance.url
        self.file = shared.folder / "rules.json"

    def write(self, *rules, **fields):
        self.trial.write("rules.json", self.members.document(*rules, assets=ASSETS, version=5) | fields)

    def read(self):
        return json.loads(self.file.read_text())

    def lists(self, field):
        return [rule.get(field) for rule in self.read()["rules"]]

    def says(self, command, code=0):
        ran = self.trial.run("", f"renclave rules {command}", code)
        return " ".join((ran.stdout + ran.stderr).split())

    def edits(self, command):
        before = self.read()["version"]
        shown = self.says(command)
        assert self.read()["version"] == before + 1 and "Updated: " in shown
        return shown

    def leaves(self, command, code=1):
        before = self.file.read_bytes()
        shown = self.says(command, code)
        assert self.file.read_bytes() == before
        return shown

    def mistakes(self):
        """Their fields."""
        return re.findall(r'The field "(\S+)"', self.says("check rules.json", 1))


@pytest.fixture
def desk(ruled):
    return Desk(ruled)


def test_a_receiver_joins_the_lists_and_closes_an_open_rule_only_on_demand(desk):
    desk.write(COINS, DOLLARS | {"to": [BEN]}, LARGE)
    shown = desk.edits(f"add recipient Ann {ANN}")
    assert 'PERMITS MORE The rule "dollars" changes' in shown
    assert 'ANYONE can still be paid without approvals, under "small"' in shown
    assert "PERMITS MORE" not in desk.edits(f"add recipient Ann {ANN} --only")
    assert desk.lists("to") == [["Ann"], [BEN, "Ann"], None] and desk.read()["addresses"] == NAMED
    assert "--rule" in desk.leaves(f"add recipient Ben {BEN}")
    assert "already contains this change" in desk.leaves(f"add recipient Ann {ANN} --rule small", 0)
    assert "already refers to" in desk.leaves(f"add recipient Ann {BEN}")
    assert '"address"' in desk.leaves("add recipient Ben 0x12")
    assert 'There is no rule named "tiny"' in desk.leaves(f"add recipient Ben {BEN} --rule tiny")


def test_a_receiver_does_not_become_a_spender_or_the_code_of_an_account(desk):
    allowance = DOLLARS | {"name": "allowance", "method": "approve(address,uint256)"}
    desk.write(*(rule | {"to": [BEN]} for rule in (COINS, allowance, LARGE | {"allows": ["delegate"]})))
    desk.edits(f"add recipient Ann {ANN}")
    assert desk.lists("to") == [[BEN, "Ann"], [BEN], [BEN]]


@pytest.mark.parametrize("given", ["Ann", ANN])
def test_a_receiver_goes_in_every_spelling_and_its_list_never_opens(desk, given):
    desk.write(COINS | {"to": [ANN, BEN, "Ann"]}, DOLLARS | {"to": ["Ann"]}, addresses=NAMED)
    assert 'last entry of "to" in "dollars"' in desk.leaves(f"remove recipient {given}")
    assert "PERMITS MORE" not in desk.edits(f"remove recipient {given} --with-rules")
    assert desk.lists("to") == [[BEN]] and desk.read()["addresses"] == []
    assert "don't list the recipient" in desk.leaves(f"remove recipient {given}")


def test_removing_a_receiver_says_what_can_still_reach_it(desk):
    desk.write(LARGE | {"to": ["Ann", BEN]}, COINS, addresses=NAMED)
    shown = desk.edits("remove recipient Ann")
    assert "can still be paid" in shown and 'PERMITS MORE The rule "small" is unchanged, but' in shown


def test_removing_a_receiver_warns_of_an_argument_that_still_has_it(desk):
    granting = {name: value for name, value in DOLLARS.items() if name != "max_amount"} | {
        "method": "grant(address who)", "arguments": {"who": {"in": [ANN]}}}
    desk.write(granting, addresses=NAMED)
    assert 'appears in "arguments" or "contract" in "dollars"' in desk.edits("remove recipient Ann")


def test_a_budget_goes_unless_it_is_the_last_of_a_rule(desk):
    desk.write(COINS)
    desk.edits("budget 1 ETH")
    desk.edits("budget 5 ETH --window 7d")
    desk.edits("remove budget 'ETH per 7d'")
    assert "last entry" in desk.leaves("remove budget 'daily ETH'")
    assert desk.lists("budgets") == [["daily ETH"]]


def test_a_rule_with_two_budgets_goes_only_with_the_one_that_it_needs(desk):
    budgets = [{"name": name, "limit": f"9 {name}", "window": "24h"} for name in ("ETH", "USD")]
    rules = DOLLARS | {"budgets": ["USD", "ETH"]}, COINS | {"budgets": ["ETH"]}
    desk.write(*rules, budgets=budgets)
    assert "--with-rules" in desk.leaves("remove budget USD")
    desk.edits("remove budget USD --with-rules")
    assert desk.lists("name") == ["small"]
    desk.write(*rules, budgets=budgets)
    desk.edits("remove budget ETH --with-rules")
    assert desk.lists("budgets") == [["USD"]]


def test_a_caller_comes_with_its_key_and_goes(desk):
    export = {"name": "export", "callers": ["payouts"], "seed_types": ["hot"], "allows": ["export"],
              "recipients": [desk.trial.public_key("alice")], "approvals": 2}
    desk.write(COINS, LARGE, export)
    desk.leaves("add caller next --rule none")
    assert not (desk.trial.folder / "next.pem").exists()
    assert "PERMITS MORE The caller next is new" in desk.edits("add caller next")
    assert desk.lists("callers") == [["payouts", "next"]] * 2 + [["payouts"]]
    assert "duplicate name or key" in desk.leaves(
        f"add caller twin --public-key {desk.read()['callers'][-1]['public_key']}")
    assert "last entry" in desk.leaves("remove caller payouts")
    desk.edits("remove caller payouts --rule small")
    assert desk.lists("callers")[0] == ["next"] and len(desk.read()["callers"]) == 3
    desk.edits("remove caller payouts --with-rules")
    assert desk.lists("callers") == [["next"]] * 2 and (desk.trial.folder / "next.pem").exists()


def test_an_approver_counts_beside_the_members_and_the_last_one_stays(desk):
    desk.trial.write("dora.pub", KeyHolder("dora").entry["public_key"])
    desk.trial.write("erik.json", PasskeyHolder("erik").entry)
    desk.write(COINS, LARGE | {"approvals": 1})
    assert 'PERMITS MORE The approver "dora" is new' in desk.edits("add approver dora")
    for flag, field in ("--may-freeze", True), ("--no-may-freeze", None):
        desk.edits(f"add approver dora {flag}")
        assert desk.read()["approvers"][0].get("may_freeze") is field
    desk.edits("add approver erik erik.json --passkeys 1")
    assert desk.lists("approvers") == [None, ["alice", "bob", "carol", "dora", "erik"]]
    assert "neither a public key" in desk.leaves("add approver fritz payouts.pem")
    desk.edits("remove approver dora")
    assert [each["name"] for each in desk.read()["approvers"]] == ["erik"]
    desk.write(LARGE | {"approvals": 1, "approvers": ["alice"]})
    assert "last entry" in desk.leaves("remove approver alice")
    desk.edits("add approver bob")
    assert desk.lists("approvers") == [["alice", "bob"]]


def test_a_wallet_is_named_after_its_file_and_its_removal_ends_the_backup(desk):
    desk.trial.run(desk.url, "renclave wallet new cold.wallet --caller payouts.pem")
    sealed = json.loads((desk.trial.folder / "cold.wallet").read_text())
    desk.write(COINS, LARGE)
    assert 'PERMITS MORE The rule "small" changes' in desk.edits("add wallet cold.wallet")
    assert desk.read()["wallets"] == [{"name": "cold"} | {name: sealed[name] for name in ("wallet", "wallet_id")}]
    assert "same wallet" in desk.leaves("add wallet cold.wallet --name twin")
    assert "already covered" in desk.edits("add wallet --name fees --type hot --data 7")
    assert desk.lists("wallets") == [["cold"]] * 2 and "named wallets cold, fees" in desk.says("exposure rules.json")
    assert 'no longer contains a backup of the wallet "cold"' in desk.edits(f"remove wallet {sealed['wallet_id']}")
    assert "can still sign" in desk.edits("remove wallet fees")
    assert desk.lists("wallets") == [None] * 2 and desk.read()["wallets"] == []
    desk.write(by_name(COINS, "one"), wallets=[ONE])
    assert "last entry" in desk.leaves("remove wallet one")


def test_a_budget_is_added_to_the_rules_that_pay_its_asset_and_then_changed(desk):
    desk.write(COINS, DOLLARS, LARGE)
    assert "PERMITS MORE" not in desk.edits("budget 100 USD")
    desk.edits("budget 1 ETH")
    assert desk.lists("budgets") == [["daily ETH"], ["daily USD", "daily ETH"], None]
    assert 'PERMITS MORE The budget "daily USD" changes' in desk.edits("budget 200 USD")
    assert "PERMITS MORE" not in desk.edits("budget 150 USD")
    desk.edits("budget 500 USD --window 7d")
    assert [each["limit"] for each in desk.read()["budgets"]] == ["150 USD", "1 ETH", "500 USD"]
    assert "--name" in desk.leaves("budget 1 USD")
    assert "comma" in desk.leaves("budget 1,000 ETH")
    assert "wouldn't limit anything" in desk.leaves("budget 1 BTC")


def test_rules_that_have_ended_are_renewed_but_not_into_the_past(desk):
    desk.write(COINS, valid_until="2020-01-01")
    assert "PERMITS MORE The rules expire at" in desk.edits("renew")
    desk.says("check rules.json")
    desk.edits("renew --until 2099-01-01")
    assert "in the past" in desk.leaves("renew --until 2021-01-01")
    assert "must be a date" in desk.leaves("renew --until tomorrow")


def test_all_else_in_the_file_stays_byte_for_byte(desk):
    document = {"$schema": "é.json", "rules": [COINS | {"chain_ids": [2**64 - 1], "to": [BEN]}], "version": 5}
    text = "\ufeff" + json.dumps(document | desk.members.document() | document, indent="\t").replace("\n", "\r\n")
    desk.file.write_bytes(text.encode())
    desk.file.chmod(0o600)
    desk.says("add caller slow; renclave rules remove caller slow --rule small")
    assert desk.file.read_bytes() == text.replace('"version": 5', '"version": 7').encode()
    assert desk.file.stat().st_mode & 0o777 == 0o600


def test_all_mistakes_are_listed_at_their_places(desk):
    desk.write(COINS | {"callers": ["x", "payouts", "y"], "to": ["Nobody", ANN, "0x12"], "max_value": "1,5 ETH"},
               {"name": "other", "callers": ["payouts"], "chain": "etherium", "max_value": "1 ETH"},
               {("max_fees" if name == "max_fee" else name): value for name, value in DOLLARS.items()},
               by_name(LARGE, "hot") | {"approvals": 9}, DOLLARS | {"name": "last", "contract": "EUR", "also": ["x"]},
               {name: SMALL[name] for name in ("callers", "seed_types", "chain")}, valid_until="soon", comment="")
    assert desk.mistakes() == [
        "comment", "valid_until", "rules[0].callers[0]", "rules[0].callers[2]", "rules[0].to[0]", "rules[0].to[2]",
        "rules[0].max_value", "rules[1].chain", "rules[2].max_fees", "rules[3].wallets[0]", "rules[4].contract",
        "rules[4].also[0]", "rules[5].name", "rules[5].max_fee", "rules[5].max_value"]
    shown = desk.leaves("renew") + desk.says("approve rules.json --as alice", 1)
    assert shown.count('hint: did you mean "max_fee"?') == 2 and "requires 9 approvals" in shown
    assert "entry-" not in shown


DAILY = {"name": "daily", "limit": "5 USD", "window": "24h"}


@pytest.mark.parametrize("fields,mistakes", [
    ({"assets": [ASSETS[0], ASSETS[1] | {"contract": "0x12"}]}, ["assets[1].contract"]),
    ({"assets": "none"}, ["assets"]),
    ({"callers": [{"name": "payouts", "public_key": "00"}]}, ["callers[0].public_key"]),
    ({"addresses": [NAMED[0] | {"address": "0x12"}]}, ["addresses[0].address"]),
    ({"addresses": [{"chain": "ethereum", "address": ANN}]}, ["addresses[0].name"]),
    ({"wallets": [ONE | {"strength": 1}]}, ["wallets[0].strength"]), ({"budgets": [DAILY, DAILY]}, ["budgets"]),
    ({"approvers": [{"name": "dora", "public_key": "00"}]}, ["approvers[0].public_key"]),
    ({"budgets": [DAILY | {"limit": "5,5 USD", "window": "day"}]}, ["budgets[0].limit", "budgets[0].window"])])
def test_what_only_follows_from_a_mistake_is_left_out(desk, fields, mistakes):
    sound = {"addresses": NAMED, "budgets": [DAILY], "wallets": [ONE], "approvers": [KeyHolder("dora").entry]}
    desk.write(by_name(DOLLARS, "one") | {"to": ["Ann"], "budgets": ["daily"], "memo": "yes"},
               LARGE | {"approvers": ["dora", "bob"]}, **sound | fields)
    assert desk.mistakes() == [*mistakes, "rules[0].memo"]
    assert f"contain {len(mistakes) + 1} errors" in desk.says("check rules.json", 1)


def test_a_wallet_by_name_is_within_a_rule_for_its_seed_type(desk):
    desk.write(LARGE, by_name(COINS, "one"), wallets=[ONE])
    assert '"small" is unreachable' in desk.says("check rules.json", 1)
    desk.write(by_name(LARGE, "one"), COINS, wallets=[ONE])
    assert "overlaps" in desk.says("check rules.json")
    found, = json.loads(desk.says("exposure rules.json --json"))["callers"][0]["requests"]
    assert found["request"]["seed_data"] == "2"
    desk.trial.write("request.json", {"wallet_name": "one"} | {
        name: found["request"][name] for name in ("chain", "transaction")})
    assert "permitted with 2 approvals" in desk.says("check rules.json request.json --caller payouts")


def test_swapping_two_names_within_a_rule_permits_more(trial, members):
    members.approve(by_name(COINS, "one", "two"), wallets=[ONE, TWO])
    swapped = [ONE | {"name": "two"}, TWO | {"name": "one"}]
    trial.write("next.json", members.document(by_name(COINS, "one", "two"), wallets=swapped, version=2))
    shown = trial.run("", "renclave rules approve next.json --as carol", 2).stderr
    assert 'PERMITS MORE  The name "one" now refers to a DIFFERENT WALLET' in shown


def test_members_see_that_a_key_is_imported_and_where_it_cannot_sign(desk):
    key = {"name": "old", "wallet": "rk1_tron_" + "A" * 100, "wallet_id": "ab" * 32}
    desk.write(by_name(COINS, "old"), wallets=[key])
    shown = desk.says("approve rules.json --as carol", 2)
    assert "IMPORTED for tron; anyone with the original key can bypass these limits" in shown
    assert 'its wallet "old" is an imported key that signs only for tron' in shown
    desk.trial.write("old.wallet", key)
    assert "cannot sign for ethereum" in desk.says("new never.json --chain base --daily 1 --wallet old.wallet", 1)
