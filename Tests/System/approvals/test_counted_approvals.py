# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A rule with approvals and budgets needs both, so what passkeys can approve has a bound."""

import concurrent.futures
import json

import pytest
from approvers import Inbox, Office
from budget_trial import DAILY, SUBJECTS, TOKEN, ether, left, load, write
from calls import entries, payment
from fleet_faults import BudgetFleet, custody, fill_disk
from instances import wait_until
from payer import ANN, NAMES, RULES, Payer, PayoutOffice

BY_PHONE = SUBJECTS | {"chain_ids": [1], "approvals": 1, "approvers": ["fay"], "passkeys": 1}
TRANSFERS = {"contract": TOKEN, "method": "transfer(address,uint256)", "max_fee": "0.01 ETH"}
COINS = BY_PHONE | {"name": "coins", "budgets": ["daily"]}
TOKENS = BY_PHONE | TRANSFERS | {"name": "tokens", "budgets": ["dollars"]}
BY_KEY = SUBJECTS | {"name": "by key", "chain_ids": [1], "approvals": 1, "approvers": ["dora"]}
UNBOUNDED = BY_PHONE | {"name": "unbounded"}
DOLLARS = {"name": "dollars", "limit": "10 USD", "window": "24h"}


def dollars(amount, nonce):
    return payment(0, to=TOKEN, nonce=nonce, gasPrice=0, data=f"0xa9059cbb{'11' * 20:0>64}{amount * 10**6:064x}")


def flexible(request, name="invoice"):
    return request | {"flexible": {"id": name, "max_fee": "0.001 ETH"}}


def set_rules(office, *rules, budgets=(DAILY, DOLLARS)):
    load(office.members, office.instance, *rules, budgets=budgets, approvers=[each.entry for each in office.people])


def rule_of(office, request):
    return office.inbox.text(office.ask(request))["rule"]


@pytest.mark.parametrize(("pay", "place", "unit"), [(ether, 0, "ETH"), (dollars, 1, "USD")])
def test_it_counts_when_it_signs_and_not_while_it_waits(own_office, pay, place, unit):
    office = own_office
    set_rules(office, TOKENS, COINS)
    first, second = flexible(pay(6, 0), "first"), flexible(pay(6, 1), "second")
    for request in first, second:
        office.inbox.approve(office.ask(request), office.fay)
    assert office.wallet.call("/sign", **first, dry_run=True)["decision"] == "sign"
    assert left(office.instance)[place] == f"10 {unit}"

    signed = office.wallet.call("/sign", **first)
    entry = entries(office.instance)[-1]
    assert entry["approved_by"] and entry["charged"]
    assert office.wallet.call("/sign", **first)["signed_transaction"] == signed["signed_transaction"]
    refusal = office.wallet.refuses("over_budget", "/sign", **second)
    assert refusal["left"] == left(office.instance)[place] == f"4 {unit}"
    assert "request" not in office.wallet.refuses("over_budget", "/sign", **pay(5, 2))

    set_rules(office, TOKENS, COINS, budgets=[DAILY | {"limit": "12 ETH"}, DOLLARS | {"limit": "12 USD"}])
    office.wallet.call("/sign", **flexible(pay(6, 7), "second"))
    assert left(office.instance)[place] == f"0 {unit}"


def test_approved_requests_that_race_or_share_a_batch_stay_within_the_budget(own_office):
    office = own_office
    set_rules(office, TOKENS, COINS)
    coins, tokens = [ether(3, nonce) for nonce in range(8)], [dollars(4, nonce) for nonce in range(8, 12)]
    for request in coins + tokens:
        office.inbox.approve(office.ask(request), office.fay)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        statuses = [*pool.map(lambda request: office.members.caller(office.instance).ask("/sign", request)[0], coins)]
    results = office.wallet.call("/sign/batch", requests=tokens)["results"]
    assert (statuses.count(200), ["signed_transaction" in each for each in results]) == (3, [True, True, False, False])
    assert left(office.instance) == ["1 ETH", "2 USD"]


@pytest.mark.parametrize("between", [[], [SUBJECTS | {"name": "small", "chain_ids": [1], "budgets": ["little"]}]])
def test_passkeys_alone_never_follow_a_short_budget(own_office, between):
    office = own_office
    budgets = DAILY, DAILY | {"name": "little", "limit": "1 ETH"}
    guarded = SUBJECTS | {"name": "guarded", "chain_ids": [1], "budgets": ["much"]}
    much = DAILY | {"name": "much", "limit": "99 ETH"}
    set_rules(office, COINS, *between, UNBOUNDED, guarded, budgets=[*budgets, much])
    office.wallet.refuses("over_budget", "/sign", **ether(11, 0))
    set_rules(office, COINS, *between, BY_KEY, budgets=budgets)
    waiting = office.ask(ether(11, 0))
    assert (office.inbox.text(waiting)["rule"], office.inbox[waiting]["because"]["budget"]) == ("by key", "daily")
    assert office.inbox.try_to_approve(waiting, office.fay)[1]["reason"] == "unknown_member"
    office.inbox.approve(waiting, office.dora)
    office.wallet.call("/sign", **ether(11, 0))
    assert left(office.instance)[0] == "10 ETH" and "charged" not in entries(office.instance)[-1]


@pytest.mark.parametrize("asked", [ether(11, 0), flexible(ether(11, 0))])
def test_a_refilled_budget_voids_no_approval_under_a_later_rule(own_office, asked):
    office = own_office
    set_rules(office, COINS, BY_KEY, budgets=[DAILY])
    office.inbox.approve(office.ask(asked), office.dora)
    set_rules(office, COINS, BY_KEY, budgets=[DAILY | {"limit": "20 ETH"}])
    assert rule_of(office, ether(11, 1)) == "coins"
    assert office.wallet.call("/sign", **asked, dry_run=True)["decision"] == "sign"
    office.wallet.call("/sign", **asked)
    assert left(office.instance) == ["20 ETH"]


def test_a_rejection_under_a_later_rule_outlasts_the_refill_of_the_budget(own_office):
    office, asked = own_office, ether(6, 0)
    set_rules(office, COINS, BY_KEY, budgets=[DAILY])
    office.inbox.approve(office.ask(asked), office.fay)
    set_rules(office, COINS, BY_KEY, budgets=[DAILY | {"limit": "5 ETH"}])
    office.inbox.reject(office.ask(asked), office.dora, "fraud")
    set_rules(office, COINS, BY_KEY, budgets=[DAILY])
    assert office.wallet.refuses("rejected", "/sign", **asked)["rejected_by"] == "dora"


def test_a_change_of_a_long_list_shows_only_the_receivers_that_go_or_come(own_office):
    office, many = own_office, [f"0x{digit * 40}" for digit in "1234567"]
    set_rules(office, COINS | {"to": many[:6]}, BY_KEY, budgets=[DAILY])
    shown = load(office.members, office.instance, BY_KEY | {"max_value": "1 ETH"}, COINS | {"to": many[1:]},
                 budgets=[DAILY], approvers=[each.entry for each in office.people])
    assert f"- to: {many[0]}" in shown and f"+ to: {many[6]}" in shown and f"+ to: {many[1]}" not in shown
    assert "The rules are in a DIFFERENT ORDER" in shown


def test_beside_budgets_approvals_loosen_nothing(own_office):
    """Under approvals alone, a token's rule also moves coins, and a large access list needs no word."""
    office = own_office
    set_rules(office, TOKENS, COINS)
    with_coins = dollars(1, 0)
    with_coins["transaction"]["value"] = 1
    accesses = [{"address": TOKEN, "storageKeys": [f"0x{number:064x}" for number in range(200)]}]
    for request in with_coins, payment(1, accessList=accesses):
        office.wallet.refuses("not_permitted", "/sign", **request)


def test_a_flexible_request_names_the_holder_and_is_asked_again_after_a_handover(trial, stack):
    fleet = BudgetFleet(trial, stack, 2)
    holder, other = fleet.instances
    office = Office(fleet.members, holder)
    set_rules(office, COINS, BY_KEY, budgets=[DAILY])
    wallet, inbox, request = fleet.members.caller(other), Inbox(other), flexible(ether(1, 0))
    wait_until("the other has the rules", lambda: inbox.call("/rules")[1] == office.inbox.call("/rules")[1], 0.05)
    first = office.ask(request, wallet)
    assert (inbox.text(first)["rule"], inbox.text(first)["flexible"]["run"]) == (
        "coins", office.inbox.call("/inbox")[1]["run"])
    inbox.approve(first, office.fay)
    large = flexible(ether(11, 1), "large")
    inbox.approve(office.ask(large, wallet), office.dora)
    set_rules(office, COINS, BY_KEY, budgets=[DAILY | {"limit": "20 ETH"}])
    wait_until("the other has them too", lambda: inbox.call("/rules")[1] == office.inbox.call("/rules")[1], 0.05)

    # The holder's run lives on without the grant.
    fill_disk(holder)
    office.wallet.ask("/sign", ether(1, 5))
    wait_until("the grant moves", lambda: custody(other) == "held", 0.05)
    second = office.ask(request, wallet)
    assert second != first and inbox.text(second)["flexible"]["run"] == inbox.call("/inbox")[1]["run"]
    assert inbox[first]["state"] == "stale" and "approv" in inbox[second]["warning"]
    inbox.approve(second, office.fay)
    wallet.call("/sign", **request)
    assert left(other) == ["19 ETH"]
    # Its approval by key is for the first run, which cannot write its log. No one is asked again for it.
    assert "request" not in wallet.ask("/sign", large)[1]


@pytest.mark.parametrize(("rules", "total"), [
    ((TOKENS | {"budgets": ["daily", "dollars"]}, COINS, BY_KEY),
     'at most 10 ETH per 24h ("daily"), plus 10 USD per 24h ("dollars")'),
    ((COINS | {"max_value": "1 ETH"}, UNBOUNDED), "no limit"),
    ((BY_KEY, UNBOUNDED | {"approvals": 2, "approvers": ["fay", "dora"]}), None)])
def test_exposure_says_what_a_stolen_console_could_cost(office, rules, total):
    write(office.members, *rules, budgets=[DAILY, DOLLARS], approvers=[each.entry for each in office.people])
    payouts = json.loads(office.trial.run("", "renclave rules exposure rules.json --json").stdout)["callers"][0]
    assert (payouts["total"], payouts.get("with_console", {}).get("total")) == ("0", total)
    page = " ".join(office.trial.run("", "renclave rules exposure rules.json").stdout.split())
    assert ("the console's server" in page) == (total is not None)


def test_members_see_both_and_are_warned_only_without_budgets(office):
    def checked(*rules):
        write(office.members, *rules, budgets=[DAILY], approvers=[office.fay.entry, office.dora.entry])
        result = office.trial.run("", "renclave rules check rules.json || true")
        return " ".join((result.stdout + result.stderr).split())

    bounded = checked(COINS, BY_KEY)
    assert "with 1 approval and within 10 ETH per 24h" in bounded and "Warning" not in bounded
    assert "without an approval by key" in checked(COINS | {"also": ["large_access_lists"]})
    assert "by passkeys alone" in checked(UNBOUNDED)
    assert '"unbounded" is unreachable' in checked(COINS, UNBOUNDED | {"max_fee": "1 ETH"})
    assert "doesn't read: any call data, unread" in checked(COINS | {"allows": ["unread"]})


def test_a_lower_budget_is_marked_if_a_rule_without_approvals_then_decides_sooner(own_office):
    office = own_office
    rules = COINS, SUBJECTS | {"name": "small", "chain_ids": [1], "budgets": ["little"]}
    little = DAILY | {"name": "little", "limit": "1 ETH"}
    set_rules(office, *rules, budgets=[DAILY, little])
    shown = load(office.members, office.instance, *rules, budgets=[DAILY | {"limit": "0.1 ETH"}, little],
                 approvers=[each.entry for each in office.people])
    assert 'PERMITS MORE  The rule "small" is unchanged, but now applies to more requests' in shown


def test_an_approved_order_of_the_signer_waits_for_a_short_budget(trial, instance, members, folder, stack):
    office = PayoutOffice(members, instance)
    counted = RULES[-1] | {"budgets": ["dollars"]}

    def limit(amount):
        members.load_with_grant(instance, counted, approvers=[office.dora.entry], budgets=[DOLLARS | {"limit": amount}],
                                **NAMES)

    limit("10 USD")
    payer = Payer(office, folder, stack).start()
    payer.mint()
    first, second = (payer.order(name, "6 USD")["request"] for name in ("first", "second"))
    office.approve(first)
    payer.until("the node has it", payer.node.pooled)
    payer.settle()
    office.approve(second)
    payer.until("the budget refuses", lambda: payer.payment("second").get("reason") == "over_budget")
    assert payer.payment("second")["state"] == "waiting"
    limit("12 USD")
    payer.until("the node has it", payer.node.pooled)
    payer.settle()
    assert payer.dollars(ANN) == 12 * 10**6
