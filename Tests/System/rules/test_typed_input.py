# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The editing commands take chains, names and addresses as people type them, and keep a document consistent."""

import json
import re

import pytest
from approvers import KeyHolder, PasskeyHolder
from proposals import supplier_table
from terminal import run_at_terminal

ANN, BEN, ZERO = ("0x" + digits * 20 for digits in ("11", "22", "00"))
USDC, USDT = "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913", "0xdAC17F958D2ee523a2206206994597C13D831ec7"
SUI_USDC = "0xdba34672e30cb065b1f93e3ab55318768fd6fef66c15942c9f7cb846e2f900e7::usdc::USDC"
APTOS_USDC = "0xbae207659db88bea0cbead6da0ed00aac12edcdda169e591cd41c94180b46f3b"
NOBLE, MEMBERS = "--chain cosmos --chain-id noble-1", ["alice", "bob", "carol"]
ON_BASE = "--chain base --token USDC --daily 100"


class Author:
    """Runs `renclave rules` on the file rules.json."""

    def __init__(self, trial):
        self.trial, self.file = trial, trial.folder / "rules.json"

    def says(self, command, code=0):
        ran = self.trial.run("", f"renclave rules {command}", code)
        return " ".join((ran.stdout + ran.stderr).split())

    def starts(self, options, code=0):
        self.file.unlink(missing_ok=True)
        return self.says(f"new {'' if '--ceiling' in options else '--no-ceiling'} {options}", code)

    def refuses(self, command, code=1):
        before = self.file.read_bytes()
        shown = self.says(command, code)
        assert self.file.read_bytes() == before
        return shown

    def read(self):
        return json.loads(self.file.read_text())

    def lists(self, field):
        return [rule.get(field) for rule in self.read()["rules"]]


@pytest.fixture
def author(ruled):
    author = Author(ruled)
    author.starts(f"{ON_BASE} --to Northwind={ANN}")
    ruled.write("dora.pub", KeyHolder("dora").entry["public_key"])
    ruled.write("fay.json", PasskeyHolder("fay").entry)
    return author


def test_a_name_that_looks_like_another_is_refused(author):
    assert "already refers to" in author.refuses(f"add recipient 'Northwind ' {BEN}")
    for name in "northwind", "North wind", "N\u043erthwind", "\uff2eorthwind", "USDC":
        assert "look the same" in author.refuses(f"add recipient '{name}' {BEN} --no-rule")
    assert "look the same" in author.refuses(f"add limit --chain base --daily 1 --to NORTHWIND={BEN}")
    assert "different callers" in author.refuses("add caller Payouts")
    author.says(f"add recipient ' Ali ' {BEN}; renclave rules add recipient All 0x{'33' * 20}")
    assert author.lists("to")[0] == ["Northwind", "Ali", "All"]
    assert "look the same" in author.starts(f"{ON_BASE} --to 'A B={ANN}' --to AB={BEN}", 1)


def test_a_token_or_the_zero_address_is_refused_as_a_recipient(author):
    for address, words in (ZERO, "zero address"), (USDC.lower(), "USDC token contract"), (USDT, "USDT token contract"):
        assert words in author.refuses(f"add recipient Ben {address}")
        assert words in author.refuses(f"add limit --chain base --daily 1 --to {address}")
    for chain, zero in ("solana", "1" * 32), ("tron", "T9yD14Nj9j7xAB4dbGeiX9h8unkKHxuWwb"), ("base", ZERO):
        assert "zero address" in author.starts(f"--chain {chain} --daily 1 --to {zero}", 1)


def test_rules_with_such_names_and_recipients_still_load_and_change_with_a_warning(author):
    document = author.read()
    document["addresses"].append({"name": "Northwind ", "chain": "ethereum", "address": BEN})
    document["rules"][0]["to"] += ["Northwind ", ZERO, USDC]
    author.trial.write("rules.json", document)
    shown = author.says("check rules.json")
    for words in 'Warning: The names "Northwind" and "Northwind " look', "zero address", "the USDC token contract":
        assert words in shown
    author.says(f"budget 5 USDC; renclave rules remove recipient 'Northwind '; renclave rules remove recipient {ZERO}")
    assert author.lists("to")[0] == ["Northwind", USDC]


@pytest.mark.parametrize("pasted", [f" {BEN}\u00a0", f"base:{BEN}", f"eip155:8453:{BEN}", f"ethereum:{BEN}"])
def test_an_address_is_taken_with_spaces_or_its_chains_prefix(author, pasted):
    author.says(f"add recipient Ben '{pasted}'")
    assert author.read()["addresses"][1]["address"] == BEN
    author.says(f"remove recipient '{pasted}'")
    author.starts(f"{ON_BASE} --to 'Ben ={pasted}'")
    assert author.read()["addresses"] == [{"name": "Ben", "chain": "ethereum", "chain_ids": [8453], "address": BEN}]


def test_what_is_wrong_with_an_address_is_named(author):
    for given, words in (("ben.eth", "ENS"), (f"'{BEN[:9]} {BEN[9:]}'", "a space"),
                         (f"xyz:{BEN}", "a chain prefix that renclave doesn't recognize"),
                         (f"eth:{BEN}", "No rule applies to Ethereum"), (f"oeth:{BEN} --chain base", "not for Base")):
        assert words in author.refuses(f"add recipient Ben {given}")
    author.trial.write("rules.json", author.file.read_text().replace(ANN, f"eth:{ANN}"))
    assert "a prefix such as eth:" in author.says("check rules.json", 1)


def test_a_recipient_on_one_evm_chain_joins_and_leaves_only_its_rules(author):
    author.says("add limit --chain arbitrum --token USDC --daily 5 --to Northwind")
    author.says(f"add recipient Ben {BEN} --chain Base")
    assert author.lists("to") == [["Northwind", "Ben"], None, ["Northwind"], None]
    author.says(f"add recipient Ben arb1:{BEN}; renclave rules remove recipient Northwind --chain base")
    assert author.lists("to") == [["Ben"], None, ["Northwind", "Ben"], None]


@pytest.mark.parametrize(("chain", "contract"), [
    (NOBLE, "uusdc"), ("--chain sui", SUI_USDC), ("--chain aptos", APTOS_USDC)])
def test_usdc_is_known_on_noble_sui_and_aptos(author, chain, contract):
    assert "decimals" not in author.starts(f"{chain} --token USDC --daily 100").lower()
    assert (author.read()["assets"][0]["contract"], author.read()["assets"][0]["decimals"]) == (contract, 6)
    assert "DIFFERENT DECIMALS" in author.starts(
        f"{chain} --token USDC --contract {contract} --decimals 18 --daily 100")


@pytest.mark.parametrize("chain", [NOBLE, "--chain sui", "--chain aptos"])
def test_a_token_that_is_not_an_address_can_have_a_second_limit(author, chain):
    terms = f"{chain} --token USDC --daily 100"
    author.starts(terms)
    assets = author.read()["assets"]
    author.says(f"add limit {terms} --name second --additional")
    assert author.read()["assets"] == assets
    author.starts(f"{terms} --ceiling 500")
    assert "exceed the ceiling of" in author.refuses(f"add limit {terms} --name second --ceiling 900")


def test_a_token_of_a_test_network_is_not_reused_for_the_main_network(author):
    terms = "--chain aptos --token FOO --daily 5 --daily-fees 1"
    author.starts(f"{terms} --chain-id 2 --contract {APTOS_USDC} --decimals 6")
    author.says(f"add limit {terms} --chain-id 2 --name second --additional")
    assert "--contract" in author.refuses(f"add limit {terms} --name third")


def test_doubtful_decimals_get_a_warning_on_any_chain(author):
    token = f"--chain-id 100 --coin xDAI --daily 100 --contract {BEN} --decimals 18 --token"
    assert "can't verify that EURe on chain 100 has 18 decimals" in author.says(f"add limit {token} EURe --anyone")
    for symbol in "USDC", "USDC.e":
        assert "USDC usually has 6" in author.starts(f"{token} {symbol}")
        assert "USDC usually has 6" in author.says("check rules.json")


def test_a_limit_keeps_the_allowlist_unless_anyone_is_asked_for(author):
    author.says("add limit --chain base --daily 5")
    assert "--anyone" in author.refuses("add limit --chain arbitrum --daily 5")
    author.says("add limit --chain arbitrum --daily 5 --anyone")
    assert author.lists("to") == [["Northwind"], ["Northwind"], None, None, None]


def test_a_ceiling_is_added_to_a_limit_and_lowered_only_by_its_name(author):
    author.says(f"remove rule 'anything else'; renclave rules add limit {ON_BASE} --ceiling 900")
    ceiling = "payouts pays USDC on Base, ceiling"
    assert [budgets[0] for budgets in author.lists("budgets")] == ["daily USDC", ceiling]
    assert ceiling in author.refuses("budget 500 USDC --name ceiling")
    assert "from 900 USDC per 24h to 500 USDC" in author.says(f"budget 500 USDC --name '{ceiling}'")
    assert "sets a new limit" in author.says("budget 300 USDC --window 7d --name weekly --new")


def test_the_hint_of_a_refused_ceiling_removes_the_rules_in_its_way(author):
    author.says(f"add limit {ON_BASE} --caller agent")
    add = "add limit --chain base --daily 1 --ceiling 10 --to Northwind"
    author.says(author.refuses(add).split("renclave rules ")[-1])
    author.says(add)
    assert all(author.lists("budgets"))


def test_the_coin_of_an_unknown_chain_is_asked_for(author):
    assert "This chain's coin is ETH" in author.refuses("add limit --chain base --coin xDAI --daily 1", 2)
    assert "--coin SYMBOL" in author.starts("--chain-id 100 --daily 5", 2)
    for options in "--chain-id 100", "--chain 100 --daily 5":
        author.starts(f"{options} --coin xDAI")
        assert "ETH" not in author.file.read_text()
    author.says("add limit --chain 100 --daily 1 --name more --additional")
    author.file.unlink()
    command = ["renclave", "rules", "new", "--chain-id", "100", "--daily", "5", "--no-ceiling"]
    code, shown = run_at_terminal(command, author.trial.environment(""), author.trial.folder,
                                  [("such as ETH: ", "xDAI")])
    assert code == 0 and author.read()["budgets"][0]["limit"] == "5 xDAI", shown


def test_a_new_limit_keeps_the_approvers_and_its_rules_have_true_names(author):
    author.says("add approver fay fay.json --passkeys 1")
    for caller in "payouts", "agent":
        author.says(f"add limit --caller {caller} --chain arbitrum --token USDC --daily 5 --anyone")
    assert author.lists("name")[2:] == ["payouts pays USDC on Arbitrum One", "anything else on Arbitrum One",
                                        "agent pays USDC on Arbitrum One", "anything else on Arbitrum One (2)"]
    assert author.lists("approvers") == [None, [*MEMBERS, "fay"]] * 3 and author.lists("passkeys") == [None, 1] * 3


def test_an_approver_joins_rules_that_differ_and_a_limit_says_who_is_left_out(author):
    author.says("add limit --chain solana --daily 5 --anyone; renclave rules add approver dora --rule 'anything else'")
    assert '"dora" is an approver in only some rules' in author.says("add limit --chain tron --daily 5 --anyone")
    author.says("add approver fay fay.json --passkeys 1")
    assert author.lists("approvers")[1::2] == [[*MEMBERS, "dora", "fay"], [*MEMBERS, "fay"], [*MEMBERS, "fay"]]


def test_a_command_gives_approvals_a_budget(author):
    assert "add limit --approvals" in author.refuses("budget 5000 USDC --name more --rule 'anything else'")
    author.says("add approver fay fay.json --passkeys 1")
    author.says("add limit --chain base --token USDC --daily 5000 --approver fay")
    rule = author.read()["rules"][1]
    assert (rule["name"], rule["approvals"], rule["approvers"], rule["passkeys"], rule["budgets"][0]) == (
        "approved USDC on Base", 1, ["fay"], 1, "approved USDC on Base")
    author.says("add limit --chain base --daily 3 --approvals 1")
    assert author.lists("approvers")[2:] == [[*MEMBERS, "fay"]] * 2
    assert "Warning" not in author.says("check rules.json")
    assert "can approve those requests alone" in author.says("add approver dora")


def test_a_second_type_or_data_is_never_dropped(author):
    for command in ("rules add wallet --name a", "wallet address --chain base", "seed derive"):
        for options, repeated in ("--type a --data 43 --data 44", "--data"), ("--type a --type b --data 1", "--type"):
            assert f"{repeated} was passed more than once" in author.trial.run(
                "", f"renclave {command} {options}", 2).stderr


def test_a_table_with_bad_rows_names_them_all_and_adds_no_one(author):
    other = [f"0x{digit * 40}" for digit in "3456789"]
    bad = {f"Ben,{other[0]}": "in row 2", f"Copy,{BEN}": "also the address", f"north wind,{other[1]}": "in the rules",
           f"Twin,{ANN[:9]}0{ANN[10:]}": "LOOK-ALIKE", "Short,0x12": "address", f"Token,{USDC}": "token contract",
           f",{other[2]}": "name column is empty", f"#Old,{other[3]}": "commented out",
           f"Tag,{other[5]},,104577.0": "reformatted",
           f"Northwind,{other[6]}": "already refers to"}
    author.trial.write("table.csv", "\n".join(["name,address,chain,memo", f"Ben,{BEN}", f"Ben,{BEN}", *bad]))
    faults = re.split(r"row \d+: ", author.refuses("add recipient --table table.csv"))[1:]
    assert all(words in fault for words, fault in zip(bad.values(), faults, strict=True))
    author.trial.write("table.csv", f"name,address,chain\nBen,{BEN},\nFar,{other[4]},Ethereum\n")
    assert re.search("(?s)chain column is empty.*No rule applies", author.refuses("add recipient --table table.csv"))
    author.trial.write("table.csv", f"Supplier;Address;Status\nBen;{BEN};blocked\n")
    shown = author.refuses("add recipient --table table.csv --column Supplier=name --accept Status=active")
    assert '"blocked" (row 2)' in shown and "--ignore" not in shown


def test_a_table_for_several_chains_joins_the_rules_of_each_and_can_be_repeated(author):
    author.says("add limit --chain arbitrum --token USDC --daily 5 --to Northwind")
    author.trial.write("table.csv", f"name,address,chain\nBen,{BEN},Base\nBen,{BEN},arbitrum\nCy,0x{'3' * 40},base\n")
    author.says("add recipient --table table.csv")
    assert author.lists("to") == [["Northwind", "Ben", "Cy"], None, ["Northwind", "Ben"], None]
    assert author.read()["addresses"][1]["chain_ids"] == [8453, 42161]
    assert "already contains this change" in author.refuses("add recipient --table table.csv", 0)
    author.trial.write("table.csv", supplier_table(1022))
    shown = author.refuses("add recipient --table table.csv --chain base")
    assert "1,025 recipients" in shown and "--screening-url" in shown


def test_passkey_lists_are_switched_on_and_off_and_survive_other_changes(author):
    assert "--passkeys NUMBER" in author.refuses("add approver alice --passkey-lists")
    author.says("add approver fay fay.json --passkeys 1")
    assert "PERMITS MORE" in author.says("add approver fay --passkey-lists")
    author.says(f"add limit {ON_BASE} --approvals 2")
    assert author.lists("passkey_lists") == [None, True, True]
    assert "no longer approve whole lists" in author.says("add approver fay --passkeys 0")
    author.says("add approver fay --passkeys 1 --passkey-lists")
    author.says("add approver fay --no-passkey-lists")
    assert author.lists("passkey_lists") == [None] * 3
