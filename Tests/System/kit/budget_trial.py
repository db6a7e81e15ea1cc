# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Rules with a budget, loaded as members do it, on one instance or in a fleet."""

import json

from calls import payment
from fleet import Balancer
from instances import ask, wait_until
from members import Members

ETHER, TOKEN = 10**18, "0x" + "22" * 20
ASSETS = [{"symbol": "ETH", "chain": "ethereum", "chain_id": 1},
          {"symbol": "USD", "chain": "ethereum", "chain_id": 1, "contract": TOKEN, "decimals": 6},
          {"symbol": "USD", "chain": "ethereum", "chain_id": 56, "contract": TOKEN, "decimals": 18}]
DAILY = {"name": "daily", "limit": "10 ETH", "window": "24h"}
SUBJECTS = {"callers": ["payouts"], "seed_types": ["hot"], "chain": "ethereum"}
PAYOUTS = SUBJECTS | {"name": "payouts", "chain_ids": [1], "budgets": ["daily"]}


def ether(amount, nonce):
    return payment(str(int(amount * 1000) * ETHER // 1000), nonce=nonce, gasPrice=0)


def write(members, *rules, budgets=(DAILY,), **fields):
    members.write(*rules, assets=ASSETS, budgets=budgets, **fields)


def load(members, instance, *rules, names="alice bob", **fields):
    """As members do it. Return what the tool said."""
    write(members, *rules, **fields)
    return members.load_file(instance, names).stderr


def left(instance):
    return [budget.get("left") for budget in json.loads(ask(instance.port, "GET", "/budgets")[2])["budgets"]]


def start_fleet(trial, stack, *more_rules):
    """Three instances behind HAProxy, with a budget and its grant."""
    fleet = [trial.new_instance(f"tee{number}", AUDIT_FILE=str(trial.folder / f"tee{number}.jsonl"), DRAIN_MS="500")
             for number in (1, 2, 3)]
    for each in fleet:
        each.settings["PEERS"] = ",".join(peer.url for peer in fleet)
    stack.enter_context(fleet[0].running())
    trial.unlock(fleet[0])
    members = Members(trial, fleet[0])
    load(members, fleet[0], PAYOUTS, *more_rules)
    for each in fleet:
        each.settings |= {"READY_STATE": "ApplicationReady", "EXPECTED_QUORUM_KEY": members.quorum_key}
    for each in fleet[1:]:
        stack.enter_context(each.running())
    balancer = stack.enter_context(Balancer(trial.folder, fleet).running())
    wait_until("HAProxy uses all", lambda: all(map(balancer.uses, fleet)))
    return fleet, balancer, members
