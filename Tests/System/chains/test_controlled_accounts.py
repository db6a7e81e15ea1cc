# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A key signs for another account on Tron and XRP only under a rule that names it in `from`."""

import json
import random

import pytest
from calls import entries
from chain_office import ACCOUNTS, ANN, NAMES, THIEF, ChainOffice, coins, limits
from instances import ROOT

CHAINS = "tron", "xrp"
COLD = {chain: ACCOUNTS[chain].stranger(random.Random(7)) for chain in CHAINS}


@pytest.fixture(scope="module")
def office(share, development_ceremony):
    return ChainOffice(share(development_ceremony))


def payment(chain, owner, amount=5, permission=2):
    account = ACCOUNTS[chain]
    if chain == "xrp":
        return account.payment(ANN[chain], amount, Account=owner)
    contract = account.contract("TransferContract", owner_address=owner, to_address=ANN[chain], amount=amount)
    contract.Permission_id = permission
    return account.transaction(contract)


def rule(chain, *accounts, **fields):
    return limits(chain, name=chain, **{"from": [*accounts]} if accounts else {}) | fields


def tool(office, command, **documents):
    members = office.members
    for name, rules in documents.items():
        members.version += 1
        members.company.write(f"{name}.json", members.document(*(office.subjects | rule for rule in rules)))
    done = members.company.run(office.instance.url, f"renclave {command} || true")
    return done.stdout + done.stderr


@pytest.mark.parametrize("chain", CHAINS)
def test_no_rule_without_the_field_matches_another_account(office, chain):
    office.load_rules(rule(chain), {"name": "all", "chain": chain, "allows": ["delegate", "unread"], "approvals": 2})
    error = office.refuses(chain, payment(chain, COLD[chain]))["error"]
    assert f"only covers the key's own account. This request spends from {COLD[chain]}" in error
    assert '"from" field' in error
    run = office.wallet.call("/sign", chain=chain, transaction=payment(chain, COLD[chain]), dry_run=True)
    assert (run["decision"], run["intent"]["from"]) == ("not_permitted", COLD[chain])
    office.sign(chain, payment(chain, ACCOUNTS[chain].address))


@pytest.mark.parametrize("chain", CHAINS)
def test_a_rule_is_for_the_accounts_that_it_names_and_the_log_tells_which_paid(office, chain):
    office.load_rules(rule(chain, "Cold"), addresses=[{"name": "Cold", "chain": chain, "address": COLD[chain]}])
    assert office.sign(chain, payment(chain, COLD[chain]))["address"] == ACCOUNTS[chain].address
    assert entries(office.instance)[-1]["intent"]["from"] == COLD[chain]
    assert '"max_value" field' in office.refuses(chain, payment(chain, COLD[chain], coins(chain, 101)))["error"]
    for owner in THIEF[chain], ACCOUNTS[chain].address:
        assert '"from" field' in office.refuses(chain, payment(chain, owner))["error"]


def test_tron_needs_an_active_permission(office):
    office.load_rules(rule("tron", COLD["tron"]))
    for permission in 0, 1:
        office.refuses("tron", payment("tron", COLD["tron"], permission=permission), "foreign_key")


@pytest.mark.parametrize("chain", CHAINS)
def test_without_rules_a_key_signs_only_for_its_own_account(wallet, chain):
    wallet.refuses("foreign_key", "/sign", chain=chain, transaction=payment(chain, COLD[chain]))


def test_approvers_see_the_account_and_the_key(office):
    office.load_rules(rule("xrp", COLD["xrp"], approvals=2), **NAMES)
    words = office.refuses("xrp", payment("xrp", COLD["xrp"]), "approval_required")["operation"]["words"]
    assert {f"From: {COLD['xrp']}", f"Signed by: {ACCOUNTS['xrp'].address}, on behalf of ANOTHER account"} <= {*words}
    office.sign_approved("xrp", payment("xrp", COLD["xrp"]))


def test_exposure_names_each_account_and_no_rule_for_one_hides_the_other(office):
    rules = [rule("xrp", name="guard", approvals=2), rule("xrp", COLD["xrp"]), rule("xrp", THIEF["xrp"], name="other")]
    caller = json.loads(tool(office, "rules exposure new.json --json", new=rules))["callers"][0]
    assert [(part["from"], part["most"]) for part in caller["requests"]] == [
        ([owner], str(coins("xrp", 120))) for owner in (COLD["xrp"], THIEF["xrp"])]
    checked = " ".join(tool(office, "rules check new.json").split())
    assert f"from {COLD['xrp']}, without approvals" in checked and "unreachable" not in checked


@pytest.mark.parametrize(("old", "new", "is_more"), [
    ([], [COLD], True), ([COLD], [], True), ([COLD], [COLD, THIEF], True), ([COLD, THIEF], [COLD], False)])
def test_another_account_permits_more(office, old, new, is_more):
    old, new = (rule("xrp", *(account["xrp"] for account in accounts)) for accounts in (old, new))
    office.load_rules(old)
    shown = tool(office, "rules approve new.json --as carol", new=[new])
    assert '"xrp" changes' in shown and ("PERMITS MORE" in shown) == is_more, shown


def test_the_sentence_does_not_keep_digests_to_the_named_accounts(office):
    both = rule("xrp", COLD["xrp"], allows=["transaction", "digest"], approvals=2)
    checked = " ".join(tool(office, "rules check new.json", new=[both]).split())
    assert f"from {COLD['xrp']}, and sign ANY digest" in checked and "any payment, from" not in checked


def test_the_field_is_refused_on_other_chains(office):
    assert "does not apply" in tool(office, "rules check new.json", new=[rule("stellar", ANN["stellar"])])


def test_rules_of_version_16_still_open(office):
    old = f"cd '{ROOT}/Tests/Vectors/files/16/tron-xrp'; renclave rules check rules.json --quorum trial.quorum"
    checked = " ".join(office.trial.run("", old).stdout.split())
    assert all(f"from {account}" in checked for account in COLD.values())
