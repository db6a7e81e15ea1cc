# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Seeded months of hourly reconciliations, on nodes that lag, prune, repeat events, limit their rate and fail."""

import json
import random
from decimal import Decimal

import pytest
from month import Month, deck
from month_chains import EVM, Solana, Tron
from run_length import run_length
from unreliable_node import UnreliableNode

SEEDS = run_length(short=1, long=4, variable="RENCLAVE_MONTH_SEEDS")
HOURS = run_length(short=6, long=24, variable="RENCLAVE_MONTH_HOURS")

pytestmark = [pytest.mark.random, pytest.mark.parametrize("seed", range(SEEDS)),
              pytest.mark.parametrize("family", [EVM, Solana, Tron], ids=lambda family: family.network)]


class Auditor:
    """Runs the hourly check through a balancer whose every second call lags, and checks what must hold for each run."""

    def __init__(self, trial, stack, family, seed):
        self.ledger = ledger = family(stack)
        self.month, rng = Month(trial, ledger, seed), random.Random(seed)
        self.node = UnreliableNode(ledger.node, ledger.plan, ledger.calls_per_block, seed)
        stack.enter_context(self.node.running())
        ledger.node.lag = lambda: rng.choice([0, ledger.lag])
        self.positions = [0]
        self.open, self.unnamed = [], set()  # the crimes that no one has acknowledged, and those that no run has named

    def expect(self, crime, is_provable=True):
        self.open.append(crime)
        if is_provable:
            self.unnamed.add(crime.transaction)

    def run(self, is_limited=False, lasting_share=0):
        """A person acknowledges only crimes, and not while the node is broken."""
        acknowledges = bool(self.open) and not lasting_share
        self.node.begin_run(is_limited, lasting_share)
        result = self.month.reconcile(self.node.url, acknowledges)
        story = f"the run after blocks {self.positions}, with {self.open}: {json.dumps(result['findings'], indent=1)}"
        accusations = [each for each in result["findings"] if each["kind"] == "unexplained"]
        assert all(map(self.is_true, accusations)), story
        assert not self.unnamed or result["result"] != "clean", story
        self.unnamed -= {each.get("transaction_id") for each in accusations}
        has_advanced = self.month.position() > self.positions[-1]
        if not self.node.has_lasting_failure:
            assert not self.unnamed, story
            assert has_advanced or (self.open and not acknowledges), story
        if has_advanced:
            self.positions.append(self.month.position())
        if not lasting_share:
            self.open = []
        return result

    def is_true(self, accusation):
        if "transaction_id" in accusation:
            return any(crime.transaction == accusation["transaction_id"] for crime in self.open)
        return any(crime.victim in accusation["text"] for crime in self.open)

    def close(self):
        """After a quiet hour, the books are clean, and equal the chain."""
        self.ledger.node.pass_blocks(self.ledger.hour)
        result = self.run()
        assert result["findings"] == []
        closing = {(each["address"], each["asset"]): Decimal(each["closing"])
                   for each in result["chains"][0]["balances"]}
        assert {holding: amount for holding, amount in closing.items() if amount} == self.month.balances()


def work(month, hour):
    if hour % 8 == 1:
        month.add_wallet()
    month.work(deeds=3)


def play_on_bad_node(auditor, commit_crime):
    """Every third run has calls that fail even if repeated. Every twelfth finds that the node has lost its history."""
    month, ledger, lost = auditor.month, auditor.ledger, []
    auditor.node.failure_share, auditor.node.repeats_events = 0.01, True
    for hour in range(HOURS + 1):
        work(month, hour)
        doubts = []  # words that the run must report
        if hour % 12 == 4:
            doubts.append("no longer has all history")
            month.pay()
            lost += [each for each in month.payments if each.block > auditor.positions[-1]]
            ledger.lose_history()
            month.pay()
        if hour > 0:
            doubts += commit_crime(hour, lost)
        month.end_hour()
        ledger.keep_from(auditor.positions[-3:][0])
        result = auditor.run(is_limited=hour % 3 == 1, lasting_share=0.02 if hour % 3 == 2 and hour < HOURS else 0)
        assert all(any(words in each["text"] for each in result["findings"]) for words in doubts), (doubts, result)
    auditor.close()
    assert auditor.node.refused and auditor.node.faults["repeated"]


def test_with_lag_as_the_only_fault_every_run_is_clean(trial, instance, stack, family, seed):
    auditor = Auditor(trial, stack, family, seed)
    for hour in range(HOURS * 2 // 3):
        work(auditor.month, hour)
        auditor.month.end_hour()
        assert auditor.run()["findings"] == [], f"hour {hour}"
    auditor.close()


def test_an_honest_month_is_never_unexplained_and_its_runs_advance(trial, instance, stack, family, seed):
    play_on_bad_node(Auditor(trial, stack, family, seed), lambda *_: [])


def test_the_first_run_after_a_theft_or_a_double_payment_names_it(trial, instance, stack, family, seed):
    auditor = Auditor(trial, stack, family, 1000 + seed)
    month = auditor.month
    kinds = deck(month.random, "coins", "tokens", "repeat")

    def commit_crime(hour, lost):
        """Return the IDs that are paid again, but whose first payment only lost blocks could prove."""
        if hour % 12 == 6:
            auditor.expect(month.pay_again(payment := lost.pop()), is_provable=False)
            return [f'"{payment.id}"']
        if (kind := next(kinds)) == "repeat":
            auditor.expect(month.pay_again(next(each for each in month.payments if each not in lost)))
        else:
            auditor.expect(month.steal(month.random.choice(month.wallets), is_token=kind == "tokens"))
        return []

    play_on_bad_node(auditor, commit_crime)
