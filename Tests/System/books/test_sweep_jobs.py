# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A running signer sweeps, and has the sweeps in its journal and its events."""

import contextlib
import json
import shutil
import sqlite3

import pytest
from bookkeeping import PAYOUTS, fund
from evm import DOLLAR
from http_double import Hangup, JSONServer
from instances import ROOT, wait_until
from signer_process import running_signer


def service(business, *options):
    return running_signer(business.trial, business.instance.url, "hot", *business.node.split(), *PAYOUTS.split(),
                          *options)


def wait_for_final(signer, count):
    wait_until("they are final", lambda: sum(each["final"] for each in signer.ask("payments")[1]["payments"]) == count)


@pytest.mark.parametrize("refusal", [404, 502, "hangup"])
def test_a_signer_sweeps_for_a_client_without_a_node_and_follows_it_to_the_end_after_a_restart(on_evm, stack, refusal):
    def answer(_method, _path, _headers, body):
        events.append(payment := json.loads(body)["data"])
        if payment["id"] != "W-1" and refusal == "hangup":
            raise Hangup
        return 200 if payment["id"] == "W-1" else refusal, b"{}"

    ledger, events, backend = on_evm.ledger, [], stack.enter_context(JSONServer().running())
    backend.answer, webhook = answer, ("--webhook", backend.url, "--webhook-secret-file", "webhook.secret")
    fund(on_evm, dollars=1)
    ledger.deposit(address := on_evm.deposit_address(42), dollars=50)
    on_evm.trial.write("list.csv", f"customer,deposit_address\n42,{address}\n")
    with service(on_evm, *webhook) as first, ledger.mining():
        shown = on_evm.run(f"RENCLAVE_SIGNER={first.url} renclave sweep USD --file list.csv --to hot --gas-from hot")
    assert "Swept 50 USD to hot" in shown.stdout and ledger.dollars(on_evm.hot) == 51 * DOLLAR
    ledger.finalize()
    with service(on_evm, *webhook) as second:
        wait_for_final(second, 2)
        assert second.ask("payments", {"id": "W-1", "to": "Ann", "amount": "1 USD"})[0] == 200
        wait_until("the backend hears of its own payment", lambda: any(each["id"] == "W-1" for each in events))
        wait_until("both steps were posted", lambda: len({each["id"] for each in events if each["final"]}) == 2)
        assert second.ask("sweeps/unknown")[0] == 404
    assert all(each.get("own", False) == (each["id"] != "W-1") for each in events)


@pytest.mark.parametrize("command", ["{sweep} --node {node} --caller sweeper.pem --max-fee '0.01 ETH' --state own",
                                     "RENCLAVE_NODE={node} RENCLAVE_CALLER=sweeper.pem {sweep}"],
                         ids=["options", "variables"])
def test_another_caller_sweeps_and_gets_each_top_up_once_from_the_running_signer(on_evm, stack, command):
    ledger = on_evm.ledger
    fund(on_evm, dollars=1)
    ledger.deposit(on_evm.deposit_address(1), dollars=50)
    on_evm.run(f"renclave rules add deposits {ledger.terms} --to hot --daily 5 --name b --type b --caller sweeper")
    rules = json.loads((on_evm.trial.home / "rules.json").read_text())
    on_evm.trial.write("rules.json", rules | {"rules": [
        rule | {"callers": ["sweeper"]} if "seed_types" in rule else rule for rule in rules["rules"]]})
    on_evm.change_rules()
    signer, before = stack.enter_context(service(on_evm)), ledger.count()
    command = f"RENCLAVE_SIGNER={signer.url} " + command.format(
        sweep="renclave sweep USD --data 1 --to hot --gas-from hot --json", node=on_evm.node.split()[1])
    first, second = (json.loads(on_evm.run(f"{command} --timeout 0", 1).stdout)["sweeps"][0]["top_up"] for _ in "12")
    with ledger.mining():
        on_evm.run(command)
    assert first["id"] == second["id"] and ledger.count() == before + 2 and ledger.dollars(on_evm.hot) == 51 * DOLLAR
    for prefix, count in (first["id"], 1), ("sweep:other", 0):
        assert len(signer.ask(f"payments?id_prefix={prefix}")[1]["payments"]) == count


def test_a_signer_follows_a_continued_move_of_an_earlier_release_whose_wallet_has_since_got_a_name(on_evm):
    on_evm.ledger.deposit(on_evm.deposit_address(1), dollars=250, coins=1)
    sweep = on_evm.sweep_command("--data 1 --state alice --timeout 0")
    on_evm.run(sweep, 1)
    with contextlib.closing(sqlite3.connect(on_evm.trial.home / "alice/payments.sqlite")) as journal, journal:
        assert journal.execute("UPDATE payments SET to_wallet = ?", ['{"wallet_name":"hot"}']).rowcount == 1
    on_evm.run(sweep, 1)
    on_evm.run("renclave rules add wallet --name one --type deposit --data 1 --rule 'daily payments'")
    on_evm.change_rules()
    on_evm.ledger.mine()
    on_evm.ledger.finalize()
    with service(on_evm, "--state", "alice") as signer:
        wait_for_final(signer, 1)


def test_a_signer_finds_the_deposit_of_a_move_in_a_journal_of_version_35(on_evm):
    shutil.copytree(ROOT / "Tests/Vectors/files/35/signer", on_evm.trial.home / "sample")
    with service(on_evm, "--state", "sample") as signer:
        [move] = signer.ask("payments")[1]["payments"]
        # Only the deposit's engine can find that this is another chain than the sample's.
        answer = signer.ask(f"payments/{move['id']}/cancel", {})[1]
        assert move["own"] and answer["reason"] == "cannot_cancel" and "outcome_unknown" in answer["error"]


def test_a_job_counts_finished_wallets_before_their_results_and_says_when_it_waits_only_for_people(on_evm, stack):
    ledger = on_evm.ledger
    fund(on_evm, dollars=1)
    ledger.deposit(on_evm.deposit_address(1), dollars=250)
    with ledger.node.lock, ledger.node.chain.edited() as state:
        # The rollup's oracle reports a fee of 0.15 ETH, so the top-up needs approval.
        state.set_code(bytes.fromhex("42" + "00" * 18 + "0f"), bytes.fromhex(f"67{15 * 10**16:016x}60005260206000f3"))
    ledger.mine()
    signer = stack.enter_context(service(on_evm))
    name = signer.ask("sweeps", {"symbol": "USD", "deposits": ["1", "2"], "to": "hot", "gas_from": "hot"})[1]["id"]
    wait_until("the job waits for people", lambda: signer.ask(f"sweeps/{name}")[1].get("awaits_approval"))
    job = signer.ask(f"sweeps/{name}")[1]
    assert (job["finished"], job["sweeps"], job["done"]) == (1, [], False)
