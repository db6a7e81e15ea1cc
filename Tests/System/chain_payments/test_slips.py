# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Whatever an operator does to the journal, each ID is mined once. The chains alone are the judge."""

import concurrent.futures
import contextlib
import json
import random
import shutil
import sqlite3
import threading

import pytest
from chain_payer import TRX
from evm import ETHER
from instances import PATIENCE
from payer import SUBJECTS
from run_length import run_length
from solana_cluster import SOL
from solders.keypair import Keypair
from tronpy.keys import to_base58check_address

SEEDS = range(run_length(short=1, long=20, variable="RENCLAVE_SLIP_SEEDS"))
ROWS, CHAINS = 10, ("evm", "solana", "tron")


class Invoices:
    """Each pays one hundredth of a coin to a recipient of its own."""

    def __init__(self, payer):
        self.payer = payer
        payer.solana.fund()
        payer.tron.fund()

    def order(self, chain, number):
        to, coin = {"evm": (f"0x{number + 1000:040}", "ETH"),
                    "solana": (str(Keypair.from_seed(number.to_bytes(32)).pubkey()), "SOL"),
                    "tron": (to_base58check_address(b"\x41" + (number + 1000).to_bytes(20)), "TRX")}[chain]
        return {"id": f"{chain} {number} of {self.payer.wallet['seed_data']}", "to": to, "amount": f"0.01 {coin}"}

    def times_paid(self, chain, number):
        payer, to = self.payer, self.order(chain, number)["to"]
        if chain == "evm":
            with payer.node.lock:
                return payer.node.chain.balance(to) / (ETHER // 100)
        return payer.solana.coins(to) / (SOL // 100) if chain == "solana" else payer.tron.coins(to) / 10**4

    @contextlib.contextmanager
    def mining(self):
        with self.payer.mining(self.payer.node.mine, self.payer.solana.mine_quickly, self.payer.tron.mine_quickly):
            yield

    def settle(self, signer, rows):
        """The backend repeats every ID until it is final."""
        def is_final(row):
            return (signer.ask("payments", self.order(*row))[1] or {}).get("final")

        for row in rows:
            self.payer.until(f"{row} is final", lambda row=row: is_final(row))


def copy_journal(source, target):
    """As a snapshot of the disk would have it, without a backup's mark."""
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir()
    with contextlib.closing(sqlite3.connect(source / "payments.sqlite")) as journal, contextlib.closing(
            sqlite3.connect(target / "payments.sqlite")) as copy:
        journal.backup(copy)


class Machine:
    """A signer with a journal of its own."""

    def __init__(self, payer, folder):
        self.payer, self.state, self.snapshot = payer, folder, folder.with_suffix(".snapshot")
        self.start()
        copy_journal(self.state, self.snapshot)

    def start(self):
        self.signer = self.payer.another_signer(RENCLAVE_SIGNER_STATE=str(self.state))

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


def storm(payer, folder, seed):
    """Two signers get every ID at once, and suffer slips meanwhile. Return how often each ID was mined."""
    payer.start().stop()
    dice, invoices = random.Random(seed), Invoices(payer)
    sweeps, swept = Sweeps(payer, invoices), [(chain, ROWS) for chain in CHAINS]
    machines = [Machine(payer, folder / name) for name in ("one", "two")]
    rows = [(chain, number) for number in range(ROWS) for chain in CHAINS]
    kinds = ["snapshot", "restore", "empty", "copy", "kill"] * 2 + swept
    slips = dice.sample(kinds + [None] * (len(rows) - len(kinds)), len(rows))
    with invoices.mining(), concurrent.futures.ThreadPoolExecutor(4) as pool:
        for place, (row, slip) in enumerate(zip(rows, slips, strict=True)):
            wanted = [row, rows[dice.randrange(place + 1)]]
            calls = [pool.submit(each.signer.ask, "payments", invoices.order(*one))
                     for one in wanted for each in machines]
            concurrent.futures.wait(calls[:dice.randrange(len(calls))])
            if slip in swept:
                sweeps.slip(*dice.sample(machines, 2), slip)
            elif slip:
                one, other = dice.sample(machines, 2)
                one.slip(slip, other)
            concurrent.futures.wait(calls)
        for machine in machines:
            invoices.settle(machine.signer, rows + swept)
    return [invoices.times_paid(*row) for row in rows + swept]


@pytest.mark.random
@pytest.mark.parametrize("seed", SEEDS)
def test_in_a_storm_of_slips_each_id_is_mined_once_and_needs_no_person(payer, folder, seed):
    assert storm(payer, folder, seed) == [1] * 3 * (ROWS + 1)


def test_the_storm_pays_twice_if_the_gateway_checks_no_positions(payer, folder):
    payer.gateway.HEADERS = ("Authorization",)
    assert max(storm(payer, folder, 0)) == 2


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


def release_together(gateway):
    """The first two requests for a signature that have a position reach the gateway together."""
    answer, barrier, places = gateway.answer, threading.Barrier(2, timeout=PATIENCE), threading.Semaphore(2)

    def hold(method, path, headers, body):
        if path == "/sign" and json.loads(body).get("dry_run"):
            del headers["Renclave-Position"]  # or one journal would be refused before it requests a signature
        elif len(headers.get("Renclave-Position", "").split()) > 2 and places.acquire(blocking=False):
            barrier.wait()
        return answer(method, path, headers, body)

    gateway.answer = hold
    return barrier


@pytest.mark.parametrize("name", CHAINS)
def test_two_ids_with_equal_transfers_in_two_journals_are_both_paid(payer, folder, name):
    payer.start().stop()
    invoices = Invoices(payer)
    signers = [Machine(payer, folder / each).signer for each in ("one", "two")]
    order = invoices.order(name, 0)
    orders = [order | {"id": f"{each} {order['id']}"} for each in "ab"]
    barrier = release_together(payer.gateway)

    def pay(signer, order):
        return signer.ask("payments", order)[1]

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(pay, signers, orders))
    with invoices.mining():
        payer.until("both are final", lambda: all(each.get("final") for each in map(pay, signers, orders)))
    paid = [*map(pay, signers, orders)]
    assert [each["state"] for each in paid] == ["mined"] * 2 and len({each["transaction_id"] for each in paid}) == 2
    assert invoices.times_paid(name, 0) == 2 and not barrier.broken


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
