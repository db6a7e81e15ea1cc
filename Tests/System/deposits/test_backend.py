# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""examples/payout-backend books each deposit once on every family, whenever it or its signer is killed."""

import collections
import json
import subprocess
from decimal import Decimal

import pytest
from client_trial import Front
from evm import DOLLAR
from http_double import Hangup
from instances import ENVIRONMENT, ask, wait_until
from node_project import compiled_example

SWEEP_AT, DUST = 20, Decimal("0.5")


class Tap(Front):
    """Once, `before` runs instead of the next credit, and `after` instead of its response."""

    def __init__(self, watch):
        super().__init__(watch)
        self.before, self.after, self.credited = None, None, set()

    def answer(self, method, path, headers, body):
        if not path.endswith("/credit"):
            return super().answer(method, path, headers, body)
        before, after, self.before, self.after = self.before, self.after, None, None
        if before:
            before()
            raise Hangup
        self.credited.add(bytes.fromhex(path.split("/")[2].replace("%", "")).decode())
        response = super().answer(method, path, headers, body)
        if after:
            after()
            raise Hangup
        return response

    def polls(self):
        return sum("state=received" in path and "after=" not in path for _, path, _ in self.calls)


class Backend:
    """The example's process, which gets no events. `paid` has what customers have really sent."""

    def __init__(self, watch, program, folder, stack):
        self.watch, self.program, self.folder, self.paid = watch, program, folder / "backend", []
        self.tap = stack.enter_context(Tap(watch).running())
        self.folder.mkdir()
        (self.folder / "webhook.secret").touch()
        self.start()
        stack.callback(self.kill)

    def start(self):
        self.process = subprocess.Popen(
            ["node", self.program], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True,
            env={"PATH": ENVIRONMENT["PATH"], "RENCLAVE_SIGNER": self.tap.url, "PORT": "0", "POLL_SECONDS": "0.1"})
        with self.process.stdout:
            self.port = int(self.process.stdout.readline().rpartition(":")[2])

    def kill(self):
        self.process.kill()
        self.process.wait()

    def ask(self, method, path, body=None):
        status, _, answer = ask(self.port, method, path, body and json.dumps(body))
        assert status == 200, answer
        return json.loads(answer)

    def poll(self):
        """Wait until a whole poll has begun and ended, or the process has."""
        before = self.tap.polls()
        wait_until("the backend has polled", lambda: self.tap.polls() >= before + 2 or self.process.poll() is not None)

    def pay(self, number, dollars):
        self.paid.append((self.watch.pay(number, dollars), number, Decimal(dollars)))

    def table(self):
        rows = (json.loads(file.read_text()) for file in self.folder.glob("data/dep_*.json"))
        return {row["id"]: (row["transaction_id"], row["number"], Decimal(row["amount"].split()[0])) for row in rows}

    def left(self, number):
        return Decimal(self.watch.ledger.dollars(self.watch.business.deposit_address(number))) / DOLLAR

    def until(self, what, condition):
        """At every step, each address still has all the deposits that the backend hasn't credited."""
        def holds():
            self.poll()
            credited = {row for name, row in self.table().items() if name in self.tap.credited}
            owed = collections.Counter()
            for row in self.paid:
                owed[row[1]] += 0 if row in credited or row[2] == DUST else row[2]
            assert all(self.left(number) >= amount for number, amount in owed.items()), "uncredited money has moved"
            return condition()

        return self.watch.until(what, holds)

    def pass_rounds(self, count):
        rounds = iter(range(count, -1, -1))
        self.until("the rounds have passed", lambda: next(rounds) == 0)

    def is_complete(self):
        """Whether its table equals the chain's deposits, and the signer offers nothing more."""
        expected = sorted(row for row in self.paid if row[2] != DUST)
        return sorted(self.table().values()) == expected and not self.watch.received()


@pytest.fixture
def backend(any_watch, once, folder, stack):
    """Its customers 1, 2 and 3 have their addresses."""
    backend = Backend(any_watch.start(sweep_at=SWEEP_AT), compiled_example(once), folder, stack)
    for number in 1, 2, 3:
        assert backend.ask("PUT", f"/customers/customer-{number}")["number"] == number
        address = backend.ask("GET", f"/customers/customer-{number}/address")["address"]
        assert address == any_watch.business.deposit_address(number)
    any_watch.highest = 3
    return backend


def test_its_table_equals_the_chains_deposits_after_kills_and_no_uncredited_money_moves(backend):
    watch, ledger, business = backend.watch, backend.watch.ledger, backend.watch.business

    # The backend dies between booking and crediting, and the signer has time to sweep.
    backend.tap.before = backend.kill
    for number, dollars in (1, 100), (1, 100), (2, DUST), (2, Decimal("25.000001")):
        backend.pay(number, dollars)
    backend.until("the backend is killed", backend.process.poll)
    backend.pass_rounds(3)
    assert (len(backend.table()), backend.left(1), ledger.dollars(business.hot)) == (1, 200, 0)

    # The signer dies after a credit, whose response is lost. A customer pays while it's down.
    backend.tap.after = watch.kill
    backend.start()
    wait_until("the signer is killed", watch.signer.process.poll)
    backend.pay(3, 5)
    watch.restart()
    backend.until("all is credited", backend.is_complete)

    # Both die, and more money arrives behind the sweeps that are under way.
    backend.kill()
    backend.pay(1, 100)
    watch.restart()
    backend.until("the credited money is swept", lambda: (backend.left(1), backend.left(2)) == (100, 0))

    # A new journal offers the unswept 5 dollars again, which the backend has already booked.
    watch.lose_journal()
    backend.start()
    backend.until("the rest is swept", lambda: backend.left(1) == 0 and backend.is_complete())
    assert [each["quantity"] for each in watch.deposits(state="credited", number=3)] == ["5"]

    # A withdrawal is stored, and the backend dies at once.
    terms = {"customer": "customer-1", "to": business.ann, "amount": f"120 {ledger.token}"}
    backend.ask("PUT", "/payouts/payout-1", terms)
    backend.kill()
    backend.start()
    wait_until("the signer has it", lambda: backend.ask("GET", "/payouts/payout-1")["status"] != "queued")
    watch.restart()
    backend.until("it is paid", lambda: watch.signer.ask("payments/payout-1")[1].get("final"))

    assert backend.is_complete()
    assert [backend.ask("GET", f"/customers/customer-{number}")["balances"] for number in (1, 2, 3)] == [
        {ledger.token: quantity} for quantity in ("180", "25.000001", "5")]
    assert [ledger.dollars(each) for each in (business.hot, business.ann)] == [205_500_001, 120 * DOLLAR]
