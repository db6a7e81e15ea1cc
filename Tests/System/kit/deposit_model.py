# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A model of one deposit address: random histories, in which a mistake can be planted.

Nodes omit transfers, journals are lost and restored, the backend holds deposits, and most amounts are equal. Each
transfer has its own block. The model assumes a kept audit log and true balances, and has no dust and no pruning.
"""

import copy
import enum
import random
from dataclasses import dataclass, field

STEPS = 40
OMITTED = 0.3


class Mistake(enum.Enum):
    NO_BALANCE_CHECK = enum.auto()
    SWEEPS_WITHOUT_CREDIT = enum.auto()
    INCOMING_ONLY = enum.auto()
    IGNORES_LOGGED_SWEEPS = enum.auto()
    IGNORES_IMPORTED_SWEEPS = enum.auto()


@dataclass
class Sweep:
    amount: int
    block: int | None = None
    # Whether a journal has learnt its outcome, which can be long after its block.
    is_known: bool = False


@dataclass
class Journal:
    """Deposits and outflows are named by their blocks."""
    unswept: dict[int, int] = field(default_factory=dict)
    credited: set[int] = field(default_factory=set)
    offered: set[int] = field(default_factory=set)
    outflows: set[int] = field(default_factory=set)
    # Sweeps before this block don't matter, because the address was empty.
    origin: int = 0
    scanned: int = 0
    is_explained: bool = False
    own_sweeps: set[int] = field(default_factory=set)


def consume(unswept: dict[int, int], amount: int) -> None:
    for block in sorted(unswept):
        taken = min(amount, unswept[block])
        unswept[block] -= taken
        amount -= taken


class History:
    def __init__(self, seed: int, mistake: Mistake | None) -> None:
        self.random = random.Random(seed)
        self.mistake = mistake
        self.chain: list[int] = []
        self.log: list[Sweep] = []
        self.journal = Journal()
        self.backup = Journal()
        self.booked: set[int] = set()
        self.held: set[int] = set()
        self.has_moved_uncredited = False
        self.omitted = OMITTED

    def deposit(self) -> None:
        if self.random.random() < 0.15:
            self.held.add(len(self.chain))
        self.chain.append(self.random.choice([100, 100, 100, 50]))

    def mine(self) -> None:
        for sweep in self.log:
            if sweep.block is None and not sweep.is_known and sweep.amount <= sum(self.chain):
                sweep.block = len(self.chain)
                self.chain.append(-sweep.amount)
        unswept = {block: amount for block, amount in enumerate(self.chain) if amount > 0}
        consume(unswept, -sum(amount for amount in self.chain if amount < 0))
        moved = {block for block, left in unswept.items() if left < self.chain[block]}
        self.has_moved_uncredited |= not moved <= self.booked

    def learn_outcomes(self) -> None:
        for sweep in self.log:
            sweep.is_known |= sweep.block is not None or sweep.amount > sum(self.chain)

    def logged_outflows(self) -> set[int]:
        if self.mistake in (Mistake.IGNORES_LOGGED_SWEEPS, Mistake.INCOMING_ONLY):
            return set()
        return {sweep.block for sweep in self.log if sweep.is_known and sweep.block is not None}

    def unbooked(self, outflows: set[int]) -> set[int]:
        return {block for block in outflows - self.journal.outflows if block >= self.journal.origin}

    def book(self, blocks: set[int]) -> None:
        for block in sorted(blocks):
            if self.chain[block] < 0:
                consume(self.journal.unswept, -self.chain[block])
                self.journal.outflows.add(block)
            else:
                self.journal.unswept[block] = self.chain[block]
                self.journal.offered.add(block)

    def watch(self) -> None:
        journal = self.journal
        seen = {block for block in range(len(self.chain)) if self.random.random() >= self.omitted}
        if self.mistake == Mistake.NO_BALANCE_CHECK:
            self.book({block for block in seen if block >= journal.scanned})
            journal.scanned, journal.is_explained = len(self.chain), True
            return
        if self.mistake == Mistake.INCOMING_ONLY:
            seen = {block for block in seen if self.chain[block] > 0 or block >= journal.scanned > 0}
        self.explain(seen | self.logged_outflows() | journal.outflows)

    def explain(self, seen: set[int]) -> None:
        """Walks back until the running balance is what the book has at that block."""
        journal = self.journal
        unbooked = self.unbooked({block for block in seen if self.chain[block] < 0})
        journal.is_explained = False
        for start in range(len(self.chain), -1, -1):
            later = {block for block in seen if block >= start}
            running = sum(self.chain) - sum(self.chain[block] for block in later)
            earlier = {block: left for block, left in journal.unswept.items() if block < start}
            consume(earlier, -sum(self.chain[block] for block in unbooked - later))
            unseen = journal.unswept.keys() - later - earlier.keys()
            if running < 0 or any(journal.unswept[block] for block in unseen):
                return
            if running == sum(earlier.values()):
                journal.unswept, journal.scanned, journal.is_explained = earlier, len(self.chain), True
                journal.outflows |= unbooked
                journal.origin = journal.origin if running else start
                self.book(later)
                return

    def poll(self) -> None:
        """The backend books each deposit once, and may crash before it credits."""
        for block in sorted(self.journal.offered - self.held) if self.journal.is_explained else []:
            self.booked.add(block)
            if self.random.random() < 0.8:
                self.journal.credited.add(block)

    def sweep(self) -> None:
        journal = self.journal
        awaited = [sweep for number, sweep in enumerate(self.log)
                   if number in journal.own_sweeps or self.mistake != Mistake.IGNORES_IMPORTED_SWEEPS]
        is_open = any(not sweep.is_known for sweep in awaited)
        if not journal.is_explained or is_open or self.unbooked(self.logged_outflows()):
            return
        amount = 0
        for block, left in sorted(journal.unswept.items()):
            if left and block not in journal.credited and self.mistake != Mistake.SWEEPS_WITHOUT_CREDIT:
                break
            amount += left
        if amount:
            journal.own_sweeps.add(len(self.log))
            self.log.append(Sweep(amount))

    def lose(self) -> None:
        self.journal = Journal(scanned=len(self.chain) if self.mistake == Mistake.NO_BALANCE_CHECK else 0)

    def back_up(self) -> None:
        self.backup = copy.deepcopy(self.journal)

    def restore(self) -> None:
        self.journal = copy.deepcopy(self.backup)

    def run(self) -> set[str]:
        """The guarantees that the history broke, once the faults have ended."""
        steps = [self.deposit, self.watch, self.poll, self.sweep, self.mine, self.learn_outcomes, self.lose,
                 self.back_up, self.restore]
        for step in self.random.choices(steps, [4, 6, 5, 5, 3, 3, 1, 1, 1], k=STEPS):
            step()
        self.omitted = 0
        for step in [self.mine, self.learn_outcomes, self.watch, self.poll, self.sweep] * 3:
            step()
        deposits = {block for block, amount in enumerate(self.chain) if amount > 0}
        faults = {"missed": self.booked != deposits - self.held, "moved": self.has_moved_uncredited}
        return {name for name, has_happened in faults.items() if has_happened}
