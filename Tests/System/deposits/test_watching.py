# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""The signer finds every deposit once, whatever its node and its journal do. DepositTests has the decisions."""

import contextlib
import json
import shutil
import sqlite3
import types

import pytest
from deposit_watch import DAY
from eth_utils import keccak
from evm import DOLLAR
from evm_chain import Receipt, unhex
from geth_pool import Refusal
from http_double import Hangup
from ledgers import TOKEN, Tron, call_data
from payer import raising

TRANSFER = int.from_bytes(keccak(text="Transfer(address,address,uint256)"))


def offered(watch):
    return sorted((each["number"], each["quantity"]) for each in watch.received())


def tamper(watch, sql, *values):
    with contextlib.closing(sqlite3.connect(watch.journal)) as journal, journal:
        journal.execute(sql, values)


def mint(watch, address, units):
    """Without an event."""
    with watch.node.lock, watch.node.chain.edited() as state:
        watch.node.chain.call(TOKEN, call_data("mint(address,uint256)", address, units), state=state).raise_if_error()


def test_a_deposit_is_offered_a_round_after_its_final_block_and_after_faults_until_it_is_credited(any_watch):
    watch, ledger = any_watch.start(), any_watch.ledger
    if ledger.name == "solana":
        watch.node.chain.finality = 5  # so that it has pending money
    address = watch.address(3)
    assert address == watch.business.deposit_address(3)
    watch.round()
    ledger.repeat(transaction := watch.pay(3, 25.5))
    watch.pay(3, 0.5)
    pending, = watch.signer.ask("deposit_addresses/3")[1]["pending"]
    watch.time.run("deposits", 60)
    assert pending["amount"] == f"26 {ledger.token}" and not watch.received()

    watch.round()
    first, = watch.received()
    expected = {"number": 3, "data": "3", "address": address, "amount": f"25.5 {ledger.token}", "chain": ledger.name,
                "transaction_id": transaction, "from": [ledger.address_of(ledger.CUSTOMER)], "state": "received"}
    assert first == first | expected == watch.deposit(first["id"])
    assert [each["quantity"] for each in watch.deposits(state="too_small")] == ["0.5"]

    # The backend hasn't named 5 yet, and the signer is down for the other payment.
    watch.pay(5, 7)
    watch.round()
    watch.kill()
    watch.pay(3, 25.5)
    watch.restart()
    watch.highest = 5
    assert first in watch.received()
    watch.round()
    assert offered(watch) == [(3, "25.5"), (3, "25.5"), (5, "7")]
    everything = watch.received()
    assert watch.credit(first["id"]) == watch.credit(first["id"]) == first | {"state": "credited"}
    assert watch.deposits(state="received", limit=1) == everything[1:]

    watch.lose_journal()
    assert watch.credit(first["id"])["reason"] == "unknown_deposit" and not watch.received()
    watch.round()
    assert watch.received() == everything


def test_a_restored_journal_an_omitted_event_and_pruned_blocks_only_make_deposits_late(watch):
    watch.start().address(2)
    watch.round()
    watch.round()
    watch.kill()
    shutil.copytree(watch.state, backup := watch.state.with_name("backup"))
    watch.restart()
    first = watch.receive(1, 10)
    watch.kill()
    shutil.rmtree(watch.state)
    shutil.move(backup, watch.state)
    watch.restart()
    watch.round()
    assert watch.received() == [first]

    watch.ledger.omit(watch.pay(2, 20), times=1)
    watch.round()
    assert watch.received() == [first]
    before = watch.ledger.requests()
    watch.round()
    assert watch.ledger.requests() - before == 3
    watch.round(after=DAY)
    assert offered(watch) == [(1, "10"), (2, "20")]

    def logs(parameters):
        if int(parameters[0]["fromBlock"], 16) < first_kept:
            raise Refusal("pruned history unavailable", 4444)
        return watch.node.honest("eth_getLogs", parameters)

    watch.node.pass_blocks(100)
    watch.node.faults["eth_getLogs"], first_kept = logs, watch.node.chain.head.number - 50
    watch.pay(1, 30)
    watch.round()
    assert offered(watch) == [(1, "10"), (1, "30"), (2, "20")] and "error" not in watch.status()


def test_an_equal_outflow_that_the_quorum_has_signed_hides_no_deposit(any_watch):
    watch, ledger, business = any_watch.start(), any_watch.ledger, any_watch.business
    watch.receive(1, 100)
    watch.address(2)
    watch.round()
    moves = []
    for number, dollars in (1, 100), (2, 50):
        ledger.deposit(watch.address(number), coins=ledger.float / 10)
        ledger.omit(watch.pay(number, dollars), times=0 if ledger.name == "solana" else 1)
        wallet = business.members.caller(business.instance, seed_type="deposit", seed_data=str(number))
        transaction = ledger.unsigned(watch.address(number), business.hot, dollars * DOLLAR)
        moves.append(wallet.call("/sign", chain=ledger.network, transaction=transaction,
                                 to_wallet={"wallet_name": "hot"})["signed_transaction"])
    for move in moves:
        ledger.submit(move)
        ledger.mine()
    watch.round()
    watch.round(after=DAY)
    assert offered(watch) == [(1, "100"), (1, "100"), (2, "50")] and watch.status()["unexplained"] == 0
    for each in watch.received():
        watch.credit(each["id"])
    assert watch.signer.ask("deposit_watch/check", {"data": "1"})[1]["balances"][0]["sweepable"] == "100"


@pytest.mark.both_stores
def test_an_equal_outflow_hides_no_deposit_if_a_named_wallet_signed_it_before_the_watch_and_it_is_mined_late(watch):
    def round_on_day(day):
        ledger.finalize()
        watch.node.chain.blocks[watch.node.chain.finalized].time += day * DAY
        watch.time.run("deposit-addresses")
        watch.time.run("deposits", DAY)

    ledger, business = watch.ledger, watch.business
    rules = json.loads((business.trial.home / "rules.json").read_text())
    named = {"name": "second", "seed_type": "deposit", "seed_data": "2"}
    business.trial.write("rules.json", rules | {"wallets": [*rules["wallets"], named]})
    business.change_rules()
    watch.start()
    address = business.deposit_address(2)
    ledger.deposit(address, coins=1)
    wallet = business.members.caller(business.instance, seed_type="deposit", seed_data="2")
    move = wallet.call("/sign", chain=ledger.network, transaction=ledger.unsigned(address, business.hot, 50 * DOLLAR),
                       to_wallet={"wallet_name": "hot"})["signed_transaction"]
    watch.credit(watch.receive(1, 10)["id"])
    watch.address(2)
    round_on_day(2)
    ledger.omit(watch.pay(2, 50), times=1)
    ledger.submit(move)
    ledger.mine()
    watch.credit(watch.receive(2, 20)["id"])
    assert offered(watch) == []
    round_on_day(4)
    assert offered(watch) == [(2, "50")] and watch.status()["unexplained"] == 0


def test_a_restart_keeps_holds_and_a_restore_offers_them_again_unless_the_node_has_pruned_them(watch):
    pruned = watch.start().receive(1, 10)
    watch.hold(pruned["id"])
    watch.ledger.forget_history()
    deposit = watch.receive(2, 20)
    watch.hold(deposit["id"])
    watch.business.run(f"renclave payments backup {(backup := watch.state.with_name('backup'))} --state {watch.state}")
    watch.restart()
    watch.round()
    assert not watch.received()
    watch.credit(deposit["id"])
    watch.kill()
    shutil.move(backup, watch.journal)
    watch.restart()
    assert watch.until("it is offered", watch.received) == [deposit] and watch.status()["held"] == 1
    watch.hold(deposit["id"])
    watch.round()
    assert not watch.received()


def test_nothing_is_offered_from_an_address_that_does_not_add_up_until_the_next_node_explains_it(watch, stack):
    second = stack.enter_context(watch.node.peer().running())
    second.faults["eth_getLogs"] = raising(Hangup)
    watch.start("--node", f"{watch.ledger.name}={second.url}").address(2)
    watch.round()
    watch.ledger.omit(watch.pay(1, 10))
    for number in 1, 2:
        watch.pay(number, 20)
    watch.round()
    assert offered(watch) == [(2, "20")] and watch.status()["unexplained_data"] == ["1"]
    second.faults.clear()
    watch.until("it adds up", lambda: len(watch.received()) == 3)
    assert offered(watch) == [(1, "10"), (1, "20"), (2, "20")] and watch.status()["unexplained"] == 0


def test_whoever_writes_to_the_journal_gets_neither_an_address_nor_a_deposit_past_the_signer(watch):
    real = watch.start().receive(1, 10)
    other, thief = watch.receive(2, 20), watch.business.ann
    watch.address(4)
    watch.round()
    watch.pay(4, 40)
    for change in ("UPDATE deposits SET amount = '11000000' WHERE amount = '10000000'",
                   "UPDATE deposits SET time_ms = time_ms + 1000 WHERE amount = '10000000'"):
        tamper(watch, change)
        page = watch.page(state="received")
        assert (page["deposits"], page["unverified"]) == ([other], [real["id"]])
        assert watch.deposit(real["id"])["reason"] == watch.credit(real["id"])["reason"] == "deposit_unverified"
        assert watch.status()["unverified"]
        watch.round()
        assert real in watch.received()
        for each in watch.received()[2:]:
            watch.hold(each["id"])

    tamper(watch, "UPDATE deposit_wallets SET address = ? WHERE customer = 4", unhex(thief))
    assert watch.address(4) == watch.business.deposit_address(4)
    tamper(watch, "DELETE FROM deposit_wallets WHERE customer = 1")
    tamper(watch, "UPDATE deposit_wallets SET data = ?, customer = 1 WHERE customer = 2", b"1")
    watch.restart()
    assert all(each in (real, other) for each in watch.received())
    assert watch.address(1) == real["address"]
    watch.round()
    assert sorted(watch.received(), key=lambda each: each["number"]) == [real, other]
    assert "failed verification" in watch.log()


def test_a_changed_final_block_stops_the_chain_even_rounds_later_and_after_a_restart(watch):
    deposit = watch.start().receive(1, 10)
    anchor = watch.node.chain.blocks[watch.status()["block"]]
    watch.round()
    honest, anchor.hash = anchor.hash, f"0x{'ab' * 32}"
    watch.pay(1, 20)
    for step in watch.round, watch.restart:
        step()
        watch.round()
        assert watch.status()["block_changed"] and not watch.received()
    anchor.hash = honest
    watch.round()
    assert watch.received()[0] == deposit and len(watch.received()) == 2 and "error" not in watch.status()


@pytest.mark.parametrize("store", ["postgresql"])
def test_a_standby_neither_reads_nor_offers_until_it_takes_over(watch):
    credited, waiting = watch.start().receive(1, 10), watch.receive(2, 20)
    watch.credit(credited["id"])
    standby = watch.another_signer()
    for path in "deposits?state=received&highest=2", "deposit_addresses/3", f"deposits/{waiting['id']}":
        assert standby.ask(path)[1]["reason"] == "address_in_use"
    before = watch.ledger.requests()
    watch.round()
    assert watch.ledger.requests() - before == 3

    watch.pay(2, 30)
    watch.kill()
    watch.signer = standby
    watch.time.until("it has taken over", lambda: standby.ask("ready")[0] == 200)
    watch.round()
    assert offered(watch) == [(2, "20"), (2, "30")] and watch.deposit(credited["id"])["state"] == "credited"


def test_ten_thousand_dust_transfers_and_a_failing_call_delay_no_other_customer(watch):
    flooded, broken = watch.start().address(1), watch.address(2)
    watch.address(3)
    watch.round()
    log = unhex(TOKEN), (TRANSFER, 1, int(flooded, 16)), (1).to_bytes(32)
    for _ in range(200):
        block = watch.node.chain.mine()
        for place in range(50):
            sent = types.SimpleNamespace(hash=f"0x{block.number:032x}{place:032x}", sender=TOKEN, to=TOKEN)
            block.receipts.append(receipt := Receipt(sent, block.number, place, True, 1, 1, (log,)))
            watch.node.chain.receipts[sent.hash] = receipt
    mint(watch, flooded, 10_000)
    for number in 1, 2, 3:
        watch.pay(number, 10)

    def call(parameters):
        if broken[2:].lower() in parameters[0]["data"]:
            raise Refusal("execution reverted", 3)
        return watch.node.honest("eth_call", parameters)

    watch.node.faults["eth_call"], before = call, watch.ledger.requests()
    watch.round()
    assert watch.ledger.requests() - before < 50
    assert offered(watch) == [(1, "10"), (3, "10")] and broken in watch.status()["error"]
    watch.node.faults.clear()
    watch.round()
    assert len(watch.received()) == 3 and "error" not in watch.status()


def test_chains_gain_and_lose_their_rules_and_one_that_is_down_stops_no_other(watch, stack):
    tron = Tron(stack)
    tron.node.chain.clock = watch.time.now
    watch.start("--node", f"tron={tron.node.url}").address(1)
    assert watch.signer.ask("deposit_addresses/1?chain=tron")[1]["reason"] == "not_watched"
    wallet = watch.business.members.caller(watch.business.instance, seed_type="deposit", seed_data="1")
    watch.business.run(f"renclave rules add deposits {tron.terms} --to hot --daily 1000")
    watch.business.change_rules()
    tron.pay(tron.CUSTOMER, wallet.call("/derive-address", chain="tron")["address"], 5 * DOLLAR)
    tron.finalize()
    watch.pay(1, 10)
    watch.node.answer, honest = raising(Hangup), watch.node.answer
    for _ in range(2):
        watch.round()
    assert [each["amount"] for each in watch.received()] == ["5 USDT"] and "error" in watch.status()
    assert watch.signer.ask("deposit_addresses/2")[1]["field"] == "chain"
    assert "pending" not in watch.signer.ask(f"deposit_addresses/2?chain={watch.ledger.name}")[1]
    watch.restart()
    watch.node.answer = honest
    watch.round()
    assert sorted(each["amount"] for each in watch.received()) == ["10 USD", "5 USDT"]

    rules = json.loads((watch.business.trial.home / "rules.json").read_text())
    watch.business.trial.write("rules.json", rules | {"rules": [
        rule for rule in rules["rules"] if rule["name"] != "sweep USD on chain 1337"]})
    watch.business.change_rules()
    watch.pay(1, 20)
    watch.round()
    assert len(watch.received()) == 2 and "No deposit rule" in watch.status()["error"]
    watch.business.trial.write("rules.json", rules | {"version": rules["version"] + 1})
    watch.business.change_rules()
    watch.round()
    assert len(watch.received()) == 3 and "error" not in watch.status()
