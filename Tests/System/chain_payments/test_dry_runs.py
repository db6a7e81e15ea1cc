# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""A dry run refuses what its payment would refuse, and like a payment, it overlaps its node calls."""

import functools
import json
import subprocess
import threading

from geth_pool import Refusal
from instances import PATIENCE

ESTIMATE = "eth_estimateGas"


def test_tokens_without_coins_for_their_fee_are_refused_on_every_family(payer):
    payer.start().mint()
    payer.node.set_balance(payer.address, 1)
    payer.solana.fund(coins=0.002)
    payer.tron.fund(coins=1)
    rows = [{"id": chain, "to": "Ann", "amount": amount, "chain": chain}
            for chain, amount in (("1337", "1 USD"), ("solana", "1 USDC"), ("tron", "1 USDT"))]
    checked = payer.signer.ask("payments/check", {"payments": rows, "ask_node": True})[1]["payments"]
    assert [each["forecast"] for each in checked] == ["node_refused"] * 3
    assert all("insufficient funds" in each["explanation"] for each in checked)
    assert [payer.signer.ask("payments", row)[1]["reason"] for row in rows] == ["insufficient_funds"] * 3


def write_rows(payer, count, before_estimate):
    """Row N pays N wei. The node calls before_estimate(N) when it's asked about that row."""
    def estimate(parameters):
        before_estimate(int(parameters[0]["value"], 16))
        return payer.node.honest(ESTIMATE, parameters)

    payer.start().node.faults[ESTIMATE] = estimate
    payer.office.trial.write("rows.csv", "id,to,amount\n" + "".join(
        f"row-{row},Ann,0.{row:018} ETH\n" for row in range(1, count + 1)))


def test_a_dry_run_asks_about_rows_at_the_same_time_and_gives_each_refusal_to_its_own_row(payer):
    def before_estimate(row):
        if 2 <= row <= 9:
            together.wait()
        if row in (5, 57):
            raise Refusal(f"execution reverted: not row {row}")

    together = threading.Barrier(8, timeout=PATIENCE)
    write_rows(payer, 60, before_estimate)
    rows = json.loads(payer.run("send --file rows.csv --dry-run --json", 1).stdout)["payments"]
    refused = {place: row["explanation"] for place, row in enumerate(rows, 1) if row["forecast"] == "node_refused"}
    assert list(refused) == [5, 57] and all(f"not row {row}" in words for row, words in refused.items())
    assert not together.broken


def test_a_command_says_how_far_it_is_while_its_signer_waits_for_the_node(payer):
    has_spoken, trial = threading.Event(), payer.office.trial
    write_rows(payer, 100, lambda row: row == 100 and has_spoken.wait(PATIENCE))
    with subprocess.Popen(["renclave", "send", "--file", "rows.csv", "--dry-run", "--signer", payer.signer.url],
                          env=trial.environment(payer.gateway.url), cwd=trial.home, stdin=subprocess.DEVNULL,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as command:
        line = next((each for each in command.stderr if "50% done" in each), "")
        has_spoken.set()
        command.stderr.read()
    assert line.startswith("Still working: checking rows, 50% done") and command.returncode == 0


def test_the_independent_calls_of_a_quote_are_made_at_the_same_time(payer, chain):
    def answer(method, parameters):
        del chain.node.faults[method]
        together.wait()
        return chain.node.honest(method, parameters)

    methods = {"solana": ["getRecentPrioritizationFees", "simulateTransaction", "getLatestBlockhash"],
               "tron": ["wallet/getaccountresource", "wallet/getchainparameters"]}[chain.name]
    together = threading.Barrier(len(methods), timeout=PATIENCE)
    chain.node.faults |= {method: functools.partial(answer, method) for method in methods}
    assert payer.order("invoice", f"1 {chain.token}")["state"] == "sent"
    assert not chain.node.faults and not together.broken
