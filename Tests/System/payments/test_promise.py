# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Whatever fails, each payment with an id is mined exactly once, and every balance is exact.

A seed chooses the payments and the faults. Threads and processes choose their order, and the promise holds for each.
"""

import collections
import concurrent.futures
import contextlib
import dataclasses
import http.client
import json
import random
import select
import signal
import threading

import pytest
from eth_utils import to_checksum_address
from evm import DOLLAR, ETHER
from evm_chain import GWEI, unhex
from geth_node import METHODS, SEND, HTTPFailure
from geth_pool import Refusal
from http_double import Hangup
from instances import wait_until
from payer import FUNDS, MAX_FEE, TOKEN, transfer
from run_length import run_length

PAYMENTS = run_length(short=100, long=1000, variable="RENCLAVE_PAYMENTS")
SEED = run_length(short=1, long=2, variable="RENCLAVE_PAYMENTS_SEED")
CLIENTS, DOLLARS = 8, 10**7 * DOLLAR
RECEIVERS = [to_checksum_address(f"{number:02x}" * 20) for number in range(0xd0, 0xd5)]
WAYS = "field", "header", "order"
# What a client repeats after. Any other refusal would leave its payment to a person.
PASSING = {"approval_required", "nonce_pending", "node_unavailable", "gateway_unavailable", "enclave_unavailable",
           "request_timeout"}
OPTIONS = *MAX_FEE, "--bump", "--bump-after", "2"


@dataclasses.dataclass
class Invoice:
    name: str
    way: str
    to: str
    is_token: bool
    amount: int
    hashes: set = dataclasses.field(default_factory=set)  # that its client was given

    @property
    def fields(self):
        return transfer(self.to, self.amount) if self.is_token else {"to": self.to, "value": hex(self.amount)}

    @property
    def content(self):
        fields = self.fields
        return fields["to"].lower(), int(fields["value"], 16), unhex(fields.get("data", ""))

    def request(self, payer):
        """Its body, path and headers."""
        if self.way == "order":
            unit, digits, symbol = (DOLLAR, 6, "USD") if self.is_token else (ETHER, 18, "ETH")
            amount = f"{self.amount // unit}.{self.amount % unit:0{digits}} {symbol}"
            return {"id": self.name, "to": self.to, "amount": amount}, "payments", {}
        if self.way == "header":
            return payer.call(**self.fields), "", {"Idempotency-Key": self.name}
        return payer.call(self.name, **self.fields), "", {}


def invoices(dice):
    """Each has its own amount. Every tenth needs an approval."""
    for number in range(PAYMENTS):
        is_token = dice.random() < 0.4
        base = (2000 * DOLLAR if is_token else 2 * ETHER) if number % 10 == 3 else DOLLAR
        yield Invoice(f"invoice-{number}", dice.choice(WAYS), dice.choice(RECEIVERS), is_token, base + number)


class Storm:
    """The faults of the node and the kills. `step` makes a block, and restarts what has ended."""

    def __init__(self, payer, dice):
        self.payer, self.node, self.instance, self.dice = payer, payer.node, payer.office.instance, dice
        self.seen, self.restarts = collections.Counter(), threading.Lock()
        # Every 25 nonces, one process dies at each of these moments.
        moments = "signer, the node has taken it", "signer, the gateway has signed", "gateway, it has signed"
        self.kills = {first + offset: moment for first in range(0, PAYMENTS, 25)
                      for offset, moment in zip(dice.sample(range(25), len(moments)), moments)
                      if first + offset < PAYMENTS}
        self.node.faults |= {method: self.unreliable(method) for method in METHODS if method != "eth_chainId"}
        self.node.lag = lambda: self.happens("lag", 0.15) * dice.randint(1, 2)
        payer.gateway.on_signature = self.on_signature

    def happens(self, fault, chance):
        does = self.dice.random() < chance
        self.seen[fault] += does
        return does

    def kills_now(self, moment, nonce):
        return self.kills.get(nonce) == moment and self.kills.pop(nonce, None)

    def unreliable(self, method):
        def answer(parameters):
            chance = 0.1 if method == SEND else 0.02
            if self.happens("failure before taking" if method == SEND else "failure of a reading", chance):
                raise self.dice.choice([HTTPFailure(429), HTTPFailure(502), Hangup()])
            with self.node.lock:
                result = self.node.honest(method, parameters)
                taken = method == SEND and next(each for each in self.node.pooled() if each.hash == result)
            if taken and self.kills_now("signer, the node has taken it", taken.nonce):
                with self.restarts:
                    self.payer.kill()
                    self.node.mine()
            if taken and self.happens("failure after taking", chance):
                raise self.dice.choice([HTTPFailure(429), HTTPFailure(502), Hangup(), Refusal("already known"),
                                        Refusal("request timed out", -32002)])
            return result

        return answer

    def on_signature(self, signed):
        if self.kills_now("signer, the gateway has signed", signed.nonce):
            with self.restarts:
                self.payer.kill()
        if self.kills_now("gateway, it has signed", signed.nonce):
            with self.restarts:
                self.instance.kill("gateway")
            raise Hangup

    def step(self):
        node, payer = self.node, self.payer
        with self.restarts:
            if "gateway" not in self.instance.processes:
                self.instance.start("gateway")
                self.instance.wait(interval=0.02)
            if payer.signer.process.poll() is not None:
                assert payer.signer.process.returncode == -signal.SIGKILL
                payer.start(*OPTIONS)
            for request in payer.office.waiting():
                payer.office.inbox.try_to_approve(request, payer.office.dora)
        with node.lock:
            self.change_chain()

    def change_chain(self):
        node = self.node
        node.hides_pool ^= self.happens("hidden pool", 0.1)
        node.tip, node.chain.base_fee = (self.dice.randrange(GWEI, 3 * GWEI) for _ in range(2))
        if node.pooled() and self.happens("drop", 0.15):
            node.drop(self.dice.choice(node.pooled()))
        if node.chain.head.receipts and node.chain.head.number > node.chain.finalized and self.happens("undo", 0.25):
            node.undo(returns_to_pool=self.dice.random() < 0.5)
            node.pass_blocks()
        else:
            node.mine()

    def end(self):
        self.node.faults.clear()
        self.node.lag, self.payer.gateway.on_signature = lambda: 0, None


class Client:
    """It repeats a payment until it is told that the signer has it, and sometimes after that."""

    def __init__(self, payer, dice, has_ended):
        self.payer, self.dice, self.has_ended = payer, dice, has_ended

    def ask(self, invoice):
        """The answer, or None. An impatient client leaves after the node has had some more calls."""
        body, path, headers = invoice.request(self.payer)
        calls = self.payer.node.calls
        limit = len(calls) + self.dice.randint(0, 12) if self.dice.random() < 0.2 else None
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(
                self.payer.begin(body, path, **headers)) as connection:
            while limit is not None and not select.select([connection.sock], [], [], 0.005)[0]:
                if len(calls) >= limit or self.has_ended.is_set():
                    return None
            return json.load(connection.getresponse())
        return None

    def is_taken(self, invoice):
        answer = self.ask(invoice) or {}
        if given := answer.get("result") or answer.get("transaction_id"):
            invoice.hashes.add(given)
        if "result" in answer or "state" in answer:
            assert answer.get("state", "sent") in ("waiting", "sent", "mined"), (invoice, answer)
            return True
        if answer:
            facts = answer if invoice.way == "order" else answer["error"].get("data", {})
            assert facts.get("reason") in PASSING, (invoice, answer)
        return False

    def pay(self, invoice):
        for _ in range(self.dice.choice([1, 1, 2])):
            while not self.is_taken(invoice):
                if self.has_ended.wait(0.2):
                    return


def pay_all(payer, storm, wanted):
    """Until each client has its answer, and the chain has as many transactions. Each further one comes in time."""
    def progress():
        storm.step()
        done = [future.result() for future in futures if future.done()]
        return len(done), len(payer.node.mined())

    has_ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        futures = [pool.submit(Client(payer, random.Random(f"{SEED} {each.name}"), has_ended).pay, each)
                   for each in wanted]
        try:
            while min(reached := progress()) < len(wanted):
                wait_until(f"more than {reached} answers and transactions", lambda: sum(progress()) > sum(reached), 0.1)
        finally:
            has_ended.set()
            pool.shutdown(wait=False, cancel_futures=True)


@pytest.mark.random
@pytest.mark.real_timers
@pytest.mark.both_stores
def test_whatever_fails_each_payment_is_mined_exactly_once_and_every_balance_is_exact(payer):
    dice = random.Random(SEED)
    wanted, node = [*invoices(dice)], payer.node
    payer.start(*OPTIONS).mint(DOLLARS)
    storm = Storm(payer, dice)
    pay_all(payer, storm, wanted)
    storm.end()
    storm.step()
    payer.until("no payment is open", lambda: payer.settle() and not any(
        each["state"] != "mined" for each in payer.signer.ask("payments?limit=1000")[1]["payments"]))

    mined = payer.settle()
    assert sorted((each.to, each.value, each.data) for each in mined) == sorted(each.content for each in wanted)
    assert max(each.nonce for each in payer.gateway.signed) == len(wanted) - 1
    receipts = node.chain.receipts.values()
    assert all(each.succeeded for each in receipts)
    for receiver in RECEIVERS:
        assert [node.chain.balance(receiver), payer.dollars(receiver)] == [
            sum(each.amount for each in wanted if (each.to, each.is_token) == (receiver, kind))
            for kind in (False, True)]
    ether, dollars = (sum(each.amount for each in wanted if each.is_token == kind) for kind in (False, True))
    assert node.chain.balance(payer.address) == FUNDS - ether - sum(each.gas_used * each.price for each in receipts)
    assert (payer.dollars(payer.address), node.chain.balance(TOKEN)) == (DOLLARS - dollars, 0)

    hashes = {(each.to, each.value, each.data): each.hash for each in mined}
    for invoice in wanted:
        assert payer.payment(invoice.name)["transaction_id"] == hashes[invoice.content]
        for given in invoice.hashes:
            assert payer.signer.result("eth_getTransactionReceipt", given)["transactionHash"] == hashes[invoice.content]
    assert not storm.kills and all(storm.seen.values()), storm.seen
