# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A seeded business on one chain: what its customers, its enclave and a thief do between two reconciliations."""

import itertools
import json
import random
from collections.abc import Iterator
from decimal import Decimal
from typing import Any, NamedTuple

from calls import Wallet
from company import Company
from evm import DOLLAR
from named_wallets import import_key

ANN, THIEF = b"\5" * 32, b"\6" * 32


class Holder(NamedTuple):
    """One of the business's wallets. `secret` is the key that was imported, of which the thief has a copy."""

    address: str
    wallet: Wallet
    secret: bytes = b""


class Payment(NamedTuple):
    payer: Holder
    id: str
    block: int


class Crime(NamedTuple):
    transaction: str
    victim: str


def deck(rng: random.Random, *cards: Any) -> Iterator[Any]:
    """Endless, in a new order each time round, so that a short month has every card too."""
    while True:
        yield from rng.sample(cards, len(cards))


class Month:
    """The business pays from named wallets, and sweeps its customers' deposit wallets into them."""

    def __init__(self, trial: Company, ledger: Any, seed: int) -> None:
        self.trial, self.ledger, self.random = trial, ledger, random.Random(seed)
        self.wallets: list[Holder] = []
        self.deposits: list[Holder] = []
        self.payments: list[Payment] = []  # those whose IDs were paid once
        self._abandoned: list[tuple[Holder, str]] = []
        self._entries: list[dict] = []
        self._ids = (f"INV-{number}" for number in itertools.count())
        self._cent, self._ann = ledger.float * ledger.unit // 100, ledger.address_of(ANN)
        self._deeds = deck(self.random, self.pay, self.receive, self.abandon, self.retry, self.add_customer, self.sweep)
        self._load_rules()
        self.add_wallet()
        self.add_customer()
        self.pay()

    def _load_rules(self) -> None:
        ledger, names = self.ledger, [each["name"] for each in self._entries]
        terms = {"callers": ["payouts"], "chain": ledger.network} | ledger.rule_terms
        limits = {"coins": {"max_value": f"{ledger.float} {ledger.coin}"},
                  "dollars": {"max_amount": f"1000 {ledger.token}"} | ledger.token_terms}
        payers = {"seed_types": ["deposit"]} | ({"wallets": names} if names else {})
        rules = [terms | payers | limit | {"name": name} for name, limit in limits.items()]
        self.trial.members.load(self.trial.instance, *rules, assets=ledger.assets,
                                **{"wallets": self._entries} if names else {})

    def _caller(self, **source: str) -> Wallet:
        return self.trial.members.caller(self.trial.instance, **source)

    def _amount(self, is_token: bool) -> int:
        """Few different ones, so that equal transfers are common."""
        return self.random.randint(1, 3) * (DOLLAR if is_token else self._cent)

    def _sign(self, payer: Holder, to: str, amount: int, is_token: bool, payment_id: str) -> str:
        transaction = self.ledger.unsigned(payer.address, to, amount, is_token)
        return payer.wallet.call("/sign", chain=self.ledger.network, transaction=transaction,
                                 payment_id=payment_id)["signed_transaction"]

    def _send(self, payer: Holder, to: str, amount: int, is_token: bool, payment_id: str) -> str:
        name, count = self.ledger.submit(self._sign(payer, to, amount, is_token, payment_id)), self.ledger.count()
        self.ledger.mine()
        assert self.ledger.count() == count + 1, "the payment is mined"
        return name

    def _pay_ann(self, payer: Holder, payment_id: str) -> str:
        is_token = self.random.random() < 0.5
        return self._send(payer, self._ann, self._amount(is_token), is_token, payment_id)

    # What is honest

    def add_wallet(self) -> None:
        secret, name = self.random.randbytes(32), f"hot-{len(self.wallets)}"
        self._entries.append(import_key(self.trial, name, secret, self.ledger.network))
        self._load_rules()
        self.wallets.append(Holder(self.ledger.address_of(secret), self._caller(wallet_name=name), secret))
        self.ledger.deposit(self.wallets[-1].address, dollars=1000, coins=10 * self.ledger.float)

    def add_customer(self) -> None:
        wallet = self._caller(seed_type="deposit", seed_data=str(len(self.deposits) + 1))
        self.deposits.append(Holder(wallet.call("/derive-address", chain=self.ledger.network)["address"], wallet))
        self.trial.write("deposits.csv", "data,address\n" + "".join(
            f"{number},{each.address}\n" for number, each in enumerate(self.deposits, 1)))
        self.ledger.deposit(self.deposits[-1].address, dollars=10)

    def receive(self) -> None:
        is_token, holder = self.random.random() < 0.5, self.random.choice(self.wallets + self.deposits)
        self.ledger.pay(self.ledger.CUSTOMER, holder.address, self._amount(is_token), is_token)

    def pay(self) -> None:
        payer, payment_id = self.random.choice(self.wallets), next(self._ids)
        self._pay_ann(payer, payment_id)
        self.payments.append(Payment(payer, payment_id, self.ledger.head()))

    def abandon(self) -> None:
        """An attempt that is signed and never mined. No other has its amount, so none is the same transaction."""
        payer, payment_id = self.random.choice(self.wallets), next(self._ids)
        self._sign(payer, self._ann, 5 * DOLLAR + self.random.randrange(DOLLAR), True, payment_id)
        self._abandoned.append((payer, payment_id))

    def retry(self) -> None:
        if self._abandoned:
            self._pay_ann(*self._abandoned.pop(0))

    def sweep(self) -> None:
        hot, deposit = self.random.choice(self.wallets), self.random.choice(self.deposits)
        if amount := self.ledger.dollars(deposit.address):
            self._send(hot, deposit.address, 2 * self._cent, False, next(self._ids))
            self._send(deposit, hot.address, amount, True, next(self._ids))

    def work(self, deeds: int) -> None:
        for deed in itertools.islice(self._deeds, deeds):
            deed()

    def end_hour(self) -> None:
        """All that has happened becomes final. Then money moves where the next checked period ends, or at the tip."""
        self.ledger.node.pass_blocks(self.ledger.hour)
        for deed in self.random.sample([self.pay, self.receive], 2):
            deed()
        self.ledger.node.pass_blocks(self.random.choice([0, *range(self.ledger.depth - 3, self.ledger.depth + 2)]))

    # What isn't

    def steal(self, victim: Holder, is_token: bool) -> Crime:
        """A customer's deposit then makes up for it, to the last unit or with more."""
        ledger, balance = self.ledger, self.ledger.dollars if is_token else self.ledger.coins
        before = balance(victim.address)
        name = ledger.pay(victim.secret, ledger.address_of(THIEF), self._amount(is_token), is_token)
        loss = before - balance(victim.address)
        assert loss > 0, "the theft is mined"
        ledger.pay(ledger.CUSTOMER, victim.address, self.random.choice([1, 2]) * loss, is_token)
        return Crime(name, victim.address)

    def pay_again(self, payment: Payment) -> Crime:
        self.payments.remove(payment)
        return Crime(self._pay_ann(payment.payer, payment.id), payment.payer.address)

    # The books

    def reconcile(self, url: str, acknowledges: bool) -> dict:
        ran = self.trial.run(self.trial.instance.url, (
            f"renclave audit reconcile --node {self.ledger.name}={url} --state state.json --deposits deposits.csv "
            f"--caller payouts.pem --json {'--acknowledge' * acknowledges} || echo exit status $? >&2"))
        assert ran.stdout, ran.stderr
        return json.loads(ran.stdout)

    def position(self) -> int:
        """The block after which the next run starts."""
        chains = json.loads((self.trial.home / "state.json").read_text())["chains"]
        return chains[0]["block"] if chains else 0

    def balances(self) -> dict[tuple[str, str], Decimal]:
        """Those that aren't zero, by address and symbol."""
        ledger = self.ledger
        assets = (ledger.coin, ledger.coins, ledger.unit), (ledger.token, ledger.dollars, DOLLAR)
        return {(each.address, symbol): Decimal(amount) / unit for each in self.wallets + self.deposits
                for symbol, balance, unit in assets if (amount := balance(each.address))}
