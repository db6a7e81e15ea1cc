# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A sweep signs only its own steps, and a named wallet is guarded inside it. The chains are the judge."""

import contextlib
import json
import shlex
import sqlite3
import subprocess

import pytest
from bookkeeping import PAYOUTS, Business, fund
from calls import entries
from evm import DOLLAR
from instances import wait_until
from json_servers import HostileGateway
from ledgers import Solana, Tron

ROWS, PAID_ROWS = 12, 2


class FailingGateway(HostileGateway):
    """It goes down after so many signatures."""

    def __init__(self, instance, signatures):
        super().__init__(instance)
        self.signatures = signatures

    def answer(self, method, path, headers, body):
        if self.signatures <= 0:
            self.refusals["/sign"] = 503, "enclave_unavailable"
        status, answer = super().answer(method, path, headers, body)
        self.signatures -= b'"signed_transaction"' in answer
        return status, answer


def payments(business, state):
    with contextlib.suppress(AssertionError):  # The command may not have made its journal yet.
        return json.loads(business.run(f"renclave payments list --state {state} --json").stdout)["payments"]
    return []


@contextlib.contextmanager
def running(business, gateway, command):
    """Alice's command, which she ends afterwards."""
    with subprocess.Popen(shlex.split(f"renclave {command} {business.node} {PAYOUTS} --state alice --yes"),
                          cwd=business.trial.home, env=business.trial.environment(gateway)) as process:
        try:
            yield
        finally:
            process.kill()


def interrupt(business, command, signed, accepted):
    """The gateway goes down after some signatures, and the command ends while its other payments wait."""
    def have_arrived():
        listed = payments(business, "alice")
        states = [each["state"] for each in listed if each["state"] == "mined" or "goes_on" in each]
        return sorted(states) == ["mined"] * signed + ["waiting"] * (accepted - signed)

    with FailingGateway(business.instance, signed).running() as gateway, business.ledger.mining(), running(
            business, gateway.url, command):
        wait_until("the payments wait", have_arrived)


def interrupted_list(business):
    """Return its recipients."""
    ledger = business.ledger
    fund(business)
    ledger.deposit(business.deposit_address(1), dollars=250)
    recipients = [ledger.address_of(bytes([20 + row]) * 32) for row in range(ROWS)]
    business.trial.write("list.csv", "id,to,amount\n" + "".join(
        f"INV-{row},{to},10 {ledger.token}\n" for row, to in enumerate(recipients)))
    interrupt(business, "send --file list.csv --wallet hot", PAID_ROWS, ROWS)
    return recipients


def signed_ids(business):
    return [each["payment_id"] for each in entries(business.instance) if "transaction_id" in each]


@pytest.fixture(params=[Solana, Tron], ids=lambda family: family.network)
def without_nonces(request, trial, instance, stack):
    return Business(trial, instance, request.param(stack))


def test_a_sweep_does_not_pay_the_rows_again_that_a_colleague_has_paid(business):
    recipients = interrupted_list(business)
    business.send("--file list.csv --state bob")
    result = business.sweep("--data 1 --state alice")["1"]
    business.ledger.finalize()
    assert [*map(business.ledger.dollars, recipients)] == [10 * DOLLAR] * ROWS
    assert result["state"] == "swept"


def test_a_sweep_leaves_waiting_rows_to_the_command_that_has_them(business):
    recipients, ledger = interrupted_list(business), business.ledger
    before = len(signed_ids(business))
    result = business.sweep("--data 1 --state alice")["1"]
    ledger.finalize()
    assert sum(map(ledger.dollars, recipients)) == PAID_ROWS * 10 * DOLLAR
    assert {*signed_ids(business)[before:]} == {result["top_up"]["id"], result["payment"]["id"]}
    business.send("--file list.csv --state alice")
    assert [*map(ledger.dollars, recipients)] == [10 * DOLLAR] * ROWS


def test_a_sweep_does_not_continue_another_payment_of_a_deposit_wallet(without_nonces):
    business, ledger = without_nonces, without_nonces.ledger
    business.change_rules({"name": "refunds", "seed_types": ["deposit"], "chain": ledger.network,
                           "max_amount": f"10 {ledger.token}", "max_fee": f"{ledger.float} {ledger.coin}"})
    fund(business)
    ledger.deposit(business.deposit_address(1), dollars=250, coins=ledger.float)
    refund = f"send 10 {ledger.token} --to Ann --id refund --type deposit --data 1"
    interrupt(business, refund, 0, 1)
    with ledger.mining():
        business.run(f"renclave {refund} {business.node} {PAYOUTS} --state bob --yes")
    business.sweep("--data 1 --state alice")
    ledger.finalize()
    assert [*map(ledger.dollars, (business.ann, business.hot))] == [10 * DOLLAR, 740 * DOLLAR]


@pytest.mark.parametrize("is_old", [False, True], ids=["a recent one", "one that the node has forgotten"])
def test_a_new_journal_reuses_no_id_of_a_top_up_or_a_move(trial, instance, stack, is_old):
    business = Business(trial, instance, ledger := Tron(stack))
    fund(business, dollars=1)
    ledger.deposit(business.deposit_address(1), dollars=250)
    business.sweep("--data 1 --state alice")
    ledger.finalize()
    business.sweep("--data 1 --state alice", ledger.coin)  # takes back the gas that is left
    ledger.finalize()
    ledger.deposit(business.deposit_address(1), dollars=250)
    if is_old:
        ledger.node.pass_blocks(100)
        ledger.prune()
        ledger.node.is_history_open = True
        business.send("1 USDT --to Ann --id invoice --state bob")
        with contextlib.closing(sqlite3.connect(trial.home / "bob/payments.sqlite")) as journal, journal:
            assert journal.execute(
                "UPDATE payments SET created_ms = created_ms - 7200000 WHERE id LIKE 'sweep:%'").rowcount == 1
    assert business.sweep("--data 1 --state bob")["1"]["state"] == "swept"
    steps = [name for name in signed_ids(business) if name.startswith("sweep:")]
    assert len({*steps}) == len(steps) and sum(":gas" in name for name in steps) == 2
    assert ledger.dollars(business.hot) + ledger.dollars(business.ann) == 501 * DOLLAR


def test_a_named_wallet_among_the_deposits_reads_the_log(without_nonces):
    business, ledger = without_nonces, without_nonces.ledger
    business.run("renclave rules add wallet --name till --type deposit --data 1 --rule 'daily payments'")
    business.change_rules()
    for state in "alice", "bob":
        ledger.deposit(business.deposit_address(1), coins=ledger.float)
        assert business.sweep(f"--data 1 --state {state}", ledger.coin)["1"]["state"] == "swept"
        ledger.finalize()
    assert len({*signed_ids(business)}) == 2 and len(payments(business, "bob")) == 2


def test_a_new_journal_that_cannot_read_the_log_pays_no_top_up_even_with_confirm(business, stack):
    ledger = business.ledger
    fund(business)
    ledger.deposit(business.deposit_address(1), dollars=250)
    gateway = stack.enter_context(HostileGateway(business.instance).running())
    gateway.hides_log, before = True, ledger.count()
    with ledger.mining():
        shown = business.trial.run(gateway.url, business.sweep_command("--data 1 --confirm"), 1).stdout
    assert "For the wallet of --gas-from" in shown and "payments confirm" in shown and ledger.count() == before


def test_a_sweep_raises_the_price_of_another_payment_only_while_that_holds_up_its_top_up(on_evm):
    ledger, node = on_evm.ledger, on_evm.ledger.node
    fund(on_evm)
    ledger.deposit(on_evm.deposit_address(1), dollars=50, coins=1)
    ledger.deposit(on_evm.deposit_address(2), dollars=50)
    with running(on_evm, on_evm.instance.url, "send 10 USD --to Ann --id invoice --wallet hot"):
        wait_until("the node has it", node.pooled)
    node.chain.base_fee = 2 * node.pooled()[0].cap
    node.pass_blocks()
    assert on_evm.sweep("--data 1 --state alice --bump-after 0")["1"]["state"] == "swept"
    assert signed_ids(on_evm).count("invoice") == 1
    assert on_evm.sweep("--data 2 --state alice --bump-after 0")["2"]["state"] == "swept"
    assert ledger.dollars(on_evm.ann) == 10 * DOLLAR


def test_a_new_journal_does_not_take_an_imported_sweep_of_the_same_amount_for_its_own(on_evm):
    ledger, moves = on_evm.ledger, set()
    fund(on_evm, dollars=1)
    for state in "alice", "bob":
        ledger.deposit(on_evm.deposit_address(1), dollars=250)
        moves.add(on_evm.sweep(f"--data 1 --state {state}")["1"]["payment"]["id"])
        ledger.finalize()
    assert len(moves) == 2 and ledger.dollars(on_evm.hot) == 501 * DOLLAR


def test_an_imported_top_up_does_not_make_a_small_deposit_worth_sweeping(trial, instance, stack):
    business = Business(trial, instance, ledger := Tron(stack))
    fund(business)
    ledger.deposit(business.deposit_address(1), dollars=250)
    business.sweep("--data 1 --state alice")
    ledger.finalize()
    ledger.deposit(business.deposit_address(1), dollars=2)
    business.send("1 USDT --to Ann --id invoice --state bob")
    assert business.sweep("--data 1 --min 20 --state bob")["1"]["reason"] == "below_minimum"


def test_an_unfinished_sweep_of_an_earlier_release_keeps_its_id(on_evm):
    fund(on_evm, dollars=1)
    on_evm.ledger.deposit(address := on_evm.deposit_address(1), dollars=250, coins=1)
    with FailingGateway(on_evm.instance, 0).running() as gateway:
        on_evm.trial.run(gateway.url, on_evm.sweep_command("--data 1 --state alice --timeout 0"), 1)
    old = f"sweep:{on_evm.ledger.name}:USD:{address}:1"
    with contextlib.closing(sqlite3.connect(on_evm.trial.home / "alice/payments.sqlite")) as journal, journal:
        changed = journal.execute("UPDATE payments SET id = ?, to_wallet = ?", (old, '{"wallet_name":"hot"}'))
        assert changed.rowcount == 1
    assert on_evm.sweep("--data 1 --state alice")["1"]["payment"]["id"] == old


def test_only_the_first_sweep_of_a_journal_reads_the_log_from_its_beginning(on_evm, stack):
    gateway, offsets = stack.enter_context(HostileGateway(on_evm.instance).running()), []
    for customer in 1, 2:
        on_evm.ledger.deposit(on_evm.deposit_address(customer), dollars=250, coins=1)
        gateway.bodies.clear()
        with on_evm.ledger.mining():
            on_evm.trial.run(gateway.url, on_evm.sweep_command(f"--data {customer}").replace("--gas-from hot", ""))
        offsets.append(min(json.loads(body)["from"] for path, body in gateway.bodies if path == "/audit/lines"))
    assert offsets[0] == 0 < offsets[1]
