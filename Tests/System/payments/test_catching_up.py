# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""After a failover, the signer catches up from its place in the audit log, and asks only about missing parts."""

import contextlib
import itertools
import json
import resource
import shutil

import pytest
from calls import information
from chain_payer import ChainOffice, ChainPayer
from fleet_faults import BudgetFleet, after, custody, log_of, lose_disk, paused, rotate, wait_for_copies
from geth_node import SEND
from http_double import Hangup
from instances import PATIENCE
from payer import ANN, LARGE, MAX_FEE, BudgetOffice, Payer, PayoutOffice, raising
from postgres import running_postgres


@pytest.fixture
def server(stack):
    return stack.enter_context(running_postgres())


def with_replica(office, folder, stack, server, kind=Payer):
    url = server.new_database()
    replica = stack.enter_context(server.replica())
    return kind(office, folder, stack, replica.with_primary(url)), replica


def refusal(payer, words):
    payer.until(words, lambda: words in payer.order("probe", "0.01 ETH").get("error", ""))


def rows(payer, numbers):
    for number in numbers:
        assert "state" in (response := payer.order(f"row {number}", f"0.00{number} ETH")), response


@pytest.mark.parametrize("lags", [False, True], ids=["up to date", "lagging"])
def test_a_signer_resumes_by_itself_and_a_repeated_list_pays_each_id_once(office, folder, stack, server, lags):
    payer, replica = with_replica(office, folder, stack, server)
    payer.node.hides_pool = True
    rows(payer.start(*MAX_FEE), [1, 2])
    request = payer.order("large", "2 ETH")["request"]
    payer.passes_log(server)
    if lags:
        replica.lag()
    rows(payer, [3, 4])
    standby = payer.another_signer(*MAX_FEE).process
    with contextlib.ExitStack() as pause:
        pause.enter_context(paused(standby))  # Otherwise it could take the lock on a slow machine.
        replica.switch_over()
        # A standby that has seen the lost commits ends the sender's term when it reconnects. Here it does so late.
        if not lags:
            pause.close()
        payer.reaches("row 4", "waiting", "sent")
        payer.node.mine()
        payer.resumes()
    if lags:
        payer.until("the standby has ended its term", lambda: "a standby has noticed a failover" in payer.log())
        standby.kill()
        standby.wait()
        payer.resumes(2)
    office.approve(request)
    with payer.mining():
        rows(payer, range(1, 7))
        for name in "large", *(f"row {number}" for number in range(1, 7)):
            payer.reaches(name, "mined")
    assert sorted(payer.paid()) == [number * 10**15 for number in range(1, 7)] + [LARGE]


@pytest.mark.parametrize("lags", [False, True], ids=["up to date", "lagging"])
def test_a_failover_behind_pgbouncer_in_the_middle_of_a_list_pays_each_row_once(office, folder, stack, server, lags):
    def broadcast(parameters):
        result, count = payer.node.honest(SEND, parameters), next(broadcasts)
        if count == 10 and lags:
            replica.lag()
        if count == 20:
            replica.switch_over()
            server.point_pgbouncer_at(replica)
        return result

    url, broadcasts, numbers = server.new_database(), itertools.count(1), range(1, 41)
    replica = stack.enter_context(server.replica())
    payer = Payer(office, folder, stack, stack.enter_context(server.pgbouncer(url, "session", server_login_retry=1)))
    office.trial.write("list.csv", "id,to,amount\n" + "".join(f"row {n},Ann,{n / 1000} ETH\n" for n in numbers))
    send = f"renclave send --file list.csv --yes --timeout {PATIENCE} --signer {payer.start().signer.url}"
    payer.node.faults[SEND] = broadcast
    with payer.mining():
        office.trial.run("", f"{send} || true")
        payer.resumes()
        assert "40 of 40 mined" in office.trial.run("", send).stdout
    assert sorted(payer.paid()) == [number * 10**15 for number in numbers]


def test_two_live_primaries_pay_each_id_once(office, folder, stack, server):
    payer, replica = with_replica(office, folder, stack, server)
    payer.start().pay("first", 1)
    replica.lag()
    replica.promote()
    old, payer.database = payer.signer, payer.database.replace(f"127.0.0.1:{server.port},", "")
    payer.start().resumes().pay("second", 2)
    late = old.ask("", payer.call("late", 3))[1]["result"]
    payer.settle()
    payer.ask("late", 3)
    assert payer.reaches("late", "mined")["transaction_id"] == late and payer.paid() == [1, 2, 3]
    assert payer.metric("second_journal") == 1 and payer.restorations() == 1


def test_no_confirmation_skips_the_log_and_a_gap_needs_only_one(trial, members, instance, folder, stack, server):
    def restore(dump):
        payer.kill()
        server.sql(dump, payer.database)
        return payer.start()

    payer = Payer(PayoutOffice(members, instance), folder, stack, server.new_database())
    payer.start().stop()
    dump = server.dump(payer.database)
    payer.start().order("large", "2 ETH")
    rotate(instance, 1).unlink()
    paid = payer.pay("lost", 1)
    payer.settle()
    refusal(restore(dump), "a part of the audit log is missing")
    payer.gateway.answer = raising(Hangup)
    assert "can't read the audit log" in payer.tool("confirm --yes --accept-gaps", 1).stderr
    del payer.gateway.answer
    payer.stop()
    assert "is missing" in trial.run(instance.url, f"renclave payments confirm --yes {payer.own_options}", 1).stderr
    payer.start()
    for _as_a_script_retries in range(2):
        assert "add --accept-gaps" in payer.tool("confirm --yes", 1).stderr
    assert "missing" in payer.tool("confirm --yes --accept-gaps").stderr
    assert payer.reaches("lost", "mined")["transaction_id"] == paid
    restore(server.dump(payer.database)).resumes(2)


@pytest.mark.parametrize("together", [False, True], ids=["earlier", "together"])
def test_a_fleet_needs_one_confirmation_only_if_it_loses_a_disk_with_the_database(
        trial, folder, stack, server, together):
    def pay_at(instance, number):
        instance.wait(lambda: information(instance).get("rules", {}).get("version") == version)
        payer.gateway.instance = instance
        rows(payer, [number])
        payer.gateway.instance = first
        payer.settle()

    fleet = BudgetFleet(trial, stack, 3)
    first, second, third = fleet.instances
    payer, replica = with_replica(PayoutOffice(fleet.members, first), folder, stack, server)
    version = information(first)["rules"]["version"]
    payer.start()
    pay_at(second, 1)
    pay_at(third, 2)
    payer.passes_log(server)
    second.kill(*second.processes)
    second.start()
    pay_at(second, 3)
    if together:
        replica.lag()
    pay_at(third, 4)
    wait_for_copies(third, first, second)
    lose_disk(third)
    third.start()
    pay_at(third, 5)
    if not together:
        payer.passes_log(server)
        replica.lag()
    pay_at(second, 6)
    replica.switch_over()
    if together:
        refusal(payer, "a part of the audit log is missing")
        assert "copy" in payer.tool("confirm --yes --accept-gaps").stderr
    else:
        assert payer.resumes().metric("can_catch_up") == 0
        assert "copy" in payer.tool("confirm --yes").stdout
    payer.until("no gap is left", lambda: payer.metric("can_catch_up") == 1)
    rows(payer, range(1, 8))
    payer.settle()
    payer.kill()
    replica.sql(replica.dump(payer.database), payer.database)
    payer.start().resumes(2)
    rows(payer, range(1, 9))
    assert payer.paid() == [number * 10**15 for number in range(1, 9)]


def test_solana_and_tron_pay_new_ids_at_once_after_a_failover(members, instance, folder, stack, server):
    payer, replica = with_replica(ChainOffice(members, instance), folder, stack, server, ChainPayer)
    chains = {"solana": (payer.solana, "1 SOL"), "tron": (payer.tron, "1 TRX")}
    payer.start()
    replica.lag()
    for name, (chain, amount) in chains.items():
        chain.fund()
        assert payer.order(name, amount)["state"] == "sent"
        chain.mine()
    replica.switch_over()
    payer.resumes()
    assert payer.order("tron", "0.1 ETH")["reason"] == "id_conflict"
    for name, (chain, amount) in chains.items():
        assert payer.order(f"new on {name}", amount)["state"] == "sent"
        assert payer.order(name, amount)["state"] in ("waiting", "mined")
        chain.mine()
        payer.reaches(name, "mined")
    assert len(payer.gateway.signed) == 4


def test_an_id_stays_on_its_chain_although_a_peer_is_silent_at_first(trial, folder, stack, server):
    def silence(listing):
        return {"logs": [listing["logs"][0], {"peer": second.url, "files": []}]} if next(readings) < 2 else listing

    fleet, readings = BudgetFleet(trial, stack, 2), itertools.count()
    first, second = fleet.instances
    payer, replica = with_replica(ChainOffice(fleet.members, first), folder, stack, server, ChainPayer)
    second.wait(lambda: information(second).get("rules", {}).get("version") == information(first)["rules"]["version"])
    payer.start().tron.fund()
    replica.lag()
    payer.gateway.instance = second
    assert payer.order("invoice", "1 TRX")["state"] == "sent"
    payer.kill()
    payer.gateway.instance = first
    payer.gateway.changes |= {"/audit/files?since_ms=0": silence,
                              "/audit/copies?since_ms=0": lambda _: {"logs": [{"files": []}]}}
    replica.switch_over()
    payer.start().resumes()
    assert payer.order("invoice", "0.1 ETH")["reason"] == "id_conflict" and next(readings) > 2


def test_a_silent_peer_stops_only_a_journal_that_may_have_gone_back(payer):
    payer.start().pay("first", 1)
    payer.gateway.changes["/audit/files?since_ms=0"] = lambda listing: {
        "logs": [*listing["logs"], {"peer": "http://127.0.0.1:1", "files": []}]}
    payer.restart()
    payer.pay("second", 2)
    assert payer.metric("can_catch_up") == 0 and "127.0.0.1:1" in payer.log()
    payer.kill()
    shutil.rmtree(payer.state)
    refusal(payer.start(), "127.0.0.1:1")
    payer.gateway.changes.clear()
    assert payer.resumes().metric("can_catch_up") == 1 and payer.paid() == [1, 2]


def test_a_reading_waits_at_the_rate_limit_and_continues_at_the_same_page(payer):
    def answer(method, path, *rest):
        if path.startswith("/audit/") and next(calls) % 2:
            return 429, json.dumps({"error": "Rate limit exceeded.", "code": 429, "reason": "rate_limited"}).encode()
        return honest(method, path, *rest)

    paid = payer.start().pay("first", 1)
    payer.kill()
    shutil.rmtree(payer.state)
    calls, honest, payer.gateway.answer = itertools.count(), payer.gateway.answer, answer
    with payer.time.passing():
        payer.start()
    assert payer.resumes().payment("first")["id"] == "first" and "cannot compare" not in payer.log()
    with payer.mining():
        assert payer.reaches("first", "mined")["transaction_id"] == paid


def test_an_id_that_a_stopped_holder_has_just_signed_is_found_in_its_peers_copy(trial, folder, stack):
    fleet = BudgetFleet(trial, stack, 2)
    payer = Payer(BudgetOffice(fleet.members, fleet.instances[0]), folder, stack).start()
    holder, peer = sorted(fleet.instances, key=lambda each: custody(each) != "held")
    fleet.instances[1].wait(lambda: information(holder).get("rules", {}).get("version") == information(peer).get(
        "rules", {}).get("version"))
    payer.gateway.instance = peer
    rows(payer, [1])
    second, payer.state = payer.signer, folder / "other"
    payer.start()
    assert second.ask("payments", {"id": "last", "to": "Ann", "amount": "0.1 ETH"})[1]["state"] == "sent"
    holder.stop("gateway")
    payer.order("last", "0.1 ETH")
    assert payer.paid() == [10**15, 10**17] and payer.reaches("last", "mined")
    payer.until("it reports the second journal", lambda: payer.metric("second_journal") == 1)


def test_an_archived_file_matters_only_to_an_older_journal_and_a_gap_is_confirmed_once(
        trial, members, instance, folder, stack):
    def obstacles(options="", code=0):
        return json.loads(payer.tool(f"recover --json {options}", code).stdout)["obstacles"]

    def lose_journal():
        payer.kill()
        shutil.rmtree(payer.state)

    payer = Payer(PayoutOffice(members, instance), folder, stack)
    first = payer.start().pay("archived", 1)
    oldest = rotate(instance, 1)
    payer.pay("saved", 2)
    payer.passes_log()
    trial.run("", f"renclave payments backup backup.sqlite --state {payer.state} && mkdir old && mv {oldest} old")
    lost = payer.pay("lost", 3)
    payer.settle()
    payer.kill()
    shutil.copy(trial.folder / "backup.sqlite", payer.journal)
    payer.start()
    assert not obstacles() and payer.pay("lost", 3) == lost

    lose_journal()
    payer.start()
    assert "Earlier entries are missing" in obstacles(code=1)[0] and payer.payment("lost")["state"] == "mined"
    payer.tool("confirm --yes --accept-gaps")
    assert not obstacles()
    assert not obstacles("--archive old --whole-log") and payer.pay("archived", 1) == first


def test_an_archived_period_is_missing_only_for_an_address_that_was_used_in_it(trial, members, instance, folder, stack):
    office = PayoutOffice(members, instance)
    used = Payer(office, folder / "used", stack)
    (folder / "used").mkdir()
    used.start().pay("archived", 1)
    used.kill()
    shutil.rmtree(used.state)
    oldest = rotate(instance, 1)
    trial.run(instance.url, f"mkdir archive; renclave audit archive {log_of(instance)} --to archive "
                            f"--before {after(days=1)}")
    assert not oldest.exists()
    Payer(office, folder, stack).start().pay("of a new wallet", 1)
    refusal(used.start(), "are archived")


def test_a_new_journal_looks_up_only_recent_payments_until_someone_asks(payer):
    caller = payer.office.members.caller(payer.office.instance, **payer.wallet)
    requests = [{"chain": "ethereum", "payment_id": f"old {nonce}", "transaction": {
        "chainId": 1337, "nonce": nonce, "to": ANN, "value": 1, "gas": 21_000, "gasPrice": 2 * 10**9}}
        for nonce in range(1100)]
    first, *_ = [caller.call("/sign/batch", requests=requests[start:start + 100])["results"][0]
                 for start in range(0, len(requests), 100)]
    payer.start().resumes()
    assert "payments recover" in payer.payment("old 0")["explanation"]
    payer.node.honest(SEND, [first["signed_transaction"]])
    payer.settle()
    payer.ask("old 0", 1)
    assert payer.reaches("old 0", "mined")["transaction_id"] == first["transaction_id"] and payer.paid() == [1]
    payer.tool("recover")
    assert payer.metric('payments{state="outcome_unknown"}') == 0


def test_a_recovery_can_lock_more_addresses_than_the_soft_limit_of_open_files(payer):
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (100, hard))
    try:
        payer.start("--count", "100")
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
    assert "every payment of that period" in payer.tool("recover").stdout
