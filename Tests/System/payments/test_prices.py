# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Prices and gas come from the node."""

import functools
import itertools
import json
import threading

import pytest
from evm import DOLLAR
from evm_chain import GWEI, decoded, unhex
from geth_node import SEND, HTTPFailure
from geth_pool import Refusal
from http_double import Hangup
from instances import PATIENCE
from payer import ANN, BEN, TOKEN, Payer, PayoutOffice, call_data, raising

RULE_FEE = 5 * 10**16  # the max_fee of the office's rules
QUICK = "--bump-after", "0"


def set_base_fee(payer, gwei):
    payer.node.chain.base_fee = round(gwei * GWEI)
    payer.node.pass_blocks()


def explains(payer, name, words):
    payer.until(words, lambda: payer.node.pass_blocks() or words in payer.payment(name).get("explanation", ""))


def mined(payer, *names):
    with payer.mining():
        for name in names:
            payer.reaches(name, "mined")


def test_a_tip_that_the_node_refuses_is_replaced_also_after_a_restart(payer):
    def send(parameters):
        if (tip := decoded(parameters[0]).tip) < 25 * GWEI:
            raise Refusal(f"transaction gas price below minimum: gas tip cap {tip}, minimum needed {25 * GWEI}")
        return payer.node.honest(SEND, parameters)

    payer.node.faults[SEND] = send
    payer.start("--resend-after", "3600").order("A", "0.1 ETH")
    payer.kill()
    payer.node.tip = 30 * GWEI
    payer.start().order("B", "0.2 ETH")
    mined(payer, "A", "B")
    assert payer.paid() == [10**17, 2 * 10**17] and payer.node.mined()[0].tip == 30 * GWEI


def test_the_first_price_fits_the_rule_and_leaves_room_for_a_cancellation(payer):
    set_base_fee(payer.start(), 1500)
    assert payer.order("A", "0.1 ETH")["state"] == "sent"
    first, = payer.node.pooled()
    assert 0.8 * RULE_FEE < first.gas * first.cap < RULE_FEE / 1.1
    payer.cancel("A")
    cancellation, = payer.node.pooled()
    assert cancellation.value == 0 and cancellation.gas * cancellation.cap <= RULE_FEE


def test_a_raise_stays_within_what_approvers_signed_and_asks_no_one(office, payer):
    office.approve(payer.start(*QUICK).order("large", "2 ETH")["request"])
    payer.reaches("large", "sent")
    set_base_fee(payer, 100)
    explains(payer, "large", "what approvers have signed")
    assert "what approvers have signed" in " ".join(payer.tool("show large").stdout.split())
    payer.order("small", "0.1 ETH")
    explains(payer, "small", 'waiting behind payment "large"')
    set_base_fee(payer, 80)
    mined(payer, "large", "small")
    assert payer.node.mined()[0].cap == 96 * GWEI and office.waiting() == []


def test_after_a_restart_of_the_enclave_approvers_get_the_raise_of_a_stuck_payment(
        trial, instance, members, folder, stack):
    office = PayoutOffice(members, instance)
    payer = Payer(office, folder, stack).start(*QUICK, "--stuck-after", "0")
    office.approve(payer.order("large", "2 ETH")["request"])
    payer.until("the node has it", payer.node.pooled)
    instance.restart("enclave")
    trial.unlock(instance)
    assert office.inbox.call("/rules", office.rules)[0] == 200
    set_base_fee(payer, 10)
    request = payer.until("the raise waits", lambda: payer.node.pass_blocks() or payer.payment("large").get("request"))
    assert "flexible" not in office.inbox.text(request) and office.waiting() == [request]
    office.approve(request)
    mined(payer, "large")
    assert payer.paid() == [2 * 10**18]


def test_a_small_wallet_gets_ten_payments_mined_after_a_spike_and_reports_a_shortage(payer):
    payer.start(*QUICK).mint()
    payer.node.tip = GWEI // 10
    payer.node.set_balance(payer.address, 41 * 10**14)
    names = [f"row {number}" for number in range(10)]
    assert {payer.order(name, "5 USD")["state"] for name in names} == {"sent"}
    set_base_fee(payer, 100)
    explains(payer, names[0], "Fund that address")
    assert payer.payment(names[0])["state"] == "stuck" and len(payer.gateway.signed) == 10
    set_base_fee(payer, 5)
    mined(payer, *names)
    assert payer.dollars(ANN) == 50 * DOLLAR


def test_a_token_is_paid_under_amsterdam_although_its_recipient_empties_itself(payer):
    payer.start().mint()
    payer.order("first", "5 USD")
    payer.settle()
    payer.node.chain.is_amsterdam = True
    payer.restart()
    payer.order("second", "5 USD")
    with payer.node.lock, payer.node.chain.edited() as state:
        payer.node.chain.call(TOKEN, call_data("transfer(address,uint256)", BEN, 5 * DOLLAR), ANN, state=state)
    mined(payer, "second")


def test_a_lists_forecast_covers_new_accounts_whichever_row_is_first(payer):
    payer.start().node.chain.is_amsterdam = True
    payer.node.set_balance(ANN, 1)
    rows = [{"id": name, "to": name, "amount": "0.01 ETH"} for name in ("Ann", "Ben")]
    forecast = float(payer.signer.ask("payments/check", {"payments": rows})[1]["fees"]["amount"].split()[0])
    for row in rows:
        payer.order(row["id"], row["amount"], row["to"])
    assert 204_600 * GWEI < sum(each.gas * each.cap for each in payer.node.pooled()) <= forecast * 10**18
    mined(payer, "Ann", "Ben")


def test_a_dry_run_shows_the_row_that_the_node_refuses_and_the_others_are_paid(office, payer):
    def estimate(parameters):
        if unhex(BEN) in unhex(parameters[0].get("data", "")):
            raise Refusal("execution reverted: Blacklistable: account is blacklisted", 3)
        return payer.node.honest("eth_estimateGas", parameters)

    payer.start().mint()
    payer.node.faults["eth_estimateGas"] = estimate
    office.trial.write("list.csv", "id,to,amount\n1,Ann,1 USD\n2,Ben,2 USD\n3,Ann,3 USD\n")
    send = f"renclave send --file list.csv --signer {payer.signer.url}"
    shown = office.trial.run("", f"{send} --dry-run", 1).stdout
    assert "WILL BE REFUSED" in shown and "row 3: " in shown and "account is blacklisted" in shown
    checked = json.loads(office.trial.run("", f"{send} --dry-run --json", 1).stdout)["payments"]
    assert [each["forecast"] for each in checked] == ["permitted", "node_refused", "permitted"]
    with payer.mining():
        office.trial.run("", f"{send} --yes", 1)
    assert payer.dollars(ANN) == 4 * DOLLAR


def test_a_payment_reads_all_that_it_needs_in_two_trips_to_the_node(payer):
    def together(count, *methods):
        """The node responds only once it has so many of these calls."""
        def answer(method, parameters):
            barrier.wait(PATIENCE)
            return payer.node.honest(method, parameters)

        barrier = threading.Barrier(count, action=lambda: [*map(payer.node.faults.pop, methods)])
        payer.node.faults |= {method: functools.partial(answer, method) for method in methods}

    payer.start().mint()
    payer.order("first", "1 USD")
    payer.until("it is final", lambda: (payer.node.mine(), payer.payment("first")["final"])[1])
    payer.time.idle()
    together(2, "eth_getBlockByNumber", "eth_estimateGas")
    together(5, "eth_maxPriorityFeePerGas", "eth_getTransactionCount", "eth_getBalance", "eth_call")
    assert payer.order("second", "1 USD")["state"] == "sent" and not payer.node.faults


@pytest.mark.parametrize("failure", [HTTPFailure(502), Hangup()], ids=["502", "reset"])
def test_a_read_is_repeated_after_a_passing_failure_but_a_broadcast_is_not(payer, failure):
    def estimate(parameters):
        if next(calls) < 2:
            raise failure
        return payer.node.honest("eth_estimateGas", parameters)

    calls = itertools.count()
    payer.start("--resend-after", "3600").node.faults["eth_estimateGas"] = estimate
    payer.pay("A")
    payer.node.faults[SEND] = raising(failure)
    assert payer.refusal(None, 2)["reason"] == "outcome_unknown"
    made = payer.node.calls
    # Each payment was broadcast once before the signer asked for the second. Its watch can call at any time between.
    assert made[:made.index("eth_getTransactionByHash")].count(SEND) == 2


def test_a_host_name_that_geth_does_not_list_is_named_as_the_cause(payer):
    payer.start().node.answer = lambda *_: (403, b"invalid host specified\n")
    assert "--http.vhosts" in payer.refusal("A")["error"]
