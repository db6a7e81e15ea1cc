# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Measure a signer that watches the deposit addresses of one token. docs/internals/benchmarks.md has the method."""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import time
from collections.abc import Callable
from statistics import mean, median

from bench_deposit_node import ROUND, DepositNode, Round
from bench_lists import cpu_seconds, peak_megabytes
from bench_ratios import Ratio
from bookkeeping import PAYOUTS, Business
from company import PRODUCTION, Company
from evm import DOLLAR
from instances import Failure, wait_until
from ledgers import EVM, Ledger, Solana, Tron
from signer_process import running_signer
from tronpy.keys import to_hex_address

FEW, MANY, RECENT = 1000, 100_000, 1000  # addresses; the recent ones are Solana's
ROUNDS_A_DAY, ETHEREUM_MOVES, TRON_BLOCKS_A_ROUND = 1440, 225, 20
COUNTED_ROUNDS, USUAL_PAYMENTS = 20, 15
CHECK_BATCH, ROUNDS_PER_CHECK = 100, 5
ROUND_BESIDE_PAYMENTS = 15  # seconds. With shorter ones, payments would meet far more rounds than in production.
PATIENCE = 1800  # seconds, for the first reading


class Watcher:
    """A signer with its own instance, chain and journal, which is going to watch this many addresses."""

    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path, family: type[Ledger], size: int) -> None:
        trial = Company(folder, PRODUCTION | {"LOG_LEVEL": "info"})
        trial.instance = stack.enter_context(trial.unlocked("first", AUDIT_FILE=str(folder / "audit.jsonl")))
        self.business, self.size = Business(trial, trial.instance, family(stack)), size
        self.ledger, self._payments = self.business.ledger, itertools.count()
        self.ledger.deposit(self.business.hot, 1000, 100 * self.ledger.float)
        self.ledger.finalize()
        self.node = stack.enter_context(DepositNode(self.ledger).running())
        self._fund(self.business.hot)
        self.recent = min(size, RECENT) if family is Solana else 0
        # Solana's addresses are read every hour.
        self.day = (24 if family is Solana else 1) * size * ROUNDS_PER_CHECK * ROUND // CHECK_BATCH
        self._running, self._earlier_megabytes = stack.enter_context(contextlib.ExitStack()), 0.0

    def start(self, round_seconds: int = ROUND) -> "Watcher":
        business, token = self.business, self.ledger.token
        self.signer = self._running.enter_context(running_signer(
            business.trial, business.instance.url, "hot", "--node", f"{self.ledger.name}={self.node.url}",
            *PAYOUTS.split(), "--deposits-since", "2000-01-01", "--min-deposit", f"1 {token}", "--sweep-at",
            f"1000 {token}", "--deposits-round", str(round_seconds), "--deposits-check", str(self.day)))
        self.node.cpu_seconds = lambda: cpu_seconds(self.signer.process.pid)
        return self

    def restart(self) -> None:
        self._earlier_megabytes, self.node.cpu_seconds = self.megabytes(), lambda: 0
        self._running.close()
        self.start()

    def megabytes(self) -> float:
        return max(self._earlier_megabytes, peak_megabytes(self.signer.process.pid))

    def _fund(self, address: str) -> None:
        self.node.funded.add((to_hex_address(address) if isinstance(self.ledger, Tron) else address)[-40:].lower())

    def ask(self, path: str, body: dict | None = None) -> dict:
        status, response = self.signer.ask(path, body)
        if status != 200:
            raise Failure(f"{path} was refused: {response}")
        return response

    def received(self) -> list[dict]:
        """As the backend asks, so the signer then watches all addresses."""
        return self.ask(f"deposits?state=received&highest={self.size}")["deposits"]

    def read_all(self, meanwhile: Callable[[], None] = lambda: time.sleep(1)) -> None:
        """Until each address has been derived, and has had its first reading."""
        def is_read() -> bool:
            return any(each["addresses_read"] >= self.size for each in self.ask("deposit_watch")["chains"])

        began = time.monotonic()
        self.received()
        while not is_read():
            if time.monotonic() - began > PATIENCE:
                raise Failure(f"the addresses weren't read within {PATIENCE} s: {self.ask('deposit_watch')}")
            meanwhile()
        print(f"{self.size} addresses on {self.ledger.network} were first read in {time.monotonic() - began:.0f} s",
              flush=True)
        for number in range(1, self.recent + 1):
            self.ask(f"deposit_addresses/{number}")

    def payment_seconds(self) -> float:
        """Until the node has it. Blocks are made between two payments, because they take the mock's time."""
        order = {"id": f"payment-{next(self._payments)}", "to": "Ann", "amount": f"0.01 {self.ledger.token}"}
        began = time.perf_counter()
        payment = self.ask("payments", order)
        seconds = time.perf_counter() - began
        if payment["state"] != "sent":
            raise Failure(f"a payment wasn't sent: {payment}")
        self.ledger.finalize()
        time.sleep(1)
        return seconds

    def rounds_until_offered(self) -> int:
        """A deposit's block becomes final just before a round. Its address then holds money for the other figures."""
        def finalize(number: int) -> bool:
            since_final.append(number)
            self.ledger.finalize()
            return True

        since_final: list[int] = []
        self._fund(address := self.ask("deposit_addresses/1")["address"])
        self.ledger.pay(self.ledger.CUSTOMER, address, 100 * DOLLAR)
        self.node.before_round = finalize
        wait_until("the deposit is offered", self.received, 0.1)
        return len(since_final)

    def count_rounds(self, rounds_per_block: int = 1) -> list[Round]:
        def mine(number: int) -> bool:
            if is_due := number % rounds_per_block == 0:
                for _ in range(TRON_BLOCKS_A_ROUND if isinstance(self.ledger, Tron) else 1):
                    self.ledger.mine()
            return is_due

        self.node.before_round = mine
        return self.node.next_rounds(COUNTED_ROUNDS + 1)[1:]

    def checked(self, counted: Round) -> int:
        """How many addresses had their daily check in it. An EVM balance can take two requests."""
        count = len(counted.accounts) - self.recent if self.recent else len(set(counted.accounts))
        return count if count > len(self.node.funded) else 0

    def cpu_seconds(self, rounds: list[Round]) -> list[float]:
        return [after.cpu_seconds - each.cpu_seconds for each, after in itertools.pairwise(rounds)
                if not self.checked(each)]

    def a_day(self, counted: list[Round], moves: int, cost: Callable[[Round], int]) -> int:
        """Rounds without a check cost their mean. What the others cost beyond that is the check's."""
        weights = {has_moved: count for has_moved, count in ((True, moves), (False, ROUNDS_A_DAY - moves)) if count}
        plain = {has_moved: [cost(each) for each in counted if each.has_moved == has_moved and not self.checked(each)]
                 for has_moved in weights}
        checks = [each for each in counted if self.checked(each)]
        if not all(plain.values()) or len(checks) < 2:
            raise Failure(f"{len(checks)} of {len(counted)} rounds on {self.ledger.network} had a check")
        pace = sum(map(self.checked, checks[1:])) / (checks[-1].began - checks[0].began)
        readings = max(1, round(pace * self.day / self.size))
        each_reading = sum(cost(each) - mean(plain[each.has_moved]) for each in checks) / sum(map(self.checked, checks))
        return round(sum(count * mean(plain[has_moved]) for has_moved, count in weights.items())
                     + self.size * readings * each_reading)

    def calls(self, name: str, rounds: list[Round], moves: int = ROUNDS_A_DAY) -> dict:
        counted = rounds[:-1]
        calls = self.a_day(counted, moves, lambda each: each.calls.total())
        requests = self.a_day(counted, moves, lambda each: each.requests)
        methods = sum((each.calls for each in counted), collections.Counter())
        print(f"\n{name}: {calls} calls a day in {requests} requests, for {self.size} addresses. Counted:\n    "
              + ", ".join(f"{count} {method}" for method, count in methods.most_common()), flush=True)
        return {f"deposits_{name}_calls": calls, f"deposits_{name}_requests": requests}


def watch(name: str, watcher: Watcher) -> tuple[dict, list[float]]:
    """The figures of a signer that has read its addresses, and the CPU of its rounds."""
    figures = {f"deposits_{name}_offer_rounds": watcher.rounds_until_offered()}
    if isinstance(watcher.ledger, EVM):
        figures |= watcher.calls(name, watcher.count_rounds(rounds_per_block=2), ETHEREUM_MOVES)
        watcher.ledger.node.kept_states = 1  # A rollup's node doesn't have the state of its final block.
    figures |= watcher.calls(name.replace("ethereum", "rollup"), rounds := watcher.count_rounds())
    print(f"{name}: at most {watcher.megabytes():.0f} MB", flush=True)
    return figures | {f"deposits_{name}_memory_mb": watcher.megabytes()}, watcher.cpu_seconds(rounds)


def payment_ratio(watcher: Watcher) -> float:
    """Of the means, because a median would hide a short time in which payments are very slow."""
    rules = json.loads((watcher.business.trial.home / "rules.json").read_text())
    for budget in rules["budgets"]:  # The usual one for fees would end before a slow reading does.
        budget["limit"] = f"1000000 {budget['limit'].split()[1]}"
    watcher.business.trial.write("rules.json", rules)
    watcher.business.change_rules()
    watcher.start(ROUND_BESIDE_PAYMENTS).payment_seconds()  # The first one also checks the node.
    usual, during = [watcher.payment_seconds() for _ in range(USUAL_PAYMENTS)], []
    watcher.read_all(lambda: during.append(watcher.payment_seconds()))
    usual += [watcher.payment_seconds() for _ in range(USUAL_PAYMENTS)]
    for name, times in ("usually", usual), ("during the first reading", during):
        print(f"{len(times)} payments {name}: mean {1000 * mean(times):.0f} ms, median {1000 * median(times):.0f} ms, "
              f"longest {1000 * max(times):.0f} ms", flush=True)
    watcher.restart()
    return mean(during) / mean(usual)


def measure(chosen: argparse.Namespace, folder: pathlib.Path) -> dict:
    """Payments are timed while nothing else runs. The first readings take all the CPU, so rounds are counted last."""
    sizes = {"few": FEW, "many": chosen.addresses}
    plans = {f"{scale}_{family.network}": (family, size)
             for scale, size in sizes.items() for family in (EVM, Solana, Tron)}
    plans["tenth_ethereum"] = EVM, chosen.addresses // 10
    with concurrent.futures.ThreadPoolExecutor(len(plans)) as pool, contextlib.ExitStack() as stack:
        watchers = {name: Watcher(stack, folder / name, *plan) for name, plan in plans.items()}
        figures = {"deposits_payment_ratio": payment_ratio(paying := watchers["many_ethereum"])}
        [*pool.map(Watcher.read_all, [each.start() for each in watchers.values() if each is not paying])]
        results = dict(zip(watchers, pool.map(watch, watchers, watchers.values()), strict=True))
    for more, _ in results.values():
        figures |= more
    many, tenth = results["many_ethereum"][1], results["tenth_ethereum"][1]
    print(f"\na round's CPU: {1000 * median(many):.1f} ms, and {1000 * median(tenth):.1f} ms with a tenth", flush=True)
    offers = {f"deposits_{network}_offer_rounds": max(figures[f"deposits_{scale}_{network}_offer_rounds"]
                                                      for scale in sizes) for network in ("ethereum", "tron")}
    figures["deposits_cpu_ratio"] = Ratio(more / less for more, less in zip(many, tenth, strict=False))
    return offers | {name: value for name, value in figures.items() if chosen.addresses == MANY or "_few_" in name}
