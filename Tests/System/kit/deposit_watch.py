# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A signer that watches the deposit addresses of a business on one chain, and the calls of its backend."""

import contextlib
import shutil
import urllib.parse
from collections.abc import Callable
from typing import Any

from bookkeeping import PAYOUTS, Business, fund
from evm import DOLLAR
from signer_process import Signer, running_signer
from stepped_time import SteppedTime

ROUND, DAY = 60, 86_400  # seconds
NEVER = 10**9  # dollars; with this --sweep-at, nothing is swept


class DepositWatch:
    """Amounts are in dollars. No block is made, and no timer runs, until the test says so.

    A deposit is too small below 1 dollar. Nothing is swept unless `start` gets `sweep_at`.
    """

    def __init__(self, business: Business, stack: contextlib.ExitStack, database: str | None = None,
                 has_real_timers: bool = False) -> None:
        """`database` is the URL of a journal in PostgreSQL."""
        self.business, self.ledger, self.node = business, business.ledger, business.ledger.node
        self.time, self.has_real_timers, self._stack = SteppedTime(), has_real_timers, stack
        self.state, self.database = business.trial.folder / "state", database
        self.journal = self.state / "payments.sqlite"
        self.gateway = business.instance.url  # that of the next signer
        self.highest = 0  # the backend's highest number
        self.signer: Signer
        if hasattr(self.node.chain, "clock"):  # transactions that expire
            self.node.chain.clock = self.time.now
        fund(business, dollars=0)

    def options(self, since: str = "2000-01-01", sweep_at: float = NEVER) -> list[str]:
        """Those that make a signer watch."""
        token = self.ledger.token
        return ["--deposits-since", since, "--min-deposit", f"1 {token}", "--sweep-at", f"{sweep_at} {token}"]

    def plain_signer(self, *options: str) -> Signer:
        """One on the same journal, which watches only if the options say so."""
        return self._stack.enter_context(running_signer(
            self.business.trial, self.gateway, "hot", *self.business.node.split(), *PAYOUTS.split(),
            *options, time=None if self.has_real_timers else self.time,
            RENCLAVE_SIGNER_STATE=self.database or str(self.state)))

    def start(self, *options: str, **terms: Any) -> "DepositWatch":
        """`terms` are those of `options`."""
        self._arguments = *self.options(**terms), *options
        self.signer = self.another_signer()
        return self

    def another_signer(self) -> Signer:
        """With the same options. With PostgreSQL, it's a standby."""
        signer = self.plain_signer(*self._arguments)
        if self.time.clocks:
            self.time.idle()  # its first round
        return signer

    def kill(self) -> None:
        self.signer.process.kill()
        self.signer.process.wait()

    def restart(self) -> None:
        self.kill()
        self.signer = self.another_signer()

    def lose_journal(self) -> None:
        """Restart with a new SQLite journal."""
        self.kill()
        shutil.rmtree(self.state)
        self.restart()

    # The backend

    def address(self, number: int) -> str:
        """The backend gives out this number."""
        status, answer = self.signer.ask(f"deposit_addresses/{number}?chain={self.ledger.name}")
        assert status == 200, answer
        self.highest = max(self.highest, number)
        return answer["address"]

    def page(self, **query: Any) -> dict:
        status, answer = self.signer.ask(f"deposits?{urllib.parse.urlencode({'highest': self.highest} | query)}")
        assert status == 200, answer
        return answer

    def deposits(self, **query: Any) -> list[dict]:
        """All pages."""
        found = (page := self.page(**query))["deposits"]
        while "next" in page:
            found += (page := self.page(**query | {"after": page["next"]}))["deposits"]
        return found

    def received(self) -> list[dict]:
        return self.deposits(state="received")

    def deposit(self, name: str) -> dict:
        return self.signer.ask(f"deposits/{name}")[1]

    def credit(self, name: str) -> dict:
        return self.signer.ask(f"deposits/{name}/credit", {})[1]

    def hold(self, name: str) -> dict:
        return self.signer.ask(f"deposits/{name}/hold", {})[1]

    def status(self) -> dict:
        """Of the first chain."""
        return self.signer.ask("deposit_watch")[1]["chains"][0]

    # The chain and the time

    def pay(self, number: int, dollars: float) -> str:
        """A customer pays, in a block that isn't final yet, and without telling the signer. Return the transaction."""
        return self.ledger.pay(self.ledger.CUSTOMER, self.business.deposit_address(number), round(dollars * DOLLAR))

    def round(self, after: float = ROUND) -> None:
        """Make all blocks final, and let the signers read once. No other timer runs."""
        self.ledger.finalize()
        self.time.run("deposit-addresses")
        self.time.run("deposits", after)

    def until(self, what: str, condition: Callable[[], Any], rounds: int = 30) -> Any:
        """Mine, and let all timers run, a round's time at once. Return the condition's value."""
        for _ in range(rounds):
            if found := condition():
                return found
            self.ledger.finalize()
            self.time.advance(ROUND)
        raise AssertionError(f"not within {rounds} rounds: {what}")

    def receive(self, number: int, dollars: float) -> dict:
        """The backend gives out the number, and its customer pays. Return the deposit, once it's listed."""
        self.address(number)
        transaction = self.pay(number, dollars)
        self.round()
        return self.until("it is listed", lambda: self.deposits(transaction_id=transaction))[0]

    def run(self, command: str, code: int = 0) -> Any:
        """Run `renclave` for this signer."""
        return self.business.run(f"RENCLAVE_SIGNER={self.signer.url} renclave {command}", code)

    def log(self) -> str:
        return (self.business.trial.folder / "signer.log").read_text()
