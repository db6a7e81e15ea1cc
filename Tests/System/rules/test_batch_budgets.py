# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Budgets count each request of a batch, exactly and in order."""

import concurrent.futures
import decimal
import threading

from audit_chain import verified_entries
from budget_trial import PAYOUTS, ether, left, load, start_fleet
from calls import SMALL, entries, information, payment
from eth_account import Account

BATCH = "/sign/batch"


def test_each_request_meets_the_budget_that_those_before_it_have_left(instance, members):
    load(members, instance, PAYOUTS)
    requests = [ether(6, 0), ether(5, 1), ether(6, 0), ether(4, 2) | {"dry_run": True}, ether(7, 0),
                ether(4, 2) | {"dry_run": True}, ether(3, 3), ether(0.001, 4)]
    results = members.caller(instance).call(BATCH, requests=requests)["results"]
    assert [(each["status"], each.get("decision") or each.get("left")) for each in results] == [
        (200, None), (403, "4 ETH"), (200, None), (200, "sign"), (200, None), (200, "over_budget"), (200, None),
        (403, "0 ETH")]
    assert [[charge["amount"] for charge in entry["charged"]] for entry in entries(instance) if "charged" in entry] == [
        ["6"], [], ["1"], ["3"]]
    assert left(instance) == ["0 ETH"]


def test_batches_and_single_calls_race_for_a_budget_and_the_log_has_their_order(trial, instance, members):
    load(members, instance, PAYOUTS)
    start = threading.Barrier(16)

    def race(client):
        wallet = members.caller(instance, seed_type="hot", seed_data=str(client % 4))
        requests = [ether(0.1, 100 * client + number) for number in range(5 if client % 2 else 20)]
        start.wait()
        if client % 2:
            return [wallet.ask("/sign", each)[1] for each in requests]
        return wallet.call(BATCH, requests=requests)["results"]

    with concurrent.futures.ThreadPoolExecutor(16) as clients:
        answers = [*clients.map(race, range(16))]
    assert {each.get("reason") for own in answers for each in own} == {None, "over_budget"}
    # A batch makes its entries at its end, so a refusal can precede signatures that the budget had counted.
    log = verified_entries(instance.settings["AUDIT_FILE"])
    signatures, refusals = ([entry for entry in log if entry["kind"] == kind] for kind in ("signature", "refusal"))
    assert (len(signatures), len(refusals)) == (100, 100)
    assert sum(decimal.Decimal(entry["charged"][0]["amount"]) for entry in signatures) == 10
    places = {entry["transaction_id"]: entry["number"] for entry in signatures}
    for own in answers:
        numbers = [places.pop(each["transaction_id"]) for each in own if "reason" not in each]
        assert numbers == sorted(numbers) and all("reason" in each for each in own[len(numbers):])
    assert not places and left(instance) == ["0 ETH"]
    trial.run(instance.url, "renclave audit verify first.jsonl --head")


def test_a_fleet_passes_a_whole_batch_to_the_holder_of_the_grant(trial, stack):
    free = SMALL | {"seed_types": ["free"]}
    (holder, other, third), balancer, members = start_fleet(trial, stack, free)
    assert information(holder)["rules"]["grant"] == "held"
    requests = [payment() | {"seed_type": "free", "seed_data": "1"}, ether(4, 0), ether(7, 1), ether(1, 2)]
    answer = members.caller(other).call(BATCH, requests=requests)
    assert [each.get("reason") for each in answer["results"]] == [None, None, "over_budget", None]
    signed = [each for each in answer["results"] if each["status"] == 200]
    assert all(Account.recover_transaction(each["signed_transaction"]) == each["address"] for each in signed)
    log = verified_entries(holder.settings["AUDIT_FILE"])
    assert [entry["transaction_id"] for entry in log if entry["kind"] == "signature"] == [
        each["transaction_id"] for each in signed]
    assert log[answer["receipt"]["number"]]["hash"] == answer["receipt"]["hash"]
    assert not [entry for entry in entries(other) if entry["kind"] in ("signature", "refusal")]
    results = members.caller(balancer).call(BATCH, requests=[ether(3, 3), ether(3, 4)])["results"]
    assert [each["status"] for each in results] == [200, 403] and left(third) == ["2 ETH"]
