# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Whatever an operator does to the journal, each ID is mined once, and none that people have stopped.

The chains alone are the judge.
"""

import collections
import concurrent.futures
import contextlib
import json
import random
import shutil
import sqlite3

import pytest
from chain_payer import TRX, ChainOffice
from evm import ETHER
from instances import wait_until
from invoices import CHAINS, Invoices, Laptop, Program
from overlap import Overlap
from payer import APPROVED, SUBJECTS
from planted_build import plant_in_gateway
from run_length import run_length
from solana_cluster import SOL
from stopped_invoices import StoppedInvoices

SEEDS = range(run_length(short=1, long=20, variable="RENCLAVE_SLIP_SEEDS"))
ROWS = 12


class OfficeWithSecondCaller(ChainOffice):
    def __init__(self, members, instance):
        members.callers.append(json.loads(members.company.run("", "renclave caller create second").stdout))
        super().__init__(members, instance)

    def load(self, *more, **names):
        coins = {"ETH": SUBJECTS, "SOL": {"chain": "solana", "max_fee": "0.005 SOL"},
                 "TRX": {"chain": "tron", "max_fee": "40 TRX"}}
        kinds = {"second": {"callers": ["second"]}, "approved": {"callers": ["payouts", "second"]} | APPROVED}
        super().load(*(chain | kind | {"name": f"{name} {coin}", "seed_types": ["hot"], "max_value": f"1 {coin}"}
                       for name, kind in kinds.items() for coin, chain in coins.items()), *more, **names)


@pytest.fixture(scope="module")
def office(share, ceremony):
    shared = share(ceremony, LOG_LEVEL="info")
    return OfficeWithSecondCaller(shared.members, shared.instance)


def copy_journal(source, target):
    """As a snapshot of the disk would have it, without a backup's mark."""
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir()
    with contextlib.closing(sqlite3.connect(source / "payments.sqlite")) as journal, contextlib.closing(
            sqlite3.connect(target / "payments.sqlite")) as copy:
        journal.backup(copy)


class Machine:
    """A signer with a journal of its own."""

    def __init__(self, payer, folder, caller="payouts"):
        self.payer, self.state, self.snapshot, self.caller = payer, folder, folder.with_suffix(".snapshot"), caller
        self.start()
        copy_journal(self.state, self.snapshot)

    def start(self):
        self.signer = self.payer.another_signer("--caller", f"{self.caller}.pem", RENCLAVE_SIGNER_STATE=str(self.state))

    def kill(self):
        self.signer.process.kill()
        self.signer.process.wait()

    def slip(self, kind, other):
        if kind == "snapshot":
            copy_journal(self.state, self.snapshot)
            return
        self.kill()
        if kind == "empty":
            shutil.rmtree(self.state)
        elif kind != "kill":
            copy_journal(self.snapshot if kind == "restore" else other.state, self.state)
        self.start()


class Sweeps:
    """Each takes the coins of a new deposit wallet. The wallet that pays the invoices is its gas wallet."""

    def __init__(self, payer, invoices):
        self.payer, self.invoices = payer, invoices
        deposits = {"callers": ["payouts"], "seed_types": ["deposit"], "to_wallets": ["hot"]}
        payer.office.load(
            SUBJECTS | deposits | {"name": "sweep ETH", "max_value": "10 ETH"},
            deposits | {"name": "sweep SOL", "chain": "solana", "max_value": "10 SOL", "max_fee": "0.005 SOL"},
            deposits | {"name": "sweep TRX", "chain": "tron", "max_value": "100 TRX", "max_fee": "40 TRX"},
            wallets=[{"name": "hot"} | payer.wallet])

    def deposit(self, chain, data):
        """Return the options of its sweep."""
        payer = self.payer
        address = payer.office.members.caller(payer.office.instance, seed_type="deposit", seed_data=data).call(
            "/derive-address", chain="ethereum" if chain == "evm" else chain)["address"]
        if chain == "evm":
            payer.node.set_balance(address, ETHER)
            return f"ETH --node {payer.node.url}"
        if chain == "solana":
            payer.solana.node.chain.fund(address, SOL)
            return f"SOL --node solana={payer.solana.node.url}"
        payer.tron.node.fund(address, 50 * TRX)
        return f"TRX --node tron={payer.tron.node.url}"

    def slip(self, machine, other, row):
        """A signer dies while a payment waits for the gateway. The other one pays it, and a sweep uses the journal."""
        payer, order = self.payer, self.invoices.order(*row)
        payer.gateway.refusals["/sign"] = 503, "enclave_unavailable"
        payer.until(f"{row} waits", lambda: machine.signer.ask("payments", order)[1].get("goes_on"))
        machine.kill()
        del payer.gateway.refusals["/sign"]
        self.invoices.settle(other.signer, [row])
        options = f"--data '{order['id']}' --to hot --gas-from hot --caller payouts.pem --state {machine.state}"
        payer.office.trial.run(payer.gateway.url, f"renclave sweep {self.deposit(row[0], order['id'])} {options}")
        machine.start()


class Storm:
    """Two signers with different callers get every ID, and suffer slips meanwhile. A laptop and a program pay some too.

    The rows 0 and 1 of a chain have equal transfers, as do 2 and 3, and so on. People stop some other rows, which the
    backends still send to both signers.
    """

    def __init__(self, payer, folder, stack, seed=0):
        payer.start().stop()
        self.payer, self.dice, self.invoices = payer, random.Random(seed), Invoices(payer, equals=2)
        self.sweeps, self.swept = Sweeps(payer, self.invoices), [(chain, ROWS) for chain in CHAINS]
        self.stops = StoppedInvoices(self.invoices)
        self.machines = [Machine(payer, folder / "one"), Machine(payer, folder / "two", "second")]
        self.program, self.laptop = Program(self.invoices), Laptop(self.invoices, folder / "laptop", stack)
        self.pairs = [[(chain, number), (chain, number + 1)] for number in range(0, ROWS, 2) for chain in CHAINS]
        self.pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(6))
        self.claims = collections.defaultdict(set)  # the transactions that anyone has reported as a row's mined one

    def run(self):
        overlap = self.collide()
        with self.invoices.mining():
            self.await_laptop()
            self.settle(self.machines[0], [pair[0] for pair in self.pairs[:3]])
            assert len(overlap.chains) == 3
            self.rage()
            self.await_laptop()
            waiting = self.forget_everything()
            for machine in self.machines:
                for row in self.stops.stopped:
                    self.ask(machine, row)
            for machine in self.machines:
                self.settle(machine, [row for pair in self.pairs for row in pair] + self.swept)
            self.payer.until(f"{waiting} continues by itself", lambda: self.invoices.times_paid(*waiting) == 1)
            self.stops.judge(self.machines[1].signer)
        self.judge()

    def forget_everything(self):
        """The inbox and one journal are emptied. The other goes back to when a row waited, and that row is returned."""
        (one, two), chain = self.machines, self.dice.choice(CHAINS)
        waiting, missed = (chain, 2 * ROWS), (chain, 3 * ROWS)
        self.payer.gateway.refusals["/sign"] = 503, "enclave_unavailable"
        self.payer.until(f"{waiting} waits", lambda: self.ask(one, waiting).get("goes_on"))
        one.slip("snapshot", two)
        one.kill()
        del self.payer.gateway.refusals["/sign"]
        self.invoices.settle(two.signer, [missed])
        self.stops.empty_inbox()
        two.slip("empty", one)
        one.slip("restore", two)
        return waiting

    def ask(self, machine, row):
        return machine.signer.ask("payments", self.invoices.order(*row))[1] or {}

    def sign(self, machine, row):
        assert self.program.pay(machine.signer, row) in (None, "id_conflict", "busy", "journal_unavailable")

    def collide(self):
        """On each chain, three journals ask at the same moment: two for one ID, and the laptop for an equal one."""
        overlap, (one, two), pairs = Overlap(self.payer.gateway, 3), self.machines, self.pairs[:3]
        self.laptop.send([pair[1] for pair in pairs])
        calls = [self.pool.submit(way, machine, pair[0])
                 for pair in pairs for way, machine in ((self.ask, one), (self.sign, two))]
        for call in calls:
            call.result()
        return overlap

    def rage(self):
        """In each step, the signers get a pair in opposite orders, and an earlier row again."""
        dice, machines, steps = self.dice, self.machines, range(len(self.pairs))
        kinds = ["snapshot", "restore", "empty", "copy", "kill"] * 2 + self.swept
        slips = dice.sample(kinds + [None] * (len(steps) - len(kinds)), len(steps))
        signed = [step for first in (3, 4, 5) for step in dice.sample(steps[first::3], 2)]
        sent = dice.choice(steps[3:-3])
        stops = dict(zip(dice.sample(steps[:-3], len(self.stops.kinds)), self.stops.kinds, strict=True))
        for step, pair, slip in zip(steps, self.pairs, slips, strict=True):
            if step in stops:
                self.stops.stop(dice.choice(machines).signer, stops[step])
            if step == sent:
                self.laptop.send([row for each in self.pairs[step - 1:step + 3] for row in each])
            again = dice.choice(dice.choice(self.pairs[:step + 1]))
            orders = [*zip(machines * 3, [*pair, *pair[::-1], again, again], strict=True)]
            orders += [(dice.choice(machines), dice.choice(self.stops.stopped))] if self.stops.stopped else []
            # The program comes first, or while the signers work.
            early = dice.choice([0, len(orders)]) if step in signed else len(orders)
            calls = [self.pool.submit(self.ask, *each) for each in orders[:early]]
            if step in signed:
                with self.invoices.blocks:
                    self.sign(dice.choice(machines), pair[0])
            calls += [self.pool.submit(self.ask, *each) for each in orders[early:]]
            concurrent.futures.wait(calls[:dice.randrange(len(calls))])
            if slip in self.swept:
                self.sweeps.slip(*dice.sample(machines, 2), slip)
            elif slip:
                one, other = dice.sample(machines, 2)
                one.slip(slip, other)
            concurrent.futures.wait(calls)

    def await_laptop(self):
        def has_ended():
            self.require_no_excess()
            return self.laptop.has_ended

        try:
            wait_until("the laptop has paid its list", has_ended)
        except Exception as error:
            error.add_note(self.laptop.remarks)
            raise
        for row, transaction in self.laptop.paid().items():
            self.claims[row].add(transaction)

    def settle(self, machine, rows):
        """The backend repeats each ID until it's final. A journal refuses one that its `sign` call has had."""
        for row in rows:
            seen = {}

            def is_settled(row=row):
                nonlocal seen
                seen = self.ask(machine, row)
                return seen.get("final") or (row in self.program.tried and seen.get("reason") == "id_conflict")

            try:
                self.payer.until(f"{row} is final", is_settled)
            except Exception as error:
                error.add_note(f"last seen: {seen}")
                raise
            if seen.get("final"):
                assert seen["state"] == "mined", seen
                self.claims[row].add(seen["transaction_id"])
        self.require_no_excess()

    def require_no_excess(self):
        for pair in self.pairs:
            assert self.invoices.times_paid(*pair[0]) <= 2, f"an ID of {pair} was mined twice"

    def judge(self):
        """Each recipient has got one transaction for each of its IDs, and each ID claims a different one of them."""
        for row, transaction in self.program.sent.items():
            self.claims[row].add(transaction)
        for rows in self.pairs + [[row] for row in self.swept]:
            claims, mined = {row: self.claims[row] for row in rows}, self.invoices.transactions(*rows[0])
            assert all(len(each) == 1 for each in claims.values()), f"not one transaction for each ID: {claims}"
            assert len(set.union(*claims.values())) == len(rows), f"two IDs claim one transaction: {claims}"
            assert set.union(*claims.values()) == set(mined) and self.invoices.times_paid(*rows[0]) == len(rows)


@pytest.mark.random
@pytest.mark.parametrize("seed", SEEDS)
def test_in_a_storm_of_slips_each_id_is_mined_once_and_needs_no_person(payer, folder, stack, seed):
    Storm(payer, folder, stack, seed).run()


def test_the_storm_pays_twice_if_the_gateway_checks_no_positions(payer, folder, stack):
    payer.gateway.HEADERS = ("Authorization",)
    with pytest.raises(AssertionError, match="mined twice"):
        Storm(payer, folder, stack).run()


def test_the_storm_pays_twice_if_the_gateway_admits_several_requests_for_an_address(payer, folder, stack):
    instance = payer.office.instance
    plant_in_gateway(folder, "GatewayAPI", "LogFloors", "!turns.contains(key)", "true")
    stack.callback(instance.restart, "gateway")
    stack.callback(instance.commands.update, gateway=instance.commands["gateway"])
    instance.commands["gateway"] = [folder / "renclave-host"]
    instance.restart("gateway")
    with pytest.raises(AssertionError, match="mined twice"):
        Storm(payer, folder, stack).run()


@pytest.mark.parametrize("slip", ["restore", "empty", "second journal"])
def test_a_paid_id_is_not_paid_again_after_a_slip(payer, folder, slip):
    payer.start().stop()
    invoices, rows = Invoices(payer), [(chain, 0) for chain in CHAINS]
    first, second = (Machine(payer, folder / name) for name in ("one", "two"))
    with invoices.mining():
        invoices.settle(first.signer, rows)
        signatures = len(payer.gateway.signed)  # on a slow machine, a transaction can expire and be signed again
        if slip != "second journal":
            first.slip(slip, second)
        payer.signer = (second if slip == "second journal" else first).signer
        invoices.settle(payer.signer, rows)
    assert [invoices.times_paid(*row) for row in rows] == [1] * 3 and len(payer.gateway.signed) == signatures
    assert (payer.restorations(), payer.metric("second_journal")) == ((0, 1) if slip == "second journal" else (1, 0))


@pytest.mark.parametrize("name", CHAINS)
def test_two_ids_with_equal_transfers_in_two_journals_are_both_paid(payer, folder, name):
    payer.start().stop()
    invoices = Invoices(payer)
    signers = [Machine(payer, folder / each).signer for each in ("one", "two")]
    order = invoices.order(name, 0)
    orders = [order | {"id": f"{each} {order['id']}"} for each in "ab"]
    overlap = Overlap(payer.gateway, 2)

    def pay(signer, order):
        return signer.ask("payments", order)[1]

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(pay, signers, orders))
    with invoices.mining():
        payer.until("both are final", lambda: all(each.get("final") for each in map(pay, signers, orders)))
    paid = [*map(pay, signers, orders)]
    assert [each["state"] for each in paid] == ["mined"] * 2 and len({each["transaction_id"] for each in paid}) == 2
    assert invoices.times_paid(name, 0) == 2 and overlap.chains


def test_rows_of_two_journals_take_turns_without_waiting_for_a_block(payer, folder):
    payer.start().stop()
    invoices = Invoices(payer)
    signers = [Machine(payer, folder / each).signer for each in ("one", "two")]
    for number, signer in enumerate(signers * 2):
        order = invoices.order("evm", number)
        payer.until(f"row {number} is sent", lambda signer=signer, order=order: (
            signer.ask("payments", order)[1].get("state") == "sent"))
    assert len(payer.gateway.signed) == 4


def test_a_command_beside_a_running_signer_pays_nothing_twice(payer, folder):
    invoices = Invoices(payer.start())
    order = invoices.order("solana", 0)
    own = payer.own_options.replace(f"--node {payer.node.url}", f"--node solana={payer.solana.node.url}")
    command = (f"RENCLAVE_SIGNER={payer.signer.url} renclave send {order['amount']} --to {order['to']} "
               f"--id '{order['id']}' --yes {own.replace(str(payer.state), str(folder / 'laptop'))}")
    with invoices.mining():
        assert "doesn't use RENCLAVE_SIGNER" in payer.office.trial.run(payer.gateway.url, command).stderr
        invoices.settle(payer.signer, [("solana", 0)])
    assert invoices.times_paid("solana", 0) == 1
