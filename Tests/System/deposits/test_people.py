# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""What people see of deposits: `renclave deposits`, the gauges and the alerts."""

import json
import re

from alerts import firing
from deposit_watch import ROUND
from evm import DOLLAR
from http_double import Hangup
from instances import ROOT
from ledgers import TOKEN, call_data
from payer import raising

ALERTS = (ROOT / "packaging/monitoring/alerts.yml").read_text().split("- name: renclave-deposits")[1]


def metrics(watch):
    """Those of deposits, after the backend has polled."""
    watch.received()
    return "\n".join(re.findall(r"(?m)^renclave_signer_deposits_.*", watch.signer.ask("metrics")[1]))


def test_people_see_what_waits_and_release_a_hold_and_only_an_uncredited_deposit_alerts(watch):
    watch.start(sweep_at=1000)
    credited, held, waiting = (watch.receive(number, 20)["id"] for number in (1, 2, 3))
    watch.credit(credited)
    watch.hold(held)
    watch.round()
    scrape = metrics(watch)
    assert set(re.findall(r"renclave_signer_\w+", ALERTS)) == set(re.findall(r"(?m)^\w+", scrape))
    assert firing(signers=[scrape], minutes=30) == {"RenclaveDepositsUncredited"}

    page = watch.run("deposits").stdout
    assert re.findall(r"dep_\w+", page) == [waiting, held, credited]
    assert "1 received, 1 held, 1 credited" in page and re.search(r"Read up to +block \d+", page)
    assert re.search(r"Deposits since +20\d\d-.*\nHighest number +3\nBackend +last polled at", page)
    listed = json.loads(watch.run("deposits --limit 1 --json").stdout)
    assert (listed["deposits"], listed["has_more"], listed["watch"]["highest"]) == ([watch.deposit(waiting)], True, 3)
    assert re.search(r"State +held", watch.run(f"deposits show {held}").stdout)

    # Neither money below the threshold nor credited money behind a hold is ever due.
    watch.hold(waiting)
    watch.credit(watch.receive(3, 2000)["id"])
    for seconds in ROUND, 7 * 3600:
        watch.round(after=seconds)
        watch.time.run("automatic-sweeps", ROUND)
    assert firing(signers=[metrics(watch)], minutes=400) == set()

    assert "credited" in watch.run(f"deposits release {credited} --yes", 1).stderr
    assert "--yes" in watch.run(f"deposits release {held}", 2).stderr
    assert json.loads(watch.run(f"deposits release {held} --yes --json").stdout)["state"] == "received"
    assert [each["id"] for each in watch.received()] == [held]

    watch.highest = 2
    assert "RenclaveHighestNumberUnknown" in firing(signers=[metrics(watch)])


def test_an_unexplained_balance_alerts_until_the_printed_command_accepts_its_remainder(watch):
    address = watch.start().address(7)
    watch.round()
    with watch.node.lock, watch.node.chain.edited() as state:
        watch.node.chain.call(TOKEN, call_data("mint(address,uint256)", address, 5 * DOLLAR), state=state)
    transaction = watch.pay(7, 20)
    watch.round()
    page = watch.run("deposits check 7", 1).stdout
    assert re.search(r"Remainder +5 USD", page) and not watch.received()
    assert "renclave deposits check 7" in watch.run("deposits").stdout
    assert firing(signers=[metrics(watch)], minutes=30) == {"RenclaveDepositsUnexplained"}

    accept = re.search(r"renclave (deposits accept .*)", page)[1]
    watch.run(f"{accept.replace('5 USD', '-5 USD')} --yes", 1)
    watch.run(f"{accept} --yes")
    offered, = watch.until("it is offered", watch.received)
    assert (offered["transaction_id"], offered["quantity"]) == (transaction, "20")
    watch.credit(offered["id"])
    watch.run("deposits check 7")
    assert firing(signers=[metrics(watch)], minutes=30) == set()


def test_people_learn_why_a_sweep_waits_and_still_see_the_scan_while_the_node_is_down(watch):
    watch.credit(watch.start(sweep_at=10).receive(1, 1_000_001)["id"])
    watch.time.run("automatic-sweeps", ROUND)
    assert re.search(r"Sweeps wait +USD: A deposit is larger", watch.run("deposits").stdout)
    watch.restart()
    for seconds in ROUND, 7 * 3600:
        watch.round(after=seconds)
        watch.time.run("automatic-sweeps", ROUND)
    watch.node.answer = raising(Hangup)
    watch.round()
    ran = watch.run("deposits", 1)
    assert "PROBLEM" in ran.stdout and "1 credited" in ran.stdout and "incomplete" in ran.stderr
    assert firing(signers=[metrics(watch)]) == {
        "RenclaveDepositAboveBudget", "RenclaveDepositsUnswept", "RenclaveDepositsBehind"}
