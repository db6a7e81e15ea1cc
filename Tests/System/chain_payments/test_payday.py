# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Two members approve a list on three families with one command each."""

import json
import re

import pytest
from chain_payer import ChainOffice, ChainPayer, Solana, Tron
from evm import DOLLAR
from instances import LONG_PATIENCE, wait_until
from payer import ANN, DOLLARS, MAX_FEE, NAMES, SUBJECTS
from people import restart
from run_length import run_length
from solana_chain import USDC
from tron_account import USDT

ROWS = run_length(short=12, long=1000, variable="RENCLAVE_ROWS")
SYMBOLS, REJECTED = ("USD", "USDC", "USDT"), (4, 5, 6)


class PaydayOffice(ChainOffice):
    """Every payment needs two members."""

    def load(self, *recipients, name="payday"):
        subjects = {"callers": ["payouts"], "seed_types": ["hot"], "approvals": 2}
        others = ("solana", "USDC", str(USDC), Solana.ann), ("tron", "USDT", USDT, Tron.ann)
        self.members.load(
            self.instance, SUBJECTS | DOLLARS | subjects | {"name": name},
            *(subjects | {"name": f"{name} on {chain}", "chain": chain, "max_amount": f"10000 {symbol}"}
              for chain, symbol, _, _ in others),
            assets=NAMES["assets"] + [{"symbol": symbol, "chain": chain, "contract": contract, "decimals": 6}
                                      for chain, symbol, contract, _ in others],
            addresses=[*NAMES["addresses"], *recipients,
                       *({"name": "Ann", "chain": chain, "address": ann} for chain, _, _, ann in others)])


class Payday:
    """Row N pays N dollars to Ann."""

    def __init__(self, office, folder, stack):
        self.office, self.payer = office, ChainPayer(office, folder, stack).start(*MAX_FEE)
        self.payer.mint()
        self.payer.solana.fund()
        self.payer.tron.fund(coins=10**6)
        stack.enter_context(self.payer.mining(self.payer.node.mine, self.payer.solana.mine, self.payer.tron.mine))
        self.rows = {row: SYMBOLS[row % 3] for row in range(1, ROWS + 1)}
        office.trial.write("pay.csv", "id,to,amount\n" + "".join(
            f"P-{row},Ann,{row} {symbol}\n" for row, symbol in self.rows.items()))
        for row, symbol in self.rows.items():
            assert self.payer.order(f"P-{row}", f"{row} {symbol}", list="May")["state"] == "waiting"
        self.wait_for(ROWS)

    def wait_for(self, count):
        wait_until(f"{count} rows wait", lambda: len(self.office.waiting()) == count, ROWS / 300, 3 * LONG_PATIENCE)

    def inbox(self, words, code=0):
        return self.office.trial.run(self.payer.gateway.url, f"renclave inbox {words}", code)

    def group(self, kind="payments"):
        return json.loads(self.inbox("show --list May --json").stdout)[kind]["id"]

    def approve(self, member, *rejected):
        options = "".join(f" --reject P-{row}" for row in rejected) + (" --reason twice" if rejected else "")
        return self.inbox(f"approve {self.group()} --as {member} --yes{options}")

    def totals(self):
        return [sum(row for row, own in self.rows.items() if own == symbol and row not in REJECTED)
                for symbol in SYMBOLS]

    def is_paid_once(self):
        payer = self.payer
        for _ in range(2):
            sent = json.loads(payer.run("send --file pay.csv --list May --yes --json", code=1).stdout)["payments"]
            assert [each.get("state") == "mined" for each in sent] == [row not in REJECTED for row in self.rows]
        assert [payer.dollars(ANN), payer.solana.dollars(Solana.ann), payer.tron.dollars(Tron.ann)] == [
            total * DOLLAR for total in self.totals()]
        assert len(payer.node.mined()) + len(payer.solana.mined()) + len(payer.tron.mined()) == ROWS - len(REJECTED)


@pytest.fixture
def payday(members, instance, folder, stack):
    return Payday(PaydayOffice(members, instance), folder, stack)


@pytest.mark.random
def test_two_people_approve_a_list_and_reject_three_rows_and_the_rest_is_paid_once(payday):
    assert len(payday.inbox("").stdout.splitlines()) < 36
    screen = payday.approve("alice", *REJECTED).stderr
    assert sorted(re.findall(r"([\d,]+) (USD\w?) on [\w ]+, in", screen)) == sorted(
        (f"{total:,}", symbol) for total, symbol in zip(payday.totals(), SYMBOLS, strict=True))
    assert not payday.payer.gateway.signed
    payday.approve("bob")
    payday.is_paid_once()


@pytest.mark.random
def test_after_new_rules_and_a_restart_the_list_is_still_one_thing_to_approve(payday):
    office, payer = payday.office, payday.payer
    payday.approve("alice", *REJECTED)
    before = payday.group()
    office.load({"name": "Cy", "chain": "ethereum", "address": "0x" + "19" * 20})
    assert payday.group() == before
    office.load(name="renamed")
    payday.wait_for(ROWS - len(REJECTED))
    # The stale requests lack approvals, so none can have been signed.
    approve = f"approve {payday.group()} --yes"
    payday.inbox(f"{approve} --as alice")
    payer.kill()
    payday.inbox(f"{approve} --as bob")
    office.instance.restart("gateway")
    restart(office.instance)
    office.trial.unlock(office.instance)
    payer.start(*MAX_FEE)
    payday.wait_for(ROWS - len(REJECTED))
    warned = payday.group("maybe_signed")
    assert "--despite-warning" in payday.inbox(f"approve {warned} --as alice --yes", code=1).stderr
    for member in "alice", "bob":
        payday.inbox(f"approve {warned} --as {member} --yes --despite-warning")
    payday.is_paid_once()
